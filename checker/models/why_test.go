package models_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/model"
	"senkei/checker/models"
	"senkei/history"
)

// ackedOp returns an acknowledged operation.
func ackedOp(f history.Func, value, told history.Value) history.Op {
	return history.Op{In: history.Input{F: f, Value: value}, Out: history.Output{Value: told}, Outcome: history.OK}
}

func at7(op history.Op) history.Op {
	op.Out.Revision = 7
	return op
}

// refuses runs the operations, of which only the last one must be refused, and returns the
// state before it and the reason.
func refuses[S comparable](m model.Model[S]) func(t *testing.T, ops []history.Op) string {
	return func(t *testing.T, ops []history.Op) string {
		s := m.Init()
		for i, op := range ops {
			next, ok := m.Step(s, op)
			if i == len(ops)-1 {
				require.False(t, ok, "%s in %v", op, s)
				return fmt.Sprintf("%v: %s", s, m.Why(s, op))
			}
			require.True(t, ok, "%s in %v: %s", op, s, m.Why(s, op))
			s = next
		}
		panic("no operation")
	}
}

func TestEachRefusalHasItsReason(t *testing.T) {
	var (
		mutex  = refuses(models.Mutex{})
		fenced = refuses(models.FencedLock{})
		count  = refuses(models.Counter{})
		set    = refuses(models.Set{})
		fifo   = refuses(models.FIFOQueue{})
		bag    = refuses(models.UnorderedQueue{})
		log    = refuses(models.Log{})
		list   = refuses(models.List{})
		store  = refuses(models.Store{})
		kv     = refuses(models.KV{})
		ver    = refuses(models.VersionedRegister{})

		acquire, release = ackedOp(history.Acquire, "", ""), ackedOp(history.Release, "", "")
		one, two         = ackedOp(history.Enqueue, "1", ""), ackedOp(history.Enqueue, "2", "")
		lost             = history.Op{In: history.Input{F: history.Dequeue}}
	)
	for _, c := range []struct {
		run  func(*testing.T, []history.Op) string
		ops  []history.Op
		want string
	}{
		{mutex, []history.Op{acquire, acquire}, "held: it acquired the mutex although that was held"},
		{mutex, []history.Op{release}, "free: it released the mutex although that was free"},
		{fenced, []history.Op{acquire, acquire}, "held with a token that nobody was told: it acquired the lock although that was held with a token that nobody was told"},
		{fenced, []history.Op{ackedOp(history.Acquire, "", "9"), ackedOp(history.Release, "8", "")},
			"held with token 9: it released the lock with token 8 but that was held with token 9"},
		{fenced, []history.Op{ackedOp(history.Acquire, "", "9"), release, release}, "free: it released the lock although that was free"},
		{fenced, []history.Op{ackedOp(history.Acquire, "", "9"), release, ackedOp(history.Acquire, "", "9")},
			"free: it was given token 9 although 9 or a greater one had been given before"},
		{count, []history.Op{ackedOp(history.Add, "-3", ""), ackedOp(history.Read, "", "3")}, "-3: it returned 3 but the counter stood at -3"},
		{set, []history.Op{ackedOp(history.Add, "2", ""), ackedOp(history.Add, "10", ""), ackedOp(history.Read, "", "[2]")}, "{2, 10}: it lacks 10"},
		{set, []history.Op{ackedOp(history.Read, "", "[2]")}, "{}: it returned 2, which was not in the set"},
		{set, []history.Op{ackedOp(history.Add, "2", ""), ackedOp(history.Read, "", "[2,2]")}, "{2}: it returned 2 twice"},
		{set, []history.Op{ackedOp(history.Add, "2", ""), ackedOp(history.Read, "", "")}, "{2}: it returned nothing but the set held {2}"},
		{fifo, []history.Op{one, two, ackedOp(history.Dequeue, "", "2")}, "[1, 2]: it returned 2 but the oldest element was 1"},
		{fifo, []history.Op{one, lost, ackedOp(history.Dequeue, "", "1")}, "[]: it returned 1 but the queue was empty"},
		{fifo, []history.Op{one, two, ackedOp(history.Drain, "", "[2,1]")}, "[1, 2]: it returned [2,1] but the queue held [1, 2]"},
		{bag, []history.Op{one, ackedOp(history.Dequeue, "", "2")}, "{1}: it returned 2, which was not in the queue"},
		{bag, []history.Op{one, one, lost, ackedOp(history.Dequeue, "", "")}, "{1, 1} of which 1 may be gone: it returned nothing but the queue held {1, 1} of which 1 may be gone"},
		{log, []history.Op{ackedOp(history.Append, "5", "0"), ackedOp(history.Append, "6", "2")}, "[5]: it was given offset 2 but the log had 1 entry"},
		{log, []history.Op{ackedOp(history.Append, "5", ""), ackedOp(history.Poll, "0", "[6]")}, "[5]: it returned 6 at offset 0 but that held 5"},
		{log, []history.Op{ackedOp(history.Append, "5", ""), ackedOp(history.Poll, "0", "[5,6]")}, "[5]: it returned 6 at offset 1 but the log had 1 entry"},
		{log, []history.Op{ackedOp(history.Append, "5", ""), ackedOp(history.Poll, "0", "[]")}, "[5]: it returned no entry from offset 0 although the log had 1"},
		{list, []history.Op{ackedOp(history.Append, "5", ""), ackedOp(history.Append, "6", ""), ackedOp(history.Read, "", "[6,5]")}, "[5,6]: it returned [6,5] but the list was [5,6]"},
		{store, []history.Op{ackedOp(history.Txn, "", `[["w","x",1],["append","y",2]]`), ackedOp(history.Txn, "", `[["r","y",[2]],["r","x",null]]`)},
			"{x: 1, y: [2]}: it read nothing from x but that held 1"},
		{store, []history.Op{ackedOp(history.Txn, "", `[["w","x",1]]`), ackedOp(history.Txn, "", `[["append","x",2]]`)},
			"{x: 1}: it appended 2 to x but that held 1, which is not a list"},
		{kv, []history.Op{ackedOp(history.Write, "1", ""), ackedOp(history.Append, `"a"`, "")}, `1: it appended "a" but the key held 1, which is not text`},
		{kv, []history.Op{ackedOp(history.Append, `"a"`, ""), ackedOp(history.Append, `"b"`, ""), ackedOp(history.Read, "", `"b"`)}, `"ab": it returned "b" but the register held "ab"`},
		{kv, []history.Op{ackedOp(history.Write, "1", ""), ackedOp(history.Delete, "", ""), ackedOp(history.Read, "", "1")}, "nothing: it returned 1 but the register held nothing"},
		{ver, []history.Op{at7(ackedOp(history.Write, "1", "")), at7(ackedOp(history.Write, "1", ""))}, "1 at revision 7: it returned revision 7 but the register held 1 at revision 7"},
		{ver, []history.Op{at7(ackedOp(history.Write, "1", "")), ackedOp(history.Write, "1", ""), at7(ackedOp(history.Read, "", "1"))},
			"1 at revision 8 or later: it returned revision 7 but the register held 1 at revision 8 or later"},
		{ver, []history.Op{ackedOp(history.Read, "", "1")}, "nothing at revision 0 or later: it returned 1 but the register held nothing"},
	} {
		require.Equal(t, c.want, c.run(t, c.ops))
	}
}

func TestALargeStateIsPrintedInPart(t *testing.T) {
	var s models.SetState
	for i := range int64(30) {
		s, _ = models.Set{}.Step(s, ackedOp(history.Add, history.Int(i), ""))
	}
	require.Equal(t, "{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, … 10 more}", s.String())
}

func TestADuplicateIDIsExplainedAmongOthers(t *testing.T) {
	var ops []history.Op
	for i, id := range []history.Value{"7", "8", "7"} {
		ops = append(ops, ackedOp(history.Generate, "", id))
		ops[i].ID = i
	}
	require.Contains(t, models.IDs{}.Explain(ops, ops, ops[2])[0], "Name 7 was given twice")
}
