package kv

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/limits"
)

func applyCommands(s *Store, commands ...Command) {
	for _, c := range commands {
		s.Apply(s.Applied()+1, &c)
	}
}

func TestWatchReportsEachChangeOnce(t *testing.T) {
	s := New(1)
	applyCommands(s,
		Command{Op: Put, Key: "a", Value: "1"},
		Command{Op: Put, Key: "b", Value: "2"},
		Command{Op: CompareAndSet, Key: "a", Expect: "no", Value: "3"},
		Command{Op: Transact, Txn: &Txn{Then: []TxnOp{{Op: Delete, Key: "b"}, {Op: Append, Key: "a", Value: "!"}, {Op: Append, Key: "a", Value: "?"}}}},
		Command{Op: Put, Key: "z", Value: "4"},
	)
	a1, b2 := Event{Key: "a", Value: "1", Revision: 1}, Event{Key: "b", Value: "2", Revision: 2}
	a4, b4 := Event{Key: "a", Value: "1!?", Revision: 4}, Event{Key: "b", Revision: 4, Deleted: true}
	for _, c := range []struct {
		watch  Watch
		events []Event
	}{
		{Watch{Query: Query{Key: "a"}}, []Event{a1, a4}},
		{Watch{Query: Query{Key: "a"}, After: 1}, []Event{a4}},
		{Watch{Query: Query{Key: "a"}, After: 4}, nil},
		{Watch{Query: Query{Key: "", Range: true, End: "c"}, After: 1}, []Event{b2, a4, b4}},
		{Watch{Query: Prefix("b")}, []Event{b2, b4}},
		{Watch{Query: Query{Key: "a", Range: true, End: "a"}}, nil},
	} {
		require.Equal(t, Result{Code: Done, Revision: 5, Events: c.events}, s.Changes(c.watch), "%+v", c.watch)
	}
	require.Equal(t, Result{Code: Done, Revision: 9}, s.Changes(Watch{Query: Query{Key: "a"}, After: 9}), "what is still to come")
}

func TestWatchOfDroppedEventsIsCompacted(t *testing.T) {
	s := New(1)
	for range limits.EventsMax + 5 {
		applyCommands(s, Command{Op: Increment, Key: "n", Delta: 1})
	}
	n := Watch{Query: Query{Key: "n"}, After: 4}
	require.Equal(t, Code(Compacted), s.Changes(n).Code)
	n.After = 5
	require.Len(t, s.Changes(n).Events, limits.EventsMax)
	require.Equal(t, uint64(6), s.Changes(n).Events[0].Revision)
	again := Restore(s.State(), 1)
	n.After = s.Applied() - 1
	require.Equal(t, Code(Compacted), again.Changes(n).Code, "it remembers nothing of an earlier life")
	n.After = s.Applied()
	require.Equal(t, Code(Done), again.Changes(n).Code)
}

func TestWatchPagesEndBetweenRevisions(t *testing.T) {
	s := New(1)
	big := string(make([]byte, limits.RangeBytesMax/4))
	for n := range 10 {
		txn := &Txn{Then: []TxnOp{{Op: Put, Key: "a", Value: big}, {Op: Put, Key: fmt.Sprint("b", n), Value: big}}}
		applyCommands(s, Command{Op: Transact, Txn: txn})
	}
	w, told := Watch{Query: Prefix("")}, 0
	for answers := 1; w.After < s.Applied(); answers++ {
		found := s.Changes(w)
		require.Zero(t, len(found.Events)%2, "a transaction is divided")
		require.Equal(t, w.After+1, found.Events[0].Revision)
		require.Equal(t, found.Revision, found.Events[len(found.Events)-1].Revision)
		told += len(found.Events)
		w.After = found.Revision
		require.LessOrEqual(t, answers, 5)
	}
	require.Equal(t, 20, told)
}

func TestALeaseEndsOnlyIfItWasNotRenewed(t *testing.T) {
	s := New(1)
	applyCommands(s, Command{Op: CompareAndSet, Key: "l", ExpectAbsent: true, Value: "me", Lease: 100})
	renewed, _ := s.Apply(2, &Command{Op: Renew, Key: "l", Revision: 1})
	require.Equal(t, Result{Code: Done, Found: true, Revision: 1}, renewed)
	refused, _ := s.Apply(3, &Command{Op: Renew, Key: "l", Revision: 2})
	require.Equal(t, Result{Code: Done}, refused, "another revision")
	tooLate, _ := s.Apply(4, &Command{Op: Expire, Key: "l", Revision: 1})
	require.Equal(t, Result{Code: Done}, tooLate)
	require.Equal(t, s.Hash(), Restore(s.State(), 1).Hash())
	require.Len(t, s.Changes(Watch{Query: Query{Key: "l"}}).Events, 1, "a renewal changes nothing")
	over, _ := s.Apply(5, &Command{Op: Expire, Key: "l", Revision: 2})
	require.Equal(t, Result{Code: Done, Found: true}, over)
	require.False(t, s.Read(Query{Key: "l"}).Found)
	applyCommands(s, Command{Op: Put, Key: "l", Value: "1", Lease: 100}, Command{Op: Put, Key: "l", Value: "2"}, Command{Op: Expire, Key: "l", Revision: 6})
	require.Equal(t, "2", s.Read(Query{Key: "l"}).Value, "a later write ends the lease")
}
