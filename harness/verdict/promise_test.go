package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// staleReadScript records a stale read, followed by the operations of more.
func staleReadScript(more func(s *script)) func(s *script) {
	return func(s *script) {
		s.do(0, history.Input{F: history.Write, Key: "x", Value: "1"}, history.Output{}, history.OK)
		s.do(0, history.Input{F: history.Write, Key: "x", Value: "2"}, history.Output{}, history.OK)
		s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{Value: "2"}, history.OK)
		s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{Value: "1"}, history.OK)
		s.kill(func() {})
		more(s)
		s.now += 5 * time.Second
		s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{Value: "2"}, history.OK)
	}
}

func objectOf(t *testing.T, r record.Result) checker.Verdict {
	for _, part := range r.Checks.Parts {
		if part.Property == "linearizable register" {
			return part
		}
	}
	t.Fatalf("no part of %+v is on the register", r.Checks)
	return checker.Verdict{}
}

func TestStaleReadsPromiseIsHonoured(t *testing.T) {
	stale := staleReadScript(func(*script) {})
	r, _ := checkScript(t, record.Record{Test: record.Test{PromisedModel: consistency.Linearizable}}, stale)
	require.Equal(t, checker.Invalid, objectOf(t, r).Status)

	r, page := checkScript(t, record.Record{Test: record.Test{PromisedModel: consistency.Linearizable, StaleReads: true}}, stale)
	object := objectOf(t, r)
	require.Equal(t, checker.Valid, object.Status, object.Reason)
	golden.Says(t, object.Summary)
	require.Empty(t, r.BrokenKeys)
	require.Equal(t, checker.Invalid, r.Consistency.Of(consistency.MonotonicReads).Status, "what it did beyond its promise is told")
	require.Contains(t, page, consistency.MonotonicReads)

	r, _ = checkScript(t, record.Record{Test: record.Test{PromisedModel: consistency.Linearizable, StaleReads: true}}, staleReadScript(func(s *script) {
		s.do(0, history.Input{F: history.CAS, Key: "x", Expect: "1", Value: "3"}, history.Output{Swapped: true}, history.OK)
	}))
	require.Equal(t, checker.Invalid, objectOf(t, r).Status, "a change that rests on what was overwritten is more than a stale read")
	require.Equal(t, []string{"x"}, r.BrokenKeys)
}

func TestWriteIsLostOnlyIfNoReplicaHasIt(t *testing.T) {
	for _, promise := range []record.Record{{Test: record.Test{StaleReads: true}}, {Test: record.Test{PromisedModel: consistency.Eventual}}} {
		promise.Recover = record.Duration(3 * time.Second)
		lost := func(others ...history.Value) checker.Verdict {
			r, _ := checkScript(t, promise, func(s *script) {
				s.do(0, history.Input{F: history.Write, Key: "x", Value: "1"}, history.Output{}, history.OK)
				s.kill(func() {})
				s.now += 5 * time.Second
				for _, v := range others {
					s.node = "n2"
					s.do(0, history.Input{F: history.Read, Key: "x"}, history.Output{Value: v}, history.OK)
				}
				s.node = "n1"
				s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{}, history.OK)
			})
			for _, part := range r.Checks.Parts {
				if part.Property == "durability" {
					return part
				}
			}
			return checker.Verdict{}
		}
		alone := lost()
		require.Equal(t, checker.Unknown, alone.Status)
		golden.Says(t, alone.Reason)
		require.Equal(t, checker.Valid, lost("1").Status)
		require.Equal(t, checker.Invalid, lost(history.Absent).Status)
	}
}

func TestDirtyReadsAreReported(t *testing.T) {
	r, page := checkScript(t, record.Record{}, func(s *script) {
		s.do(0, history.Input{F: history.Write, Key: "x", Value: "4"}, history.Output{}, history.OK)
		s.do(0, history.Input{F: history.Write, Key: "x", Value: "5"}, history.Output{}, history.Unknown)
		for range 3 {
			s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{Value: "5"}, history.OK)
		}
		s.kill(func() {})
		s.now += 5 * time.Second
		s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{Value: "4"}, history.OK)
	})
	golden.Says(t, r.Checks.Summary)
	golden.Says(t, r.Checks.Because())
	requireInReport(t, page, r.Checks)
}

func TestPossibleDirtyReadsAreCounted(t *testing.T) {
	r, _ := checkScript(t, record.Record{}, func(s *script) {
		s.do(0, history.Input{F: history.Write, Key: "x", Value: "4"}, history.Output{}, history.OK)
		s.do(0, history.Input{F: history.Write, Key: "x", Value: "5"}, history.Output{}, history.Unknown)
		for _, found := range []history.Value{"5", "5", "4"} {
			s.do(1, history.Input{F: history.Read, Key: "x"}, history.Output{Value: found}, history.OK)
		}
		s.kill(func() {})
		s.do(1, history.Input{F: history.Write, Key: "x", Value: "6"}, history.Output{}, history.OK)
	})
	golden.Says(t, r.Checks.Summary)
	golden.Says(t, r.Checks.Because())
}
