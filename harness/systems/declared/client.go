package declared

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/exchange"
)

// This file implements the client for a store that a user has described in YAML. For each operation, such as a
// write, the YAML gives the requests to send, and rules that say what each response means.
//
// The error that the client returns decides how the operation is recorded. An error that wraps
// cluster.ErrNoEffect is a definite failure, and any other error is an unknown outcome. Add ErrNoEffect only if
// the operation certainly had no effect, because a wrong definite failure makes the checker blame a correct
// store.

// client performs operations by sending the requests that the user has defined in the store's YAML file. It
// serves one process of the history, and is bound to one node and to one kind of object, such as registers.
type client struct {
	route
	object history.Object
	conns  map[string]protocol.Conn // by protocol and address

	session *description.Session

	handles map[string]map[string]string // of the locks that it holds, by key
	watch   *protocol.WatchConn          // replaces conns during a follow operation
	latest  description.AcceptedAnswer   // the last answer with a value, in the operation that is under way
}

// Invoke performs an operation by sending its requests in order.
func (c *client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	object, _ := c.s.d.Objects.Get(string(c.object))
	op, ok := object.Get(string(in.F))
	isStepwiseTxn := !ok && in.F == history.Txn && len(object) > 0
	if !ok && !isStepwiseTxn {
		return history.Output{}, fmt.Errorf("%s of a %s is not described: %w", in.F, c.object, cluster.ErrNoEffect)
	}

	c.session.Advance()
	handle, hasHandle := c.handles[in.Key]
	out, err := c.invoke(ctx, in.F, func(at cluster.Node) (out history.Output, err error) {
		c.latest = description.AcceptedAnswer{}
		switch {
		case isStepwiseTxn:
			out, err = c.runTxn(ctx, at, object, in)
		case in.F == history.Follow:
			out, err = c.follow(ctx, at, &op, in)
		default:
			out, err = c.runOperation(ctx, at, &op, in)
		}

		if err == nil {
			out.Value, err = c.latest.Normalize(c.object, in, out.Value)
		}
		if hasHandle && errors.Is(err, cluster.ErrNotLeader) { // the next node needs it for the same release
			c.handles[in.Key] = handle
		}
		return out, c.s.classifyError(c.object, in.F, err)
	})

	if cluster.OutcomeOf(err) == history.Unknown {
		c.session.Abandon()
	}
	return out, err
}

// templateData returns the template data for a request of this client.
func (c *client) templateData(at cluster.Node, in history.Input) description.RequestData {
	return c.s.requestData(at, in, c.session, cluster.Endpoint{})
}

// runOperation runs the operation's steps, inside an SQL transaction if the operation specifies one.
func (c *client) runOperation(
	ctx context.Context, at cluster.Node, op *description.Operation, in history.Input,
) (history.Output, error) {
	if op.Txn.String() == "" {
		return c.runSteps(ctx, at, op, in)
	}
	first := op.Requests()[0]
	l := c.connection(first, at).(*protocol.SQLConn)
	if a, err := l.Begin(ctx, op.Txn.String()); err != nil || a.ServerError != "" {
		_, err := c.txnControlFailure(ctx, first, "begin", at, in, a, err)
		return history.Output{}, protocol.MarkNoEffect(err)
	}
	out, err := c.runSteps(ctx, at, op, in)
	a, endErr := l.End(ctx, err == nil)
	committed := endErr == nil && a.ServerError == ""
	if err != nil || committed {
		return out, err
	}
	return c.txnControlFailure(ctx, op.Requests()[len(op.Requests())-1], "commit", at, in, a, endErr)
}

// txnControlFailure decides the outcome of an operation whose SQL BEGIN or COMMIT did not succeed. word is
// "begin" or "commit". "a" is the server's response, or err says why there was none.
//
// q must be one of the statements inside the transaction.
func (c *client) txnControlFailure(
	ctx context.Context, q *description.RequestTemplate, word string, at cluster.Node, in history.Input,
	a protocol.Response, err error,
) (history.Output, error) {
	r := protocol.Request{Protocol: "redis", Words: []string{word}}
	if err != nil {
		c.s.trace(ctx, unansweredExchange(at, in, r, err))
		return history.Output{}, err
	}
	// The user's YAML has no rules for classifying the response to BEGIN or COMMIT, so use the rules of q.
	rule := c.s.d.MatchingRule(q, a, c.templateData(at, in))
	c.s.traceAnswer(ctx, at, in, r, a, rule, nil)
	if rule == nil {
		return history.Output{}, description.NoRuleError(a, in.F)
	}
	if rule.Is.String() == "ok" || rule.Is.String() == "absent" || rule.Is.String() == "refused" {
		return history.Output{}, errors.New(protocol.Summarize(a))
	}
	return rule.Output(a, in)
}

// runSteps sends the operation's requests in order. It stops at the first response that decides the
// operation's outcome.
func (c *client) runSteps(
	ctx context.Context, at cluster.Node, op *description.Operation, in history.Input,
) (history.Output, error) {
	scope := c.templateData(at, in)
	maps.Copy(scope.Taken, c.takeHandle(in))
	requests := op.Requests()
	used := map[protocol.Conn]bool{}
	finished := len(requests) == 1
	defer func() {
		if !finished {
			protocol.DropSessions(used)
		}
	}()
	for i, q := range requests {
		r, err := q.Fill(scope)
		if err != nil {
			if i == 0 { // nothing was sent yet
				err = protocol.MarkNoEffect(err)
			}
			return history.Output{}, err
		}
		l := c.connection(q, at)
		r.Continues = used[l]
		used[l] = true
		a, err := c.send(ctx, l, r)
		if err != nil {
			if i > 0 && errors.Is(err, cluster.ErrNoEffect) {
				err = errors.New(err.Error()) // drop ErrNoEffect: earlier steps may have taken effect
			}
			c.s.trace(ctx, unansweredExchange(at, in, r, err))
			return history.Output{}, err
		}
		rule := c.s.d.MatchingRule(q, a, scope)
		if rule != nil && rule.Is.String() == "next" && i < len(requests)-1 {
			taken, err := rule.Capture(a)
			c.s.traceAnswer(ctx, at, in, r, a, rule, err)
			if err != nil {
				return history.Output{}, err
			}
			maps.Copy(scope.Taken, q.CaptureDefaults())
			maps.Copy(scope.Taken, taken)
			noteNextStep(ctx)
			c.session.Advance()
			continue
		}
		if i == len(requests)-1 && a.ServerError == "" {
			finished = true
		}
		out, err := rule.Output(a, in)
		if rule.ExpectsValue() {
			c.latest = description.AcceptedAnswer{Rule: rule, Answer: a}
		}
		if err != nil {
			c.s.refusals.Store(at.ID, a)
		}
		if err == nil && in.F == history.Acquire {
			err = c.keepHandle(q, rule, a, scope)
		}
		if err != nil && a.Status == http.StatusBadRequest && r.HasSpaceInQuery() {
			err = protocol.WithAdvice(err, "the URL has a space: escape the text, as in {{query .Value}}")
		}
		if err != nil && a.Unsent && i == 0 {
			err = protocol.MarkNoEffect(err)
		}
		if err != nil && in.F == history.Read && !a.IsServerFailure() {
			err = errmark.Mark(err, exchange.ErrDeclined)
		}
		c.s.traceAnswer(ctx, at, in, r, a, rule, err)
		return out, err
	}
	panic("declared: an operation has no request")
}

// connection returns the connection over which the client sends q to the given node. The client keeps one
// connection per protocol and address, and creates each on first use.
func (c *client) connection(q *description.RequestTemplate, at cluster.Node) protocol.Conn {
	if c.watch != nil {
		return c.watch
	}
	kind, port := q.Protocol(), c.s.d.Port(q)
	name := kind + " " + at.Ports[port]
	if c.conns[name] == nil {
		c.conns[name] = protocol.NewConn(kind, c.s.connConfig(c.s.d, at, port))
	}
	return c.conns[name]
}

// Close ends all connections.
func (c *client) Close() error {
	c.s.watches.leave(c)
	for _, l := range c.conns {
		l.Close()
	}
	return nil
}
