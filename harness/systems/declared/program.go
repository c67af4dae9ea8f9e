package declared

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfile"
)

// This file performs operations through a client program: an executable of the user that talks to the store on Senkei's
// behalf. Senkei writes each request as one line of JSON to the program's stdin, and reads one line of JSON from its
// stdout. Users' programs depend on the names of the JSON fields.

// programRequest is a request to a client program, sent as one line of JSON.
type programRequest struct {
	ID     int            `json:"id"` // counts from 1 with each start of the program
	Node   history.NodeID `json:"node"`
	Ports  cluster.Ports  `json:"ports"`  // host:port by name
	Object history.Object `json:"object"` // such as register
	F      history.Func   `json:"f"`      // such as read
	Key    string         `json:"key"`
	Value  history.Value  `json:"value"`
	Expect history.Value  `json:"expect"` // for a cas
	// Isolation is the isolation level that a transaction should request. It is omitted if the store's YAML file
	// lists no isolation levels.
	Isolation string `json:"isolation,omitempty"`
	// TimeoutMS is the time within which the program should answer, if only with info. It is omitted if the operation
	// has no deadline.
	TimeoutMS int64 `json:"timeout_ms,omitempty"`
}

// programResponse is a client program's response, parsed as a JSON object. The line field holds the
// beginning of the original text, for quoting in messages.
type programResponse struct {
	fields map[string]any
	line   string
}

// programClient delegates operations to a user-supplied client program. If an operation gets no response, the program
// is given up, and the next call of Start obtains another program.
type programClient struct {
	route
	object history.Object

	p           *programInstance // nil if no program is running
	hasTimedOut bool             // the latest question got no answer in time
}

// startError is the error for a client program that failed to start. The operation had no effect.
type startError struct{ cause error }

func (e *startError) Error() string {
	return fmt.Sprintf("start the client program: %v", e.cause)
}

func (e *startError) Unwrap() []error {
	return []error{cluster.ErrNotAsked, e.cause, cluster.ErrNoEffect}
}

var _ cluster.Starter = (*programClient)(nil)

func openProgram(s *System, at cluster.Node, o history.Object) *programClient {
	s.programs.addClient(at.ID)
	return &programClient{route: route{s: s, at: at}, object: o}
}

// Start makes sure that the client has a running instance of the client program. If it has none, Start takes
// an idle instance from the pool, or starts a new one and waits until it is ready.
func (c *programClient) Start(ctx context.Context) error {
	if c.p != nil {
		return nil
	}
	p, err := c.s.programs.get(ctx, c.at.ID, func() (*programInstance, error) { return c.s.startProgram(c.at) })
	if err != nil {
		return &startError{c.s.d.storeError(err)}
	}
	c.p = p
	return nil
}

// Invoke sends the operation to the client program as one line, and reads one line in response.
func (c *programClient) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	if err := c.Start(ctx); err != nil {
		return history.Output{}, err
	}

	// The program is told to give up a little early. If it does, it shows that it is alive, and need not be replaced.
	attempt := ctx
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		attempt, cancel = context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/10))
		defer cancel()
	}
	return c.invoke(attempt, in.F, func(at cluster.Node) (history.Output, error) {
		return c.ask(ctx, at, in, millisecondsLeft(attempt))
	})
}

// millisecondsLeft returns the time until the deadline of ctx, rounded up to at least 1. It returns 0 if there is none.
func millisecondsLeft(ctx context.Context) int64 {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return max(0, time.Until(deadline).Milliseconds()) + 1
}

// ask has the running program perform the operation on the node "at". It waits for the answer until ctx ends.
func (c *programClient) ask(ctx context.Context, at cluster.Node, in history.Input, timeoutMS int64) (history.Output, error) {
	c.p.requests++
	question, err := json.Marshal(programRequest{
		c.p.requests, at.ID, at.Ports, c.object, in.F, in.Key, in.Value, in.Expect, c.s.isolation(c.object), timeoutMS,
	})
	if err != nil {
		return history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}

	e := Exchange{Node: at.ID, Input: in, Request: string(question), Is: "info"}
	message, err := c.p.exchange(ctx, question, in.Key)
	c.hasTimedOut = errors.Is(err, context.DeadlineExceeded)
	if c.hasTimedOut {
		err = c.p.silenceError(err)
	}
	if list := exchange.FromContext(ctx); list != nil {
		list.Add(e.Request, exchange.Clip(bytes.TrimSpace(message)), err)
	}
	if err != nil {
		e.Answer, e.unanswered = noAnswerPrefix+err.Error(), true
		if stray, ok := errors.AsType[*unclearError](err); ok {
			e.Answer, e.Why, e.unanswered = stray.answer, stray.why, false
		}
		c.abandonProgram(err) // a late answer would be mistaken for the answer to the next question
		c.s.trace(e)
		return history.Output{}, err
	}

	e.Answer = truncate(string(message))
	out, is, err := c.interpret(message, in)
	if err == nil {
		out.Value, err = normalizeResult(c.object, in, out.Value)
	}
	e.Is = is
	if why, ok := errors.AsType[*unclearError](err); ok {
		if is == "refused" || is == "ok" && (in.F.Tells() || in.F == history.Txn) {
			why.unreadable = history.ValueUnreadable
			why.advice = `if the store gave no value, the client program must answer {"is": "info"}`
		}
		e.Is, e.Why = "info", why.why
		c.killProgram() // its further output cannot be trusted
	}
	c.s.trace(e)
	return out, c.s.classifyError(c.object, in.F, err)
}

// interpret parses a client program's response. It returns the operation's result and the program's verdict,
// such as "ok" or "fail". The verdict comes from the response's "is" field.
func (c *programClient) interpret(message []byte, in history.Input) (out history.Output, is string, err error) {
	t, err := c.p.parseAnswer(message)
	if err != nil {
		return out, "", err
	}

	is, _ = t.fields["is"].(string)
	why, _ := t.fields["error"].(string)
	switch is {
	case "ok", "refused":
		out, err = t.output(in, is)
		return out, is, err
	case "fail":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrNoEffect)
	case notLeader:
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrNotLeader)
	case "gone":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrGone)
	case "info":
		return out, is, errors.New(why)
	default:
		return out, "", t.unclearf("its field named is must be ok, refused, fail, not-leader, info or gone")
	}
}

func parseProgramResponse(message []byte) (programResponse, error) {
	message = textfile.Decode(message) // some languages begin their output with a byte order mark
	t := programResponse{line: truncate(string(message))}
	doc, ambiguity := parseBody(message)
	if ambiguity != nil {
		return t, t.unclearf("the answer is ambiguous, as %v", ambiguity)
	}
	fields, ok := doc.(map[string]any)
	if !ok {
		return t, t.unclearf("the answer is not one line with a JSON object")
	}
	t.fields = fields
	return t, nil
}

func (p programResponse) unclearf(format string, args ...any) error {
	return &unclearError{why: fmt.Sprintf(format, args...), answer: p.line}
}

// output returns the result of an operation that the program has classified as "ok" or "refused".
func (p programResponse) output(in history.Input, is string) (out history.Output, err error) {
	if r, exists := p.fields["revision"]; exists {
		if _, err := fmt.Sscan(formatValue(r), &out.Revision); err != nil {
			return out, p.unclearf("its revision is not a whole number")
		}
	}
	if in.F == history.CAS && is == "ok" {
		out.Swapped = true
		return out, nil
	}
	found, exists := p.fields["value"]
	needsValue := in.F.Tells() || is == "refused"
	if !exists && needsValue {
		return out, p.unclearf("it has no value, not even null, but only %s",
			strings.Join(slices.Sorted(maps.Keys(p.fields)), ", "))
	}
	out.Value, err = toValue(found, "json")
	if err != nil {
		return out, p.unclearf("its value is invalid, as %v", err)
	}
	return out, nil
}

// abandonProgram gives up the program after an exchange that failed with err. It kills the program, unless the pool
// lets it finish its start.
func (c *programClient) abandonProgram(err error) {
	if c.p.mayBeWarmingUp(err) && !c.usesLocks() && c.s.programs.warmUp(c.at.ID, c.p) {
		c.p = nil
		return
	}
	c.killProgram()
}

// usesLocks reports whether the client's program may hold a lock, which the next client to use it would inherit.
func (c *programClient) usesLocks() bool {
	return slices.Contains([]history.Object{history.OnLock, history.OnFencedLock, history.OnLease}, c.object)
}

func (c *programClient) killProgram() {
	if c.p != nil {
		c.p.kill()
	}
	c.p = nil
}

// Close returns the client's program to the pool for reuse, or kills it if it may hold a lock.
func (c *programClient) Close() error {
	if c.usesLocks() {
		c.killProgram()
	}
	if c.p != nil {
		c.s.programs.put(c.at.ID, c.p)
	}
	c.s.programs.removeClient(c.at.ID, c.hasTimedOut)
	return nil
}
