package declared

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/program"
	"senkei/history"
	"senkei/internal/base/exchange"
)

// programClient delegates operations to a user-supplied client program.
type programClient struct {
	route
	object history.Object

	program *program.Client
}

// StartError is the error for a client program that failed to start. The operation had no effect.
type StartError struct{ Cause error }

func (e *StartError) Error() string {
	return fmt.Sprintf("start the client program: %v", e.Cause)
}

func (e *StartError) Unwrap() []error {
	return []error{cluster.ErrNotAsked, e.Cause, cluster.ErrNoEffect}
}

var _ cluster.Starter = (*programClient)(nil)

func openProgram(s *System, at cluster.Node, o history.Object) *programClient {
	launch := func() (*program.Instance, error) { return s.startProgram(at) }
	return &programClient{route: route{s: s, at: at}, object: o, program: s.programs.Open(at.ID, o, launch)}
}

// Start implements [cluster.Starter]; see [program.Client.Start].
func (c *programClient) Start(ctx context.Context) error {
	if err := c.program.Start(ctx); err != nil {
		return &StartError{c.s.d.StoreError(err)}
	}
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
	question, err := c.program.Encode(at, in, c.s.isolation(c.object), timeoutMS)
	if err != nil {
		return history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}

	e := Exchange{Node: at.ID, Input: in, Request: string(question), Is: "info"}
	message, err := c.program.Exchange(ctx, question, in.Key)
	if list := exchange.FromContext(ctx); list != nil {
		list.Add(e.Request, exchange.Clip(bytes.TrimSpace(message)), err)
	}
	if err != nil {
		e.Answer, e.Unanswered = noAnswerPrefix+err.Error(), true
		if stray, ok := errors.AsType[*protocol.UnclearError](err); ok {
			e.Answer, e.Why, e.Unanswered = stray.Summary, stray.Why, false
		}
		c.s.trace(ctx, e)
		return history.Output{}, err
	}

	e.Answer = protocol.Truncate(string(message))
	out, is, err := c.program.Interpret(message, in)
	if err == nil {
		out.Value, err = description.NormalizeResult(c.object, in, out.Value)
	}
	e.Is = is
	if why, ok := errors.AsType[*protocol.UnclearError](err); ok {
		if is == "refused" || is == "ok" && (in.F.RequiresResult() || in.F == history.Txn) {
			why.Unreadable = history.ValueUnreadable
			why.Advice = `if the store gave no value, the client program must answer {"is": "info"}`
		}
		e.Is, e.Why = "info", why.Why
		c.program.Kill() // its further output cannot be trusted
	}
	c.s.trace(ctx, e)
	return out, c.s.classifyError(c.object, in.F, err)
}

// Close implements [cluster.Client]; see [program.Client.Close].
func (c *programClient) Close() error {
	c.program.Close()
	return nil
}

// startProgram starts a client program for a node.
func (s *System) startProgram(at cluster.Node) (*program.Instance, error) {
	s.readiness.reportProgramStart()
	command, err := s.programCommand(s.d.ClientProgram(), at)
	if err != nil {
		return nil, err
	}

	return s.launcher().StartClient(command, s.stderr)
}

// askProgram asks the user's client program about the state of a node; see [program.Probe.Ask].
func (s *System) askProgram(ctx context.Context, at cluster.Node, f string) (protocol.Response, error) {
	probe, _ := s.probes.LoadOrStore(at.ID, program.NewProbe())
	return probe.(*program.Probe).Ask(ctx, at, f, func() (*program.Instance, error) { return s.startProgram(at) })
}
