package declared

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"

	"senkei/harness/cluster"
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
	conns  map[string]connection // by protocol and address

	session session

	handles map[string]map[string]string // of the locks that it holds, by key
	watch   *watchConn                   // replaces conns during a follow operation
	latest  acceptedAnswer               // the last answer with a value, in the operation that is under way
}

// Invoke performs an operation by sending its requests in order.
func (c *client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	object, _ := c.s.d.Objects.get(string(c.object))
	op, ok := object.get(string(in.F))
	isStepwiseTxn := !ok && in.F == history.Txn && len(object) > 0
	if !ok && !isStepwiseTxn {
		return history.Output{}, fmt.Errorf("%s of a %s is not described: %w", in.F, c.object, cluster.ErrNoEffect)
	}

	c.session.advance()
	handle, hasHandle := c.handles[in.Key]
	out, err := c.invoke(ctx, in.F, func(at cluster.Node) (out history.Output, err error) {
		c.latest = acceptedAnswer{}
		switch {
		case isStepwiseTxn:
			out, err = c.runTxn(ctx, at, object, in)
		case in.F == history.Follow:
			out, err = c.follow(ctx, at, &op, in)
		default:
			out, err = c.runOperation(ctx, at, &op, in)
		}

		if err == nil {
			out.Value, err = c.latest.normalize(c.object, in, out.Value)
		}
		if hasHandle && errors.Is(err, cluster.ErrNotLeader) { // the next node needs it for the same release
			c.handles[in.Key] = handle
		}
		return out, c.s.classifyError(c.object, in.F, err)
	})

	if cluster.OutcomeOf(err) == history.Unknown {
		c.session.abandon()
	}
	return out, err
}

// templateData returns the template data for a request of this client.
func (c *client) templateData(at cluster.Node, in history.Input) asking {
	a := c.s.templateData(at, in)
	a.session = &c.session
	return a
}

// runOperation runs the operation's steps, inside an SQL transaction if the operation specifies one.
func (c *client) runOperation(
	ctx context.Context, at cluster.Node, op *Operation, in history.Input,
) (history.Output, error) {
	if op.Txn.text == "" {
		return c.runSteps(ctx, at, op, in)
	}
	first := op.questions()[0]
	l := c.connection(first, at).(*sqlConn)
	if a, err := l.begin(ctx, op.Txn.text); err != nil || a.serverError != "" {
		_, err := c.txnControlFailure(first, "begin", at, in, a, err)
		return history.Output{}, markNoEffect(err)
	}
	out, err := c.runSteps(ctx, at, op, in)
	a, endErr := l.end(ctx, err == nil)
	committed := endErr == nil && a.serverError == ""
	if err != nil || committed {
		return out, err
	}
	return c.txnControlFailure(op.questions()[len(op.questions())-1], "commit", at, in, a, endErr)
}

// txnControlFailure decides the outcome of an operation whose SQL BEGIN or COMMIT did not succeed. word is
// "begin" or "commit". "a" is the server's response, or err says why there was none.
//
// q must be one of the statements inside the transaction.
func (c *client) txnControlFailure(
	q *Question, word string, at cluster.Node, in history.Input, a response, err error,
) (history.Output, error) {
	r := request{protocol: "redis", words: []string{word}}
	if err != nil {
		c.s.trace(unansweredExchange(at, in, r, err))
		return history.Output{}, err
	}
	// The user's YAML has no rules for classifying the response to BEGIN or COMMIT, so use the rules of q.
	rule := c.s.d.matchingRule(q, a, c.templateData(at, in))
	c.s.traceAnswer(at, in, r, a, rule, nil)
	if rule == nil {
		return history.Output{}, noRuleError(a, in.F)
	}
	if rule.Is.text == "ok" || rule.Is.text == "absent" || rule.Is.text == "refused" {
		return history.Output{}, errors.New(summarize(a))
	}
	return rule.output(a, in)
}

// runSteps sends the operation's requests in order. It stops at the first response that decides the
// operation's outcome.
func (c *client) runSteps(
	ctx context.Context, at cluster.Node, op *Operation, in history.Input,
) (history.Output, error) {
	scope := c.templateData(at, in)
	maps.Copy(scope.Taken, c.takeHandle(in))
	questions := op.questions()
	used := map[connection]bool{}
	finished := len(questions) == 1
	defer func() {
		if !finished {
			dropSessions(used)
		}
	}()
	for i, q := range questions {
		r, err := q.fill(scope)
		if err != nil {
			if i == 0 { // nothing was sent yet
				err = markNoEffect(err)
			}
			return history.Output{}, err
		}
		l := c.connection(q, at)
		r.continues = used[l]
		used[l] = true
		a, err := c.send(ctx, l, r)
		if err != nil {
			if i > 0 && errors.Is(err, cluster.ErrNoEffect) {
				err = errors.New(err.Error()) // drop ErrNoEffect: earlier steps may have taken effect
			}
			c.s.trace(unansweredExchange(at, in, r, err))
			return history.Output{}, err
		}
		rule := c.s.d.matchingRule(q, a, scope)
		if rule != nil && rule.Is.text == "next" && i < len(questions)-1 {
			taken, err := rule.capture(a)
			c.s.traceAnswer(at, in, r, a, rule, err)
			if err != nil {
				return history.Output{}, err
			}
			scope = scope.with(q.captureDefaults()).with(taken)
			c.session.advance()
			continue
		}
		if i == len(questions)-1 && a.serverError == "" {
			finished = true
		}
		out, err := rule.output(a, in)
		if rule.expectsValue() {
			c.latest = acceptedAnswer{rule, a}
		}
		if err != nil {
			c.s.refusals.Store(at.ID, a)
		}
		if err == nil && in.F == history.Acquire {
			err = c.keepHandle(q, rule, a, scope)
		}
		if err != nil && a.status == http.StatusBadRequest && r.hasSpaceInQuery() {
			err = withAdvice(err, "the URL has a space: escape the text, as in {{query .Value}}")
		}
		if err != nil && a.unsent && i == 0 {
			err = markNoEffect(err)
		}
		if err != nil && in.F == history.Read && !a.isServerFailure() {
			err = errmark.Mark(err, exchange.ErrDeclined)
		}
		c.s.traceAnswer(at, in, r, a, rule, err)
		return out, err
	}
	panic("declared: an operation has no question")
}

// dropSessions closes the Redis and SQL connections of an operation that stopped partway through its steps.
// The operation may have sent a MULTI, WATCH or BEGIN, which would otherwise still be in effect for the next
// operation.
func dropSessions(lines map[connection]bool) {
	for l := range lines {
		switch l := l.(type) {
		case *redisConn:
			l.close()
		case *sqlConn:
			if l.tx == nil { // an open sql.Tx is ended by the caller
				l.drop()
			}
		}
	}
}

// connection returns the connection over which the client sends q to the given node. The client keeps one
// connection per protocol and address, and creates each on first use.
func (c *client) connection(q *Question, at cluster.Node) connection {
	if c.watch != nil {
		return c.watch
	}
	protocol, port := q.protocol(), c.s.d.port(q)
	name := protocol + " " + at.Ports[port]
	if c.conns[name] == nil {
		c.conns[name] = c.s.d.newConnection(protocol, port, at.Ports[port])
	}
	return c.conns[name]
}

// Close ends all connections.
func (c *client) Close() error {
	c.s.watches.leave(c)
	for _, l := range c.conns {
		l.close()
	}
	return nil
}
