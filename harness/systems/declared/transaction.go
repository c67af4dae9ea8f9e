package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/checker/isolation"
	"senkei/harness/cluster"
	"senkei/history"
)

// This file runs a transaction whose micro-operations (read, write and append) are described as separate requests. The
// requests are sent between BEGIN and COMMIT in SQL, and between MULTI and EXEC in Redis.

// sqlIsolationNames lists the levels that an SQL transaction can request.
var sqlIsolationNames = []string{"serializable", "repeatable-read", "read-committed"}

// Isolation looks up a name in the description's promise section. It returns the level to ask the store for,
// and the level that the store then guarantees. For example, asking PostgreSQL for repeatable-read gives
// snapshot isolation.
//
// An empty name selects the first entry, or gives empty results if there are no entries.
func (d *Description) Isolation(name string) (asked string, promised isolation.Level, err error) {
	offered := d.Promise.Isolation
	if name == "" && len(offered) > 0 {
		name = offered[0].Name.text
	}
	level, known := offered.get(name)
	if name != "" && !known {
		if len(offered) == 0 {
			return "", "", fmt.Errorf("%s offers no choice: its description has no promise: isolation", d.System)
		}
		return "", "", fmt.Errorf("%s offers %s", d.System, strings.Join(offered.names(), ", "))
	}
	return name, isolation.Level(level.text), nil
}

// checkTransactions validates the description's isolation levels and transaction operations.
func (d *Description) checkTransactions() error {
	for _, e := range d.Promise.Isolation {
		if !slices.Contains(isolation.Levels, isolation.Level(e.Value.text)) {
			return e.Value.errorf("%q is no isolation level: choose one of %s", e.Value, joinNames(isolation.Levels))
		}
	}
	store, _ := d.Objects.get(string(history.OnStore))
	if _, whole := store.get(string(history.Txn)); whole || len(store) == 0 {
		return nil
	}
	protocols := map[string]bool{}
	for _, f := range []history.Func{history.Read, history.Write, history.Append} {
		op, ok := store.get(string(f))
		if !ok {
			return store[0].Name.errorf("transactions read, write and append: add %s", f)
		}
		if len(op.Steps) > 0 || op.Txn.text != "" {
			return store[0].Name.errorf("%s is one request of a transaction: omit steps and transaction", f)
		}
		protocols[op.protocol()] = true
	}
	sql := protocols["postgres"] || protocols["mysql"]
	hasTransactions := sql || protocols["redis"]
	if len(protocols) != 1 || !hasTransactions {
		return store[0].Name.errorf("only postgres, mysql and redis have transactions of several requests: " +
			"describe txn, which sends the whole transaction at once, and omit the others")
	}
	for _, e := range d.Promise.Isolation {
		if sql && !slices.Contains(sqlIsolationNames, e.Name.text) {
			return e.Name.errorf("SQL transactions cannot ask for %q: choose one of %s",
				e.Name, strings.Join(sqlIsolationNames, ", "))
		}
	}
	return nil
}

// hasStepwiseTxns reports whether Senkei sends a transaction one micro-operation at a time. It does not if the
// store takes the whole transaction in one request, or if a client program runs the transaction.
func (d *Description) hasStepwiseTxns() bool {
	if d.Program != nil {
		if _, delegated := d.Program.Objects.get(string(history.OnStore)); delegated {
			return false
		}
	}
	store, _ := d.Objects.get(string(history.OnStore))
	_, whole := store.get(string(history.Txn))
	return len(store) > 0 && !whole
}

// runTxn runs a transaction's micro-operations in order and commits.
func (c *client) runTxn(ctx context.Context, at cluster.Node, store Object, in history.Input) (history.Output, error) {
	ms := slices.Collect(in.Value.Micros())
	if len(ms) == 0 {
		return history.Output{Value: in.Value}, nil
	}
	operation, _ := store.get(string(ms[0].F))
	first := &operation.Question
	l, ok := c.connection(first, at).(*sqlConn)
	if !ok {
		return c.runRedisTxn(ctx, at, store, in, ms)
	}
	asked, _, err := c.s.d.Isolation(c.s.o.Isolation)
	if err != nil {
		return history.Output{}, markNoEffect(err)
	}
	if a, err := l.begin(ctx, asked); err != nil || a.serverError != "" {
		_, err := c.txnControlFailure(first, "begin", at, in, a, err)
		return history.Output{}, markNoEffect(err)
	}
	for i, m := range ms {
		operation, _ := store.get(string(m.F))
		out, err := c.runSteps(ctx, at, &operation, history.Input{F: m.F, Key: m.Key, Value: m.Value})
		if err != nil {
			_, _ = l.end(ctx, false) // without a COMMIT nothing persists, even if the ROLLBACK fails
			return history.Output{}, markNoEffect(err)
		}
		if m.F == history.Read {
			ms[i].Value = out.Value
		}
		c.session.advance()
	}
	if a, err := l.end(ctx, true); err != nil || a.serverError != "" {
		return c.txnControlFailure(commitQuestion(store, ms), "commit", at, in, a, err)
	}
	return history.Output{Value: history.Transaction(ms...)}, nil
}

// commitQuestion returns the request whose rules classify a failed COMMIT of the transaction ms. That is the
// transaction's last write or append, or its read if it only reads.
//
// A read has no effect, so its rules may count any error as a definite failure, even a timeout. They must not
// decide the outcome of a transaction that writes.
func commitQuestion(store Object, ms []history.Micro) *Question {
	f := history.Read
	for _, m := range ms {
		if m.F != history.Read {
			f = m.F
		}
	}
	operation, _ := store.get(string(f))
	return &operation.Question
}

// markNoEffect wraps err with cluster.ErrNoEffect, which marks the operation as a definite failure.
func markNoEffect(err error) error {
	if errors.Is(err, cluster.ErrNoEffect) {
		return err
	}
	return fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
}

// runRedisTxn runs a Redis transaction: it queues the operations after MULTI, and EXEC returns all results.
func (c *client) runRedisTxn(
	ctx context.Context, at cluster.Node, store Object, in history.Input, ms []history.Micro,
) (history.Output, error) {
	operation, _ := store.get(string(ms[0].F))
	l := c.connection(&operation.Question, at).(*redisConn)
	begun := false
	ask := func(want string, words ...string) (response, error) {
		r := request{protocol: "redis", words: words, continues: begun}
		begun = true
		a, err := c.send(ctx, l, r)
		if err == nil && a.text != want && want != "" {
			l.close() // discards the transaction
			if err = errors.New(summarize(a)); a.serverError == "" {
				// Between MULTI and EXEC, Redis should only queue each command and reply QUEUED. This reply is
				// neither the expected one nor an error, so the server may have executed the command at once.
				// The outcome is therefore unknown.
				err = unclearf(a, "it should answer %s", want)
			}
		}
		if err != nil {
			c.s.trace(unansweredExchange(at, in, r, err))
			return a, err
		}
		c.s.trace(Exchange{Node: at.ID, Input: in, Request: r.String(), Answer: summarize(a), Is: "next"})
		return a, nil
	}
	queue := func(want string, words ...string) error {
		_, err := ask(want, words...)
		if _, isUnclear := errors.AsType[*unclearError](err); err != nil && !isUnclear {
			return markNoEffect(err)
		}
		return err
	}
	if err := queue("OK", "MULTI"); err != nil {
		return history.Output{}, err
	}
	for _, m := range ms {
		operation, _ := store.get(string(m.F))
		r, err := operation.fill(c.templateData(at, history.Input{F: m.F, Key: m.Key, Value: m.Value}))
		if err != nil {
			l.close()
			return history.Output{}, markNoEffect(err)
		}
		if err := queue("QUEUED", r.words...); err != nil {
			return history.Output{}, err
		}
		c.session.advance()
	}
	a, err := ask("", "EXEC")
	if err != nil {
		return history.Output{}, err
	}
	if strings.HasPrefix(a.serverError, "EXECABORT ") || a.serverError == "ERR EXEC without MULTI" {
		return history.Output{}, markNoEffect(errors.New(a.serverError))
	}
	if a.serverError != "" {
		l.close() // the server may still be in MULTI
	}
	results, ok := a.doc.([]any)
	if !ok || len(results) != len(ms) {
		return history.Output{}, unclearf(a, "EXEC should answer each of %d operations", len(ms))
	}
	for i, m := range ms {
		operation, _ := store.get(string(m.F))
		one, asked := redisResponse(results[i]), history.Input{F: m.F, Key: m.Key, Value: m.Value}
		out, err := c.s.d.matchingRule(&operation.Question, one, c.templateData(at, asked)).output(one, asked)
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

// parseTxnResult parses the result of a whole transaction. It also checks that the result lists the same
// micro-operations as the request.
func parseTxnResult(in history.Input, found history.Value) (history.Value, error) {
	if found == history.Absent {
		return history.Absent, &unclearError{
			why:    "it should list the operations of the transaction, with what each read found",
			answer: "null",
		}
	}
	done, err := history.ParseTransaction([]byte(found))
	same := err == nil
	if same {
		asked := slices.Collect(in.Value.Micros())
		did := slices.Collect(done.Micros())
		same = slices.EqualFunc(asked, did, func(a, b history.Micro) bool {
			if a.F != b.F || a.Key != b.Key {
				return false
			}
			return a.F == history.Read || a.Value == b.Value
		})
	}
	if !same {
		return history.Absent, &unclearError{
			why: "it should list the operations of the transaction as they were asked for, with what " +
				"each read found",
			answer: truncate(string(found)),
		}
	}
	return done, nil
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
