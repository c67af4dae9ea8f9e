package search

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/enginetest"
	"senkei/checker/linearizable/internal/projection"
	"senkei/history"
)

// walkerSnapshot is a copy of a walker's position and open operations.
type walkerSnapshot struct {
	at              int
	occupant, begun []int32
	watching, blind []uint64
}

func (w *walker) snapshot() walkerSnapshot {
	return walkerSnapshot{w.at, slices.Clone(w.occupant), slices.Clone(w.begun), slices.Clone(w.observing), slices.Clone(w.blind)}
}

func TestWalkerBackUndoesPass(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 4))
	for range checkertest.Cases(100) {
		w := newWalker(engine.ObjectOf(projection.Model{}), timelineOf(enginetest.SomeOps(r, 1+r.IntN(150), 1+r.IntN(80), 4)))
		stood := []walkerSnapshot{w.snapshot()}
		for range 500 {
			if w.at < len(w.Events) && (w.at == 0 || r.IntN(5) < 3) {
				w.pass()
			} else {
				w.stepBack()
			}
			if w.at == len(stood) {
				stood = append(stood, w.snapshot())
			}
			require.Equal(t, stood[w.at], w.snapshot())
		}
		to := r.IntN(w.at + 1)
		w.rewind(to)
		require.Equal(t, stood[to], w.snapshot())
	}
}

func TestWalkerTracksOpenAndCrashedOps(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 4))
	for range checkertest.Cases(100) {
		w := newWalker(engine.ObjectOf(projection.Model{}), timelineOf(enginetest.SomeOps(r, 1+r.IntN(100), 1+r.IntN(80), 4)))
		open, begun := map[int32]bool{}, make([]int32, len(w.crashed))
		for w.at < len(w.Events) {
			e := w.Events[w.at]
			w.pass()
			switch {
			case w.slot[e.Op] == none:
				begun[w.crashedOf[w.class[e.Op]]]++
			case e.Ends:
				delete(open, e.Op)
			default:
				open[e.Op] = true
			}
			require.Equal(t, begun, w.begun)
			for slot, op := range w.occupant {
				require.Equal(t, op != none && w.effects[op] == observes, has(w.observing, int32(slot)))
				require.Equal(t, op != none && w.effects[op] == overwrites, has(w.blind, int32(slot)))
				require.True(t, op == none || open[op])
			}
			require.Len(t, open, len(slices.DeleteFunc(slices.Clone(w.occupant), func(op int32) bool { return op == none })))
		}
	}
}

func TestStepCacheMatchesModel(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	w := newWalker(engine.ObjectOf(projection.Model{}), timelineOf(enginetest.SomeOps(r, 200, 5, 4)))
	states := []bool{false, true} // by number
	w.states.(*engine.Numbered[bool]).Of(true)
	for range 5000 {
		state, op := r.Int32N(2), r.Int32N(200)
		next, ok := w.step(state, op)
		want, wantOK := projection.Model{}.Step(states[state], w.Ops[op])
		require.Equal(t, wantOK, ok)
		if ok {
			require.Equal(t, want, states[next])
		}
	}
	require.LessOrEqual(t, w.steps, 5000)
}

// walkerAfterInvocations returns a walker that has passed all invocations of ops, and the
// configuration there. State 1 is true.
func walkerAfterInvocations(ops []history.Op) (*walker, configuration) {
	w := newWalker(engine.ObjectOf(projection.Model{}), timelineOf(ops))
	w.states.(*engine.Numbered[bool]).Of(true)
	c := w.initialConfig()
	for w.at < len(w.Events) && !w.Events[w.at].Ends {
		w.pass()
		w.begin(c, w.Events[w.at-1].Op)
	}
	return w, c
}

func TestOverwriteMakesOpenOverwritesOptional(t *testing.T) {
	open := func(at, until int, f history.Func, expect, value history.Value) history.Op {
		return history.Op{ID: at, In: history.Input{F: f, Expect: expect, Value: value}, Outcome: history.OK, Invoke: at, Complete: until}
	}
	w, c := walkerAfterInvocations([]history.Op{
		open(0, 10, projection.Stores, "", projection.It), open(1, 11, projection.Stores, "", projection.Other), open(2, 12, projection.Swaps, projection.It, projection.It), open(3, 13, projection.Finds, projection.It, ""),
	})
	require.True(t, has(w.must(c), w.slot[3]), "it cannot be found yet")
	require.False(t, has(w.may(c), w.slot[3]), "what observes takes effect by itself")
	w.apply(c, option{op: 0, next: 1})
	for op, want := range []struct{ must, may bool }{{false, false}, {false, true}, {true, true}, {false, false}} {
		require.Equal(t, want.must, has(w.must(c), w.slot[op]), "operation %d", op)
		require.Equal(t, want.may, has(w.may(c), w.slot[op]), "operation %d", op)
	}
}

func TestCandidatesOfferOneOpPerClass(t *testing.T) {
	swap := func(at, until int) history.Op {
		return history.Op{ID: at, In: history.Input{F: projection.Swaps, Expect: projection.Other, Value: projection.It}, Outcome: history.OK, Invoke: at, Complete: until}
	}
	ops := []history.Op{swap(0, 12), swap(1, 10), swap(2, 11), swap(3, history.Never), swap(4, history.Never)}
	ops[3].Outcome, ops[4].Outcome = history.Unknown, history.Unknown
	w, c := walkerAfterInvocations(ops)
	tried := slices.Clone(w.candidates(c, 1))
	require.Equal(t, []option{{op: 1, next: 1}, {op: ^int32(0), next: 1}}, tried)
	w.apply(c, tried[1])
	c.setState(0)
	w.apply(c, w.candidates(c, 1)[1])
	c.setState(0)
	require.Len(t, w.candidates(c, 1), 1, "both crashed ones are used up")
}
