package program

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"senkei/history"
	"senkei/machine"
)

// seedBits is how many bits of a seed a program gets: as many as every reader of JSON keeps exact.
const seedBits = 53

func startLine(s machine.Start) []byte {
	disk := map[string]json.RawMessage{}
	for key, value := range s.Disk {
		disk[key] = value
	}
	return line(struct {
		Event   string                     `json:"event"`
		Now     int64                      `json:"now"`
		ID      string                     `json:"id"`
		Members []string                   `json:"members"`
		Seed    uint64                     `json:"seed"`
		Disk    map[string]json.RawMessage `json:"disk"`
	}{"start", s.Now.Milliseconds(), s.ID, s.Members, s.Seed >> (64 - seedBits), disk})
}

func eventLine(now time.Duration, e machine.Event) []byte {
	at := now.Milliseconds()
	switch e := e.(type) {
	case machine.Message:
		return line(struct {
			Event string          `json:"event"`
			Now   int64           `json:"now"`
			From  string          `json:"from"`
			Data  json.RawMessage `json:"data"`
		}{"message", at, e.From, e.Data})
	case machine.Request:
		return line(struct {
			Event  string        `json:"event"`
			Now    int64         `json:"now"`
			ID     uint64        `json:"id"`
			F      history.Func  `json:"f"`
			Key    string        `json:"key"`
			Value  history.Value `json:"value"`
			Expect history.Value `json:"expect"`
		}{"request", at, e.ID, e.F, e.Key, e.Value, e.Expect})
	default:
		return fmt.Appendf(nil, `{"event":"timer","now":%d}`+"\n", at)
	}
}

func line(event any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(event); err != nil {
		panic("program: an event is always JSON: " + err.Error())
	}
	return b.Bytes()
}

// action is one thing that a program wants done: a write, a send, a reply, a timer, or to tell its status.
type action struct {
	Write map[string]json.RawMessage `json:"write"`

	Send json.RawMessage `json:"send"`
	To   string          `json:"to"`

	Reply    *uint64       `json:"reply"`
	Value    history.Value `json:"value"`
	Swapped  bool          `json:"swapped"`
	Revision uint64        `json:"revision"`
	Refused  string        `json:"refused"`
	Leader   string        `json:"leader"`
	Unknown  string        `json:"unknown"`

	Timer given[int64] `json:"timer"` // in milliseconds

	Status *status `json:"status"`

	term uint64 // what a send says of its sender
	vote string
}

// verbs name the fields of which each action has one.
const verbs = `"write", "send", "reply", "timer" or "status"`

// parse reads an answer. The error goes on with a sentence about it.
func parse(answer []byte) ([]action, error) {
	if text := bytes.TrimSpace(answer); len(text) == 0 || text[0] != '[' {
		return nil, errors.New("and not a list: stdout is for answers alone, so write anything else to stderr")
	} else if string(text) == "[]" {
		return nil, nil
	}
	var actions []action
	decoder := json.NewDecoder(bytes.NewReader(answer))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&actions); err != nil {
		return nil, fmt.Errorf("which is not understood: %s", why(err))
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("which goes on after the list: each event has one list for its answer")
	}
	for i, do := range actions {
		if err := do.validate(); err != nil {
			return nil, fmt.Errorf("whose item %d %w", i+1, err)
		}
	}
	return actions, nil
}

// why words an error of encoding/json without the names of Go's types.
func why(err error) string {
	var wrong *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "the line ends before the list does, and an answer is one line"
	case !errors.As(err, &wrong):
		return strings.TrimPrefix(err.Error(), "json: ")
	}
	name := "an item of the list"
	if wrong.Field != "" {
		name = strconv.Quote(wrong.Field)
	}
	takes := "an object"
	switch wrong.Type.Kind() {
	case reflect.Int64:
		takes = "a whole number"
	case reflect.Uint64:
		takes = "a whole number from 0"
	case reflect.String:
		takes = "a string"
	case reflect.Bool:
		takes = "true or false"
	case reflect.Slice:
		takes = "a list"
	}
	return fmt.Sprintf("%s takes %s, and got: %s", name, takes, wrong.Value)
}

func (a action) validate() error {
	count := 0
	for _, is := range []bool{a.Write != nil, a.Send != nil, a.Reply != nil, a.Timer.is, a.Status != nil} {
		if is {
			count++
		}
	}
	switch {
	case count != 1:
		return fmt.Errorf("has %d of the fields %s, and must have one", count, verbs)
	case a.Send != nil && a.To == "":
		return errors.New(`sends to nobody: say to whom in "to"`)
	case a.Timer.is && (a.Timer.value < 1 || a.Timer.value > timerMax):
		return fmt.Errorf("sets a timer of %d: it takes milliseconds from 1 to %d", a.Timer.value, timerMax)
	default:
		return nil
	}
}

// timerMax bounds a timer, in milliseconds.
const timerMax = 3_600_000

// write changes keys; null deletes one.
func (a action) write(id uint64) machine.Write {
	w := machine.Write{ID: id, Put: map[string][]byte{}}
	for key, value := range a.Write {
		if string(value) == "null" {
			w.Delete = append(w.Delete, key)
		} else {
			w.Put[key] = value
		}
	}
	slices.Sort(w.Delete)
	return w
}

// textMax is how much of a message stands in the diagram, in bytes.
const textMax = 120

func (a action) send() machine.Send {
	m := machine.Send{To: a.To, Data: a.Send, Text: clip(string(a.Send), textMax), Term: a.term, Vote: a.vote}
	var named struct{ Kind string }
	if bytes.Contains(a.Send, []byte(`"kind"`)) && json.Unmarshal(a.Send, &named) == nil {
		m.Kind = named.Kind
	}
	return m
}

func (a action) reply() machine.Reply {
	return machine.Reply{
		ID: *a.Reply, Refused: a.Refused, Leader: a.Leader, Unknown: a.Unknown,
		Output: history.Output{Value: a.Value, Swapped: a.Swapped, Revision: a.Revision},
	}
}

// status is what a program reports about itself. Fields that it omits keep their values.
type status struct {
	Leader  given[string] `json:"leader"`
	Term    given[uint64] `json:"term"`
	Vote    given[string] `json:"vote"`
	Commit  given[uint64] `json:"commit"`
	Members []string      `json:"members"`
	First   uint64        `json:"first"`
	Log     []entry       `json:"log"`
}

// given is a field that may be left out. null is its zero.
type given[T any] struct {
	is    bool
	value T
}

// UnmarshalJSON implements json.Unmarshaler.
func (g *given[T]) UnmarshalJSON(text []byte) error {
	g.is = true
	return json.Unmarshal(text, &g.value)
}

func (g given[T]) or(old T) T {
	if g.is {
		return g.value
	}
	return old
}

// entry is one of a log: an object with a term, and whatever else the program keeps there.
type entry machine.Entry

// UnmarshalJSON implements json.Unmarshaler.
func (e *entry) UnmarshalJSON(text []byte) error {
	var told struct{ Term *uint64 }
	if err := json.Unmarshal(text, &told); err != nil || told.Term == nil {
		return fmt.Errorf(`an entry of the log must be an object with a "term", and not %s`, clip(string(text), textMax))
	}
	whole, err := history.ParseValue(text)
	e.Term, e.Data = *told.Term, []byte(whole)
	return err
}

// tell adds what is new to all that is known, and to an answer.
func (s *status) tell(known *machine.Status, a *machine.Answer) {
	known.Leader, known.Vote = s.Leader.or(known.Leader), s.Vote.or(known.Vote)
	known.Term, known.Commit = s.Term.or(known.Term), s.Commit.or(known.Commit)
	if s.Members != nil {
		known.Members = s.Members
	}
	next := *known
	if a.Status != nil {
		next.First, next.Log = a.Status.First, a.Status.Log
	}
	if s.Log != nil {
		first := max(s.First, 1)
		before := next.Log[:min(uint64(len(next.Log)), max(first, next.First)-next.First)]
		if len(before) == 0 {
			next.First = first
		}
		next.Log = append([]machine.Entry{}, before...)
		for _, e := range s.Log {
			next.Log = append(next.Log, machine.Entry(e))
		}
	}
	a.Status = &next
}

// clip shortens a text.
func clip(s string, most int) string {
	s = strings.TrimSpace(s)
	if len(s) <= most {
		return s
	}
	for most > 0 && !utf8.RuneStart(s[most]) {
		most--
	}
	return s[:most] + "…"
}
