package online

import (
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/promise"
	"senkei/history"
	"senkei/workloads"
)

// newIdleChecker returns a checker whose queue is never drained.
func newIdleChecker(retired bool) *Checker {
	return &Checker{keys: map[string]*activeKey{}, heldMax: heldOpsMax, retired: func(string) bool { return retired }, queue: make(chan snapshot, queueMax)}
}

func TestARetiredKeyIsCheckedUntilItsRoomIsNeeded(t *testing.T) {
	w := newIdleChecker(true)
	w.noteInvocation("k")
	w.noteInvocation("k")
	w.noteCompletion(history.Op{ID: 1, In: history.Input{Key: "k"}})
	require.Empty(t, w.queue)
	w.noteCompletion(history.Op{ID: 0, In: history.Input{Key: "k"}})
	require.Len(t, (<-w.queue).ops, 2)

	complete := func(key string) {
		w.noteInvocation(key)
		w.noteCompletion(history.Op{In: history.Input{Key: key}})
	}
	complete("k") // a read after a recovery
	require.Len(t, w.queue, 1)
	require.Len(t, (<-w.queue).ops, 3)

	for i := range retiredOpsMax {
		complete(strconv.Itoa(i))
	}
	complete("k") // a final read
	require.Equal(t, retiredOpsMax, w.held)
	require.Nil(t, w.keys["k"], "a key that was let go is not taken up in its middle")
}

func TestTheOperationsHeldAndQueuedAreBounded(t *testing.T) {
	w := newIdleChecker(false)
	most := 0
	for i := range 3 * heldOpsMax {
		key := []string{"long", "b", "c", "d"}[i*4/(3*heldOpsMax)]
		w.noteInvocation(key)
		w.noteCompletion(history.Op{In: history.Input{Key: key}})
		most = max(most, w.held)
	}
	require.LessOrEqual(t, most, heldOpsMax+1)
	require.LessOrEqual(t, w.queued.Load(), int64(heldOpsMax))
	require.LessOrEqual(t, len(w.queue), queueMax)
	require.NotEmpty(t, w.queue)
}

func readOf(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Read, Key: key, Value: v}
}

func appendTo(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Append, Key: key, Value: v}
}

func TestTransactionsAreJudgedWhileSomeAreOpen(t *testing.T) {
	for _, skewed := range []bool{false, true} {
		c := Start(t.Context(), promise.Transactions{Property: workloads.TxnAppend().At("").Property}, nil)
		rec, err := history.Create(filepath.Join(t.TempDir(), "history.jsonl"))
		require.NoError(t, err)
		r := c.Watch(rec)
		ask := func(p history.Process, ms ...history.Micro) {
			require.NoError(t, r.Invoke(p, "n1", history.Input{F: history.Txn, Value: history.Transaction(ms...)}, 0))
		}
		answer := func(p history.Process, ms ...history.Micro) {
			_, err := r.Complete(p, history.Output{Value: history.Transaction(ms...)}, history.OK, "", time.Second)
			require.NoError(t, err)
		}
		ask(0, appendTo("x", "1")) // stays open throughout, and is read
		for range checkEvery {
			ask(1, readOf("x", ""))
			answer(1, readOf("x", "[1]"))
		}
		if skewed {
			ask(2, readOf("y", ""), appendTo("z", "2"))
			ask(3, readOf("z", ""), appendTo("y", "3"))
			answer(2, readOf("y", "[]"), appendTo("z", "2"))
			answer(3, readOf("z", "[]"), appendTo("y", "3"))
			ask(1, readOf("y", ""), readOf("z", ""))
			answer(1, readOf("y", "[3]"), readOf("z", "[2]"))
			for range 2 * checkEvery {
				ask(1, readOf("x", ""))
				answer(1, readOf("x", "[1]"))
			}
			require.Eventually(t, func() bool { return len(c.Take()) == 1 }, time.Minute, time.Millisecond)
		} else {
			require.Eventually(t, func() bool { return c.queued.Load() == 0 }, time.Minute, time.Millisecond)
			require.Empty(t, c.Take())
		}
		c.Close()
		require.NoError(t, rec.Close())
	}
}
