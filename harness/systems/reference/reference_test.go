package reference_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/reference"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/node/kv"
)

var (
	read    = history.Micro{F: history.Read, Key: "x"}
	readL   = history.Micro{F: history.Read, Key: "l"}
	write   = history.Micro{F: history.Write, Key: "x", Value: "7"}
	appendL = history.Micro{F: history.Append, Key: "l", Value: "3"}
	pay     = history.Movement{From: "1", To: "2", Amount: 5}
)

type opCase struct {
	says string
	in   history.Input
	want history.Output
	// fails is set if the operation must fail definitely.
	fails bool
}

func input(f history.Func, value history.Value) history.Input {
	return history.Input{F: f, Key: "x", Value: value}
}

// Each object's operations run in order against one store.
var scripts = map[history.Object][]opCase{
	history.OnRegister: {
		{"a key that was never written", input(history.Read, ""), history.Output{}, false},
		{"a swap that expects nothing", input(history.CAS, "1"), history.Output{Swapped: true}, false},
		{"a read", input(history.Read, ""), history.Output{Value: "1"}, false},
		{"a refused swap", history.Input{F: history.CAS, Key: "x", Expect: "7", Value: "8"}, history.Output{Value: "1"},
			false},
		{"a refused swap that expects nothing", input(history.CAS, "8"), history.Output{Value: "1"}, false},
		{"a swap", history.Input{F: history.CAS, Key: "x", Expect: "1", Value: `"two é"`},
			history.Output{Swapped: true}, false},
		{"a read of a text", input(history.Read, ""), history.Output{Value: `"two é"`}, false},
		{"a write", input(history.Write, "3"), history.Output{}, false},
		{"a read again", input(history.Read, ""), history.Output{Value: "3"}, false},
		{"a watch of the latest two", input(history.Watch, "1"), history.Output{Value: `[[4,"two é"],[5,3]]`}, false},
		{"a watch of nothing new", input(history.Watch, "5"), history.Output{Value: "[]"}, false},
		{"a delete", input(history.Delete, ""), history.Output{}, false},
		{"a lasting watch", input(history.Follow, "[0,4]"), history.Output{Value: `[[5,"x",3],[6,"x",null]]`}, false},
		{"a read of nothing", input(history.Read, ""), history.Output{}, false},
		{"a refused swap that finds nothing",
			history.Input{F: history.CAS, Key: "x", Expect: "3", Value: "4"}, history.Output{}, false},
		{"another write", input(history.Write, "5"), history.Output{}, false},
		{"a write of nothing", input(history.Write, ""), history.Output{}, false},
		{"a read of nothing again", input(history.Read, ""), history.Output{}, false},
	},
	history.OnList: {
		{"a read of no list", input(history.Read, ""), history.Output{}, false},
		{"an append to nothing", input(history.Append, "1"), history.Output{}, false},
		{"an append of a text", input(history.Append, `"a,b"`), history.Output{}, false},
		{"a read of a list", input(history.Read, ""), history.Output{Value: `[1,"a,b"]`}, false},
	},
	history.OnSet: {
		{"an addition", input(history.Add, "4"), history.Output{}, false},
		{"another", input(history.Add, "5"), history.Output{}, false},
		{"a read of the elements", input(history.Read, ""), history.Output{Value: `[4,5]`}, false},
	},
	history.OnCounter: {
		{"an addition to nothing", input(history.Add, "40"), history.Output{}, false},
		{"an addition", input(history.Add, "-41"), history.Output{}, false},
		{"a read of the sum", input(history.Read, ""), history.Output{Value: "-1"}, false},
	},
	history.OnQueue: {
		{"a dequeue of nothing", input(history.Dequeue, ""), history.Output{}, false},
		{"a drain of nothing", input(history.Drain, ""), history.Output{Value: "[]"}, false},
		{"an enqueue", input(history.Enqueue, "1"), history.Output{}, false},
		{"another", input(history.Enqueue, `"a,b"`), history.Output{}, false},
		{"a third", input(history.Enqueue, "3"), history.Output{}, false},
		{"a dequeue of the first", input(history.Dequeue, ""), history.Output{Value: "1"}, false},
		{"a drain of the others", input(history.Drain, ""), history.Output{Value: `["a,b",3]`}, false},
		{"a dequeue of nothing again", input(history.Dequeue, ""), history.Output{}, false},
		{"an enqueue after the drain", input(history.Enqueue, "4"), history.Output{}, false},
		{"a dequeue of the only one", input(history.Dequeue, ""), history.Output{Value: "4"}, false},
	},
	history.OnLog: {
		{"a poll of nothing", input(history.Poll, "0"), history.Output{Value: "[]"}, false},
		{"a first entry", input(history.Append, "7"), history.Output{Value: "0"}, false},
		{"a second", input(history.Append, "8"), history.Output{Value: "1"}, false},
		{"a poll of all", input(history.Poll, "0"), history.Output{Value: "[7,8]"}, false},
		{"a poll from the middle", input(history.Poll, "1"), history.Output{Value: "[8]"}, false},
		{"a poll beyond the end", input(history.Poll, "9"), history.Output{Value: "[]"}, false},
	},
	history.OnText: {
		{"a read of no text", input(history.Read, ""), history.Output{}, false},
		{"an append to nothing", input(history.Append, `"ab"`), history.Output{}, false},
		{"an append", input(history.Append, `"\"c"`), history.Output{}, false},
		{"a read of the whole", input(history.Read, ""), history.Output{Value: `"ab\"c"`}, false},
		{"a write", input(history.Write, `"d"`), history.Output{}, false},
		{"a read of what was written", input(history.Read, ""), history.Output{Value: `"d"`}, false},
	},
	history.OnLock: {
		{"a release of what is free", input(history.Release, ""), history.Output{}, true},
		{"an acquisition", input(history.Acquire, ""), history.Output{}, false},
		{"an acquisition of what is held", input(history.Acquire, ""), history.Output{}, true},
		{"a release", input(history.Release, ""), history.Output{}, false},
		{"an acquisition again", input(history.Acquire, ""), history.Output{}, false},
	},
	history.OnFencedLock: {
		{"an acquisition", input(history.Acquire, ""), history.Output{Value: "1"}, false},
		{"a release with another token", input(history.Release, "7"), history.Output{}, true},
		{"a release with its token", input(history.Release, "1"), history.Output{}, false},
		{"a release with a token that is over", input(history.Release, "1"), history.Output{}, true},
		{"an acquisition with a greater token", input(history.Acquire, ""), history.Output{Value: "5"}, false},
		{"a release by whoever asks", input(history.Release, ""), history.Output{}, false},
	},
	history.OnLease: {
		{"an acquisition", input(history.Acquire, ""), history.Output{Value: "1"}, false},
		{"an acquisition of what is held", input(history.Acquire, ""), history.Output{}, true},
		{"a release with its token", input(history.Release, "1"), history.Output{}, false},
	},
	history.OnIDs: {
		{"a name", input(history.Generate, ""), history.Output{Value: "1"}, false},
		{"another", input(history.Generate, ""), history.Output{Value: "2"}, false},
	},
	history.OnStore: {
		{
			"a transaction", history.Input{
				F: history.Txn, Value: history.Transaction(read, write, read, appendL, readL),
			},
			history.Output{Value: `[["r","x",null],["w","x",7],["r","x",7],["append","l",3],["r","l",[3]]]`}, false,
		},
	},
	history.OnBank: {
		{"a read of no accounts", input(history.Read, ""), history.Output{Value: `{}`}, false},
		{"a transfer", input(history.Transfer, pay.Value()), history.Output{}, false},
		{"a transfer back", input(history.Transfer, history.Movement{From: "2", To: "1", Amount: 2}.Value()),
			history.Output{}, false},
		{"a read of the balances", input(history.Read, ""), history.Output{Value: `{"#map":[[1,-3],[2,3]]}`}, false},
	},
}

// runSteps runs the steps of an operation. A callback can interfere before each step but the first.
func runSteps(
	t *testing.T, store *kv.Store, o history.Object, in history.Input, meanwhile func(step int),
) (history.Output, error) {
	step, err := reference.Begin(o, in)
	require.NoError(t, err)
	for n := 0; ; n++ {
		if n > 0 {
			meanwhile(n)
		}
		var result kv.Result
		switch {
		case step.Query != nil:
			result = store.Read(*step.Query)
		case step.Watch != nil:
			result = store.Changes(*step.Watch)
		default:
			require.NoError(t, step.Command.Validate())
			result, _ = store.Apply(store.Applied()+1, &step.Command)
		}
		require.Equal(t, kv.Done, result.Code)
		next, out, err := step.After(result)
		if next == nil {
			return out, err
		}
		require.True(t, step.IsRead || step.Command.Op == kv.CompareAndSet || step.Command.Op == kv.Transact)
		step = *next
	}
}

func noInterference(int) {}

func TestOperationsOfAHistoryMeanTheSameToTheStore(t *testing.T) {
	for object, script := range scripts {
		store := kv.New(1)
		done := map[history.Func]bool{}
		for _, step := range script {
			out, err := runSteps(t, store, object, step.in, noInterference)
			if step.fails {
				require.ErrorIs(t, err, cluster.ErrNoEffect, "%s: %s", object, step.says)
				continue
			}
			require.NoError(t, err, "%s: %s", object, step.says)
			require.True(t, object != history.OnRegister || out.Revision > 0 || out.Value == "" ||
				step.in.F == history.Watch || step.in.F == history.Follow, step.says)
			out.Revision = 0
			require.Equal(t, step.want, out, "%s: %s", object, step.says)
			done[step.in.F] = true
		}
		for _, f := range reference.Functions(object) {
			require.True(t, done[f] || object == history.OnText &&
				f == history.Delete, "%s of a %s is not tried", f, object)
		}
	}
}

func TestDequeueRetriesOnConflict(t *testing.T) {
	store := kv.New(1)
	do := func(in history.Input, meanwhile func(int)) (history.Output, error) {
		return runSteps(t, store, history.OnQueue, in, meanwhile)
	}
	enqueue := func(int) {
		_, err := do(input(history.Enqueue, "7"), noInterference)
		require.NoError(t, err)
	}
	enqueue(0)
	out, err := do(input(history.Dequeue, ""), func(step int) {
		if step == 1 {
			enqueue(0)
			_, err := do(input(history.Dequeue, ""), noInterference)
			require.NoError(t, err)
		}
	})
	require.NoError(t, err)
	require.Equal(t, history.Output{Value: "7"}, out)
	enqueue(0)
	_, err = do(input(history.Dequeue, ""), enqueue)
	require.ErrorIs(t, err, cluster.ErrNoEffect, "who always comes too late gives up, and has done nothing")
}

func TestTransferRetriesOnConflict(t *testing.T) {
	store := kv.New(1)
	transfer := func(from, to history.Value, meanwhile func(int)) {
		_, err := runSteps(t, store, history.OnBank,
			input(history.Transfer, history.Movement{From: from, To: to, Amount: 1}.Value()), meanwhile)
		require.NoError(t, err)
	}
	transfer("1", "2", func(step int) {
		if step == 1 {
			transfer("2", "3", noInterference)
		}
	})
	out, err := runSteps(t, store, history.OnBank, input(history.Read, ""), noInterference)
	require.NoError(t, err)
	require.Equal(t, history.Value(`{"#map":[[1,-1],[2,0],[3,1]]}`), out.Value)
}

func TestFailedReadStepHasNoEffect(t *testing.T) {
	for _, test := range []struct {
		object   history.Object
		in       history.Input
		noEffect bool
	}{
		{history.OnQueue, input(history.Dequeue, ""), true},
		{history.OnQueue, input(history.Enqueue, "1"), false},
		{history.OnBank, input(history.Transfer, pay.Value()), true},
		{history.OnRegister, input(history.Read, ""), false},
	} {
		step, err := reference.Begin(test.object, test.in)
		require.NoError(t, err)
		failure := step.Failure(errDoubt, false)
		require.ErrorIs(t, failure, errDoubt)
		require.Equal(t, test.noEffect, cluster.OutcomeOf(failure) == history.Failed, "%s of a %s", test.in.F,
			test.object)
		require.Equal(t, history.Failed, cluster.OutcomeOf(step.Failure(errDoubt, true)))
	}
}

var errDoubt = context.DeadlineExceeded

func TestUnsupportedOperationsAreRejected(t *testing.T) {
	for _, in := range []struct {
		object history.Object
		history.Input
	}{
		{history.OnRegister, input(history.Enqueue, "1")}, {history.OnRegister, input("invented", "")}, {"invented",
			input(history.Read, "")},
		{history.OnRegister, history.Input{F: history.CAS, Key: "x", Expect: "1"}},
		{history.OnCounter, input(history.Add, `"a"`)}, {history.OnCounter, input(history.Add, "0.5")},
		{history.OnLog, input(history.Poll, "-1")}, {history.OnText, input(history.Append, "1")},
		{history.OnFencedLock, input(history.Release, `"a"`)}, {history.OnBank, input(history.Transfer, "7")},
	} {
		_, err := reference.Begin(in.object, in.Input)
		require.Error(t, err, "%+v", in)
	}
}

func TestAnEmptyTextIsNotTakenForAnAbsentKey(t *testing.T) {
	empty := kv.Result{Code: kv.Done, Found: true}
	step, err := reference.Begin(history.OnRegister, input(history.Read, ""))
	require.NoError(t, err)
	_, _, err = step.After(empty)
	golden.Says(t, err)
	step, err = reference.Begin(history.OnStore, history.Input{F: history.Txn, Value: history.Transaction(read)})
	require.NoError(t, err)
	_, _, err = step.After(kv.Result{Results: []kv.Result{empty}})
	golden.Says(t, err)
}
