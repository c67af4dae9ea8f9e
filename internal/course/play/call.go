package play

import (
	"encoding/json"
	"fmt"
	"time"

	"senkei/checker"
)

// Caller exposes a Player to the page's scripts. Arguments and results are JSON.
type Caller struct {
	Player  *Player
	Version string           // Senkei's version, recorded in saved failures
	Made    checker.Property // the linearizability check for histories that the user writes by hand
}

// callResult is the result of a call: a value or an error.
type callResult struct {
	Error string `json:"error,omitempty"`
	Value any    `json:"value,omitempty"`
}

// Call runs the function with the given name; Caller.calls lists the names. It takes the arguments as a JSON
// array, and returns a callResult as JSON. A panic is returned as an error, so that a bug in Senkei does not
// terminate the WebAssembly program.
func (c *Caller) Call(name, arguments string) (text string) {
	var a callResult
	defer func() {
		if r := recover(); r != nil {
			a = callResult{Error: fmt.Sprintf("Senkei itself failed: %v", r)}
		}
		written, err := json.Marshal(a)
		if err != nil {
			written, _ = json.Marshal(callResult{Error: err.Error()})
		}
		text = string(written)
	}()
	call := c.calls()[name]
	if call == nil {
		a.Error = fmt.Sprintf("%q is no call", name)
		return ""
	}
	var err error
	a.Value, err = call(arguments)
	if err != nil {
		a = callResult{Error: err.Error()}
	}
	return ""
}

// calls returns the functions that the page can call, by name. The scripts in page/assets use these names.
func (c *Caller) calls() map[string]func(arguments string) (any, error) {
	p := c.Player
	return map[string]func(string) (any, error){
		"frame":    func(string) (any, error) { return p.Frame(), nil },
		"judge":    func(string) (any, error) { return p.Check(), nil },
		"link":     func(string) (any, error) { return p.Link() },
		"failure":  func(string) (any, error) { return p.Failure(c.Version), nil },
		"step":     func(string) (any, error) { p.Step(); return nil, nil },
		"back":     func(string) (any, error) { p.Back(); return nil, nil },
		"open":     unary(func(link string) (any, error) { return nil, p.Open(link) }),
		"promises": unary(func(history string) (any, error) { return Promises(history, c.Made) }),
		"reset":    unary(func(seed uint64) (any, error) { return nil, p.Reset(seed) }),
		"act":      unary(func(a Action) (any, error) { return nil, p.Do(a) }),
		"run": unary(func(to float64) (any, error) {
			p.RunTo(time.Duration(to * float64(time.Microsecond)))
			return nil, nil
		}),
	}
}

// unary wraps a function of one argument so that the page can call it. The wrapper takes a JSON array of
// arguments, and passes the first element to the function.
func unary[T any](call func(T) (any, error)) func(string) (any, error) {
	return func(arguments string) (any, error) {
		var all [1]T
		if err := json.Unmarshal([]byte(arguments), &all); err != nil {
			return nil, err
		}
		return call(all[0])
	}
}
