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

	"senkei/harness/cluster"
	"senkei/history"
)

// asked is the line that a client program reads.
type asked struct {
	ID     int            `json:"id"` // counts from 1 with each start of the program
	Node   history.NodeID `json:"node"`
	Ports  cluster.Ports  `json:"ports"`  // host:port by name
	Object history.Object `json:"object"` // such as register
	F      history.Func   `json:"f"`      // such as read
	Key    string         `json:"key"`
	Value  history.Value  `json:"value"`
	Expect history.Value  `json:"expect"` // of a cas
	// Isolation is what a transaction shall ask the store for; left out where the description offers no choice.
	Isolation string `json:"isolation,omitempty"`
}

// told is the line that it writes then, by the names of its fields.
type told struct {
	fields map[string]any
	line   string
}

// programClient asks a client program of the user's. The program is killed with the first operation
// that gets no answer, and Start takes another.
type programClient struct {
	s      *System
	at     cluster.Node
	object history.Object

	p *process // nil where none runs
}

// unstarted says why there was no program to ask. Nothing was asked yet, so that nothing can have happened.
type unstarted struct{ why error }

func (u *unstarted) Error() string {
	return fmt.Sprintf("start the client program: %v", u.why)
}

func (u *unstarted) Unwrap() []error { return []error{cluster.ErrNotAsked, u.why, cluster.ErrNoEffect} }

var _ cluster.Starter = (*programClient)(nil)

func openProgram(s *System, at cluster.Node, o history.Object) *programClient {
	s.programs.came()
	return &programClient{s: s, at: at, object: o}
}

// Start returns when the client has a program that reads.
func (c *programClient) Start(ctx context.Context) error {
	if c.p != nil {
		return nil
	}
	p, err := c.s.programs.take(ctx, c.at.ID, func() (*process, error) { return c.s.startProgram(c.at) })
	if err != nil {
		return &unstarted{err}
	}
	c.p = p
	return nil
}

// Invoke writes one line and reads one.
func (c *programClient) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	if err := c.Start(ctx); err != nil {
		return history.Output{}, err
	}
	c.p.asked++
	question, err := json.Marshal(asked{c.p.asked, c.at.ID, c.at.Ports, c.object, in.F, in.Key, in.Value, in.Expect, c.s.isolation(c.object)})
	if err != nil {
		return history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	e := Exchange{Node: c.at.ID, Input: in, Request: string(question), Is: "info"}
	said, err := c.p.exchange(ctx, question)
	if err != nil {
		e.Answer = noAnswer + err.Error()
		c.end() // a late answer would be mistaken for the answer to the next question
		c.s.trace(e)
		if ctx.Err() == nil { // the program ended, perhaps by a mistake of its own
			err = fmt.Errorf("%w: %w", cluster.ErrMayServe, err)
		}
		return history.Output{}, err
	}
	e.Answer = clipped(string(said))
	out, is, err := c.understand(said, in)
	if err == nil {
		out.Value, err = inWords(c.object, in, out.Value)
	}
	e.Is = is
	if why, ok := errors.AsType[*unclear](err); ok {
		e.Is, e.Why = "info", why.why
		c.end() // nobody knows what else it will say
	}
	c.s.trace(e)
	return out, c.s.weigh(c.object, in.F, err)
}

// understand says what an answer means.
func (c *programClient) understand(said []byte, in history.Input) (out history.Output, is string, err error) {
	t, err := hear(said)
	if err != nil {
		return out, "", err
	}
	if id, there := t.fields["id"]; there && shown(id) != fmt.Sprint(c.p.asked) {
		return out, "", t.unclear("the client program answered question %s instead of %d", shown(id), c.p.asked)
	}
	is, _ = t.fields["is"].(string)
	why, _ := t.fields["error"].(string)
	switch is {
	case "ok", "refused":
		out, err = t.output(in, is)
		return out, is, err
	case "fail":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrNoEffect)
	case "gone":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrGone)
	case "info":
		return out, is, errors.New(why)
	default:
		return out, "", t.unclear("its field is has to be ok, refused, fail, info or gone")
	}
}

func hear(said []byte) (told, error) {
	said = bytes.TrimPrefix(said, []byte("\ufeff")) // with which some languages begin all that they write
	t := told{line: clipped(string(said))}
	doc, doubt := document(said)
	if doubt != nil {
		return t, t.unclear("the answer can mean several things, as %v", doubt)
	}
	fields, ok := doc.(map[string]any)
	if !ok {
		return t, t.unclear("the answer is not one line with a JSON object")
	}
	t.fields = fields
	return t, nil
}

func (t told) unclear(format string, args ...any) error {
	return &unclear{why: fmt.Sprintf(format, args...), answer: t.line}
}

// output is what an ok or refused operation came to.
func (t told) output(in history.Input, is string) (out history.Output, err error) {
	if r, there := t.fields["revision"]; there {
		if _, err := fmt.Sscan(shown(r), &out.Revision); err != nil {
			return out, t.unclear("its revision is not a whole number")
		}
	}
	if in.F == history.CAS && is == "ok" {
		out.Swapped = true
		return out, nil
	}
	found, there := t.fields["value"]
	if !there && (in.F.Tells() || is == "refused") {
		return out, t.unclear("it has no value, be it null, but only %s", strings.Join(slices.Sorted(maps.Keys(t.fields)), ", "))
	}
	if out.Value, err = value(found, "json"); err != nil {
		return out, t.unclear("its value is none, as %v", err)
	}
	return out, nil
}

func (c *programClient) end() {
	if c.p != nil {
		c.p.end()
	}
	c.p = nil
}

// Close leaves the program to other clients, as it owes no answer. One that may hold a lock ends: to the store
// the next client would be the same holder.
func (c *programClient) Close() error {
	if slices.Contains([]history.Object{history.OnLock, history.OnFencedLock, history.OnLease}, c.object) {
		c.end()
	}
	if c.p != nil {
		c.s.programs.give(c.at.ID, c.p)
	}
	c.s.programs.left()
	return nil
}
