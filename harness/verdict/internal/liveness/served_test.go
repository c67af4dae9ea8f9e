package liveness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestNoServiceAfterHealingIsInvalid(t *testing.T) {
	// One write is sent each second. The fault is in force from 4 s to 6 s.
	run := func(until int, works func(second int) bool) history.History {
		h := history.History{Faults: []history.FaultInterval{{ID: 1, Kind: "kill", From: 8, To: 12, Start: 4 * time.Second, End: 6 * time.Second}}}
		for second := range until {
			outcome := history.Failed
			if works(second) {
				outcome = history.OK
			}
			start := time.Duration(second) * time.Second
			h.Ops = append(h.Ops, history.Op{
				ID: second, In: history.Input{F: history.Write, Key: "x", Value: "1"}, Outcome: outcome,
				Invoke: 2 * second, Complete: 2*second + 1, Start: start, End: start + time.Millisecond,
			})
		}
		return h
	}
	first := func(n int) func(int) bool { return func(second int) bool { return second < n } }
	healed := 7 * time.Second
	for _, test := range []struct {
		says   string
		served Served
		h      history.History
		want   checker.Status
	}{
		{"dead since the fault", Served{Healed: healed, Within: 20 * time.Second}, run(40, first(4)), checker.Invalid},
		{"dead for less time than it may take to recover", Served{Healed: healed, Within: time.Minute}, run(40, first(4)), checker.Unknown},
		{"a fault was never healed", Served{Within: 20 * time.Second}, run(40, first(4)), checker.Unknown},
		{"one operation succeeded in the end", Served{Healed: healed, Within: 20 * time.Second}, run(40, func(s int) bool { return s < 4 || s == 39 }), checker.Valid},
		{"it died only after it had served again", Served{Healed: healed, Within: 20 * time.Second}, run(40, first(9)), checker.Valid},
		{"nothing was asked after the fault", Served{Healed: healed, Within: 20 * time.Second}, run(6, first(4)), checker.Valid},
	} {
		v := scan(test.served, test.h)
		require.Equal(t, test.want, v.Status, "%s: %s", test.says, v.Reason)
	}
	var said golden.Sentences
	unread := func(second int, from history.History) history.History {
		for i := second; i < len(from.Ops); i++ {
			from.Ops[i].Outcome, from.Ops[i].Complete = history.Unknown, history.Never
			from.Ops[i].Err = cluster.ErrMayServe.Error() + ": it has no value: {}"
		}
		return from
	}
	v := scan(Served{Healed: healed, Within: 20 * time.Second}, unread(4, run(40, first(4))))
	require.Equal(t, checker.Unknown, v.Status, "an answer that nobody understands is no silence")
	said.Add("answers that nobody understands", v.Reason)
	fallen := unread(4, run(40, first(4)))
	for i := 10; i < 40; i++ {
		fallen.Ops[i].Err = "context deadline exceeded"
	}
	v = scan(Served{Healed: healed, Within: 20 * time.Second}, fallen)
	require.Equal(t, checker.Invalid, v.Status, "it fell silent after such an answer: %s", v.Reason)
	idle := run(40, first(4))
	for i := 4; i < 40; i++ {
		idle.Ops[i].Err = cluster.ErrNotAsked.Error() + ": start the client program: it is not ready yet"
	}
	v = scan(Served{Healed: healed, Within: 20 * time.Second}, idle)
	require.Equal(t, checker.Unknown, v.Status)
	said.Add("nothing reached the store", v.Reason)
	v = scan(Served{Healed: healed, Within: 20 * time.Second}, run(40, first(0)))
	require.Equal(t, checker.Unknown, v.Status, "nothing ever worked, so the clients may be wrong")

	v = scan(Served{Healed: 15 * time.Second, Within: 20 * time.Second}, run(40, first(8)))
	said.Add("it died after the fault, long before the end of the main phase", v.Reason)

	dead := Served{Healed: healed, Within: 20 * time.Second, Notes: []string{"n1 exited on its own: exit status 1; its last line: no quorum"}}
	said.Add("a node exited", scan(dead, run(40, first(4))).Reason)
	said.Equal(t, "served")
}
