package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
)

// registerWithCAS describes a register whose compare-and-set has the given rules before the usual ones.
func registerWithCAS(t *testing.T, promise, rules string) *System {
	d, err := description.Read(fmt.Appendf(nil, `
system: kv
promise: {%s}
endpoints: 127.0.0.1:1
objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
    cas:
      http: POST /{{.Key}}?expect={{.Expect}}
      body: "{{.Value}}"
      answers: [%s {status: 200, is: ok}, {status: 409, is: refused, value: .}]
`, cmp.Or(promise, "consistency: linearizable"), rules), "kv.yaml", "", nil)

	require.NoError(t, err)
	return New(d, Options{}).(*System)
}

func TestPlaceholderIsAbsentOnlyIfTheKeyWasEmpty(t *testing.T) {
	for _, placeholder := range []history.Value{"0", `""`, "-1", `"none"`} {
		sys := registerWithCAS(t, "", "")
		ask := func(in history.Input, status int, body history.Value) history.Output {
			in.Key = "k"
			out, err := invoke(t, sys, fixedServer(t, status, string(body), nil), history.OnRegister, in)
			require.NoError(t, err)
			return out
		}
		cas := history.Input{F: history.CAS, Expect: "1", Value: "2"}

		ask(history.Input{F: history.Read}, 404, "")
		require.Equal(t, history.Absent, ask(cas, 409, placeholder).Value)

		ask(history.Input{F: history.Write, Value: "3"}, 200, "")
		require.Equal(t, placeholder, ask(cas, 409, placeholder).Value)
	}
}

// clientFunc is a client that calls a function for each operation.
type clientFunc func(history.Input) (history.Output, error)

func (f clientFunc) Invoke(_ context.Context, in history.Input) (history.Output, error) { return f(in) }
func (clientFunc) Close() error                                                         { return nil }

func TestPlaceholderDependsOnWhatCameBefore(t *testing.T) {
	type step struct {
		in    history.Input
		found history.Value
		err   error
	}
	write := func(key string, v history.Value) step {
		return step{in: history.Input{F: history.Write, Key: key, Value: v}}
	}
	read := func(key string, found history.Value) step {
		return step{in: history.Input{F: history.Read, Key: key}, found: found}
	}
	withError := func(e step, err error) step {
		e.err = err
		return e
	}

	var (
		readEmpty    = read("other", history.Absent)
		refusedEmpty = step{in: history.Input{F: history.CAS, Key: "other", Expect: "1", Value: "2"}}
		stored       = write("k", "5")
		deleted      = step{in: history.Input{F: history.Delete, Key: "k"}}
		batchDeleted = step{in: history.Input{F: history.Batch, Value: changes.Batch(changes.Update{Key: "k"})}}
		errTimeout   = errors.New("timeout")
	)
	const (
		absentRule = "{status: 404, is: absent},"
		stale      = "consistency: linearizable, reads: stale"
		inMemory   = "consistency: linearizable, crash: keeps-nothing"

		// How the refusal is recorded.
		zero, absent, failed = "found 0", "found nothing", "failed"
	)

	for _, c := range []struct {
		name, promise, rules string
		before, during       []step
		expectsEmpty         bool
		swapsEmpty           bool // on another key
		want                 string
	}{
		{name: "never written", before: []step{readEmpty}, want: absent},
		{name: "written", before: []step{readEmpty, stored}, want: zero},
		{name: "seen by a read", before: []step{readEmpty, read("k", "5")}, want: zero},
		{name: "perhaps written", before: []step{readEmpty, withError(stored, errTimeout)}, want: absent},
		{name: "written meanwhile", before: []step{readEmpty}, during: []step{stored}, want: absent},

		{name: "deleted", before: []step{readEmpty, stored, deleted}, want: absent},
		{name: "deleted by a batch", before: []step{readEmpty, stored, batchDeleted}, want: absent},
		{name: "deleted meanwhile", before: []step{readEmpty, stored}, during: []step{deleted}, want: absent},
		{name: "deleted late", before: []step{readEmpty, withError(deleted, errTimeout), stored}, want: absent},
		{name: "written again", before: []step{readEmpty, deleted, stored}, want: zero},

		{name: "cannot expect an empty key", before: []step{readEmpty}, expectsEmpty: true, want: failed},
		{name: "can expect an empty key", before: []step{readEmpty}, expectsEmpty: true, swapsEmpty: true, want: zero},
		{name: "expected to be empty, but written", before: []step{stored}, expectsEmpty: true, want: zero},

		{name: "empty, with a rule", rules: absentRule, before: []step{readEmpty}, want: absent},
		{name: "written, with a rule", rules: absentRule, before: []step{readEmpty, stored}, want: zero},

		{name: "0 was written", promise: stale, before: []step{readEmpty, write("k", "0")}, want: zero},
		{name: "0 was deleted", before: []step{readEmpty, write("k", "0"), deleted}, want: failed},
		{name: "0 was deleted, and empty is null", before: []step{refusedEmpty, write("k", "0"), deleted}, want: zero},
		{name: "0 is the initial value", before: []step{read("other", "0")}, want: failed},
		{name: "0 may be the initial value", want: failed},

		{name: "a stale copy", promise: stale, before: []step{stored}, want: absent},
		{name: "perhaps lost in a crash", promise: inMemory, before: []step{stored}, want: absent},
		{name: "stale, with a rule", promise: stale, rules: absentRule, before: []step{stored}, want: zero},
		{name: "stale, and empty is null", promise: stale, before: []step{refusedEmpty, stored}, want: zero},
		{name: "a stale tombstone", promise: stale, before: []step{refusedEmpty, deleted, stored}, want: absent},
	} {
		sys := registerWithCAS(t, c.promise, c.rules)
		send := func(in history.Input, answer clientFunc) (history.Output, error) {
			return sys.withPlaceholders(answer, history.OnRegister).Invoke(t.Context(), in)
		}
		play := func(steps []step) {
			for _, e := range steps {
				_, _ = send(e.in, func(history.Input) (history.Output, error) { return history.Output{Value: e.found}, e.err })
			}
		}

		cas := history.Input{F: history.CAS, Key: "k", Expect: "1", Value: "2"}
		if c.expectsEmpty {
			cas.Expect = history.Absent
		}
		play(c.before)
		out, err := send(cas, func(in history.Input) (history.Output, error) {
			if in.Key != cas.Key {
				return history.Output{Swapped: c.swapsEmpty}, nil
			}
			play(c.during)
			return history.Output{Value: "0"}, nil
		})

		got := "found " + cmp.Or(string(out.Value), "nothing")
		if err != nil {
			require.ErrorIs(t, err, cluster.ErrNoEffect, c.name)
			got = failed
		}
		require.Equal(t, c.want, got, c.name)
	}
}
