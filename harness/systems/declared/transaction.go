package declared

import (
	"context"
	"errors"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file runs a transaction whose micro-operations (read, write and append) are described as separate requests. The
// requests are sent between BEGIN and COMMIT in SQL, and between MULTI and EXEC in Redis.

// runTxn runs a transaction's micro-operations in order and commits.
func (c *client) runTxn(
	ctx context.Context, at cluster.Node, store description.Object, in history.Input,
) (history.Output, error) {
	ms := slices.Collect(in.Value.Micros())
	if len(ms) == 0 {
		return history.Output{Value: in.Value}, nil
	}
	operation, _ := store.Get(string(ms[0].F))
	first := &operation.RequestTemplate
	l, ok := c.connection(first, at).(*protocol.SQLConn)
	if !ok {
		return c.runRedisTxn(ctx, at, store, in, ms)
	}
	asked, _, err := c.s.d.Isolation(c.s.o.Isolation)
	if err != nil {
		return history.Output{}, protocol.MarkNoEffect(err)
	}
	if a, err := l.Begin(ctx, asked); err != nil || a.ServerError != "" {
		_, err := c.txnControlFailure(ctx, first, "begin", at, in, a, err)
		return history.Output{}, protocol.MarkNoEffect(err)
	}
	for i, m := range ms {
		operation, _ := store.Get(string(m.F))
		out, err := c.runSteps(ctx, at, &operation, history.Input{F: m.F, Key: m.Key, Value: m.Value})
		if err != nil {
			_, _ = l.End(ctx, false) // without a COMMIT nothing persists, even if the ROLLBACK fails
			return history.Output{}, protocol.MarkNoEffect(err)
		}
		if m.F == history.Read {
			ms[i].Value = out.Value
		}
		c.session.Advance()
	}
	if a, err := l.End(ctx, true); err != nil || a.ServerError != "" {
		return c.txnControlFailure(ctx, commitRequest(store, ms), "commit", at, in, a, err)
	}
	return history.Output{Value: history.Transaction(ms...)}, nil
}

// commitRequest returns the request whose rules classify a failed COMMIT of the transaction ms. That is the
// transaction's last write or append, or its read if it only reads.
//
// A read has no effect, so its rules may count any error as a definite failure, even a timeout. They must not
// decide the outcome of a transaction that writes.
func commitRequest(store description.Object, ms []history.Micro) *description.RequestTemplate {
	f := history.Read
	for _, m := range ms {
		if m.F != history.Read {
			f = m.F
		}
	}
	operation, _ := store.Get(string(f))
	return &operation.RequestTemplate
}

// runRedisTxn runs a Redis transaction: it queues the operations after MULTI, and EXEC returns all results.
func (c *client) runRedisTxn(
	ctx context.Context, at cluster.Node, store description.Object, in history.Input, ms []history.Micro,
) (history.Output, error) {
	operation, _ := store.Get(string(ms[0].F))
	l := c.connection(&operation.RequestTemplate, at).(*protocol.RedisConn)
	begun := false
	ask := func(want string, words ...string) (protocol.Response, error) {
		r := protocol.Request{Protocol: "redis", Words: words, Continues: begun}
		begun = true
		a, err := c.send(ctx, l, r)
		if err == nil && a.Text != want && want != "" {
			l.Close() // discards the transaction
			if err = errors.New(protocol.Summarize(a)); a.ServerError == "" {
				// Between MULTI and EXEC, Redis should only queue each command and reply QUEUED. This reply is
				// neither the expected one nor an error, so the server may have executed the command at once.
				// The outcome is therefore unknown.
				err = protocol.Unclearf(a, "it should answer %s", want)
			}
		}
		if err != nil {
			c.s.trace(ctx, unansweredExchange(at, in, r, err))
			return a, err
		}
		c.s.trace(ctx, Exchange{Node: at.ID, Input: in, Request: r.String(), Answer: protocol.Summarize(a), Is: "next"})
		return a, nil
	}
	queue := func(want string, words ...string) error {
		_, err := ask(want, words...)
		if _, isUnclear := errors.AsType[*protocol.UnclearError](err); err != nil && !isUnclear {
			return protocol.MarkNoEffect(err)
		}
		return err
	}
	if err := queue("OK", "MULTI"); err != nil {
		return history.Output{}, err
	}
	for _, m := range ms {
		operation, _ := store.Get(string(m.F))
		r, err := operation.Fill(c.templateData(at, history.Input{F: m.F, Key: m.Key, Value: m.Value}))
		if err != nil {
			l.Close()
			return history.Output{}, protocol.MarkNoEffect(err)
		}
		if err := queue("QUEUED", r.Words...); err != nil {
			return history.Output{}, err
		}
		c.session.Advance()
	}
	a, err := ask("", "EXEC")
	if err != nil {
		return history.Output{}, err
	}
	if strings.HasPrefix(a.ServerError, "EXECABORT ") || a.ServerError == "ERR EXEC without MULTI" {
		return history.Output{}, protocol.MarkNoEffect(errors.New(a.ServerError))
	}
	if a.ServerError != "" {
		l.Close() // the server may still be in MULTI
	}
	results, ok := a.Doc.([]any)
	if !ok || len(results) != len(ms) {
		return history.Output{}, protocol.Unclearf(a, "EXEC should answer each of %d operations", len(ms))
	}
	for i, m := range ms {
		operation, _ := store.Get(string(m.F))
		one, asked := protocol.RedisResponse(results[i]), history.Input{F: m.F, Key: m.Key, Value: m.Value}
		out, err := c.s.d.MatchingRule(&operation.RequestTemplate, one, c.templateData(at, asked)).Output(one, asked)
		if cluster.ErrorKindOf(err).IsUnreadable() {
			return history.Output{}, err
		}
		if err != nil {
			return history.Output{}, errors.New(err.Error()) // drop ErrNoEffect: the other commands were executed
		}
		if m.F == history.Read {
			ms[i].Value = out.Value
		}
	}
	return history.Output{Value: history.Transaction(ms...)}, nil
}

// isolation returns the isolation level that a client program should request for its transactions. It returns
// "" if o is not the transactional store, or if the description lists no levels.
func (s *System) isolation(o history.Object) string {
	if o != history.OnStore {
		return ""
	}
	asked, _, _ := s.d.Isolation(s.o.Isolation) // validated before the run
	return asked
}
