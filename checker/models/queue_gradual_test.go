package models_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/checkertest"
	"senkei/checker/linearizable"
	"senkei/checker/model"
	"senkei/checker/models"
	"senkei/checker/verify"
	"senkei/history"
)

// drained pairs a queue whose drains are gradual with its object.
type drained struct {
	name    string
	judge   checker.Keyed
	decider anyDecider
	verify  func(history.History, certificate.Certificate) error
	empty   object
}

func gradual[S comparable](name string, m interface {
	model.Decider[S]
}, empty object) drained {
	return drained{name, linearizable.Of[S](m), m, func(h history.History, c certificate.Certificate) error { return verify.Certificate[S](m, h, c) }, empty}
}

var drainedQueues = []drained{
	gradual("FIFO queue", models.FIFOQueue{Shared: models.Shared{Drains: true}}, fifo{}),
	gradual("unordered queue", models.UnorderedQueue{Shared: models.Shared{Drains: true}}, bag{}),
	gradual("priority queue", models.PriorityQueue{}, priorityQueueObject{}),
}

// draw returns a history of concurrent clients, in which a drain removes its elements one at a
// time, at any moments while it runs. If lie is set, one result is then changed.
func (d drained) draw(r *rand.Rand, most int, fresh, lie bool) []history.Op {
	var ops []history.Op
	var open []int
	taken, done, now := map[int][]history.Value{}, map[int]bool{}, d.empty
	values := r.Perm(most)
	advance := func(i int) { // runs one step of an unfinished operation
		in := ops[i].In
		if in.F == history.Drain {
			in.F = history.Dequeue
		}
		all := now.after(in)
		o := all[r.IntN(len(all))]
		now = o.next
		switch {
		case ops[i].In.F != history.Drain:
			ops[i].Out, done[i] = o.out, true
		case o.out.Value == history.Absent:
			ops[i].Out.Value, done[i] = history.List(taken[i]...), true
		default:
			taken[i] = append(taken[i], o.out.Value)
		}
	}
	for position := 0; len(ops) < most || len(open) > 0; {
		if len(ops) < most && len(open) < 4 && (len(open) == 0 || r.IntN(3) == 0) {
			in := history.Input{F: pick(r, history.Enqueue, history.Enqueue, history.Enqueue, history.Dequeue, history.Drain, history.Drain)}
			if in.F == history.Enqueue {
				in.Value = history.Int(int64(r.IntN(3)))
				if fresh {
					in.Value = history.Int(int64(values[len(ops)]))
				}
			}
			open = append(open, len(ops))
			ops = append(ops, history.Op{ID: len(ops), Process: history.Process(len(ops)), In: in, Invoke: position, Complete: history.Never})
			position++
			continue
		}
		at := r.IntN(len(open))
		i := open[at]
		crashed := r.IntN(15) == 0
		if !done[i] && !crashed {
			advance(i)
			continue
		}
		open = slices.Delete(open, at, at+1)
		if !crashed {
			ops[i].Outcome, ops[i].Complete = history.OK, position
			position++
		}
	}
	for i := range ops {
		if ops[i].Outcome != history.OK {
			ops[i].Out = history.Output{}
		}
	}
	if lie {
		d.spoil(r, ops)
	}
	return ops
}

// spoil exchanges two elements that were returned, or leaves one out.
func (drained) spoil(r *rand.Rand, ops []history.Op) {
	type place struct{ op, at int }
	var places []place
	lists := make([][]history.Value, len(ops))
	for i, op := range ops {
		if op.In.F == history.Drain && op.Outcome == history.OK {
			lists[i] = slices.Collect(op.Out.Value.Elements())
			for at := range lists[i] {
				places = append(places, place{i, at})
			}
		}
	}
	if len(places) == 0 {
		return
	}
	a, b := pick(r, places...), pick(r, places...)
	if a == b {
		lists[a.op] = slices.Delete(lists[a.op], a.at, a.at+1)
	} else {
		lists[a.op][a.at], lists[b.op][b.at] = lists[b.op][b.at], lists[a.op][a.at]
	}
	for _, i := range []int{a.op, b.op} {
		ops[i].Out.Value = history.List(lists[i]...)
	}
}

// possible tries every order of the steps. A drain of unknown outcome may take a step at any time.
func (d drained) possible(ops []history.Op, now object) bool {
	if !slices.ContainsFunc(ops, func(op history.Op) bool { return op.Outcome == history.OK }) {
		return true
	}
	for i, op := range ops {
		if slices.ContainsFunc(ops, func(other history.Op) bool { return other.Outcome == history.OK && other.Complete < op.Invoke }) {
			continue
		}
		in, told, rest := op.In, op.Out.Value, slices.Delete(slices.Clone(ops), i, i+1)
		if op.In.F == history.Drain {
			in.F = history.Dequeue
			left := slices.Collect(told.Elements())
			told = history.Absent
			if len(left) > 0 {
				told, rest = left[0], slices.Clone(ops)
				rest[i].Out.Value = history.List(left[1:]...)
			}
		}
		for _, o := range now.after(in) {
			if op.Outcome != history.OK && op.In.F == history.Drain {
				rest = slices.Clone(ops)
				if o.out.Value == history.Absent {
					continue
				}
			}
			if (op.Outcome != history.OK || o.out.Value == told) && d.possible(rest, o.next) {
				return true
			}
		}
	}
	return false
}

func TestGradualDrainsAgreeWithBruteForce(t *testing.T) {
	for _, d := range drainedQueues {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			invalid, decided := 0, 0
			for seed := range uint64(*histories / 4) {
				r := rand.New(rand.NewPCG(seed, 8))
				lie := seed%2 == 1
				ops := d.draw(r, 2+r.IntN(6), seed%4 < 2, lie)
				want := checker.Invalid
				if d.possible(ops, d.empty) {
					want = checker.Valid
				} else {
					require.True(t, lie, "seed %d: the object made this: %s", seed, dump(ops))
					invalid++
				}
				h := history.History{Ops: ops}
				v := d.judge.CheckKey(t.Context(), "", h, checker.Limits{Orders: true})
				require.Equal(t, want, v.Status, "seed %d: %s%s", seed, v.Reason, dump(ops))
				for _, a := range []checker.Algorithm{checker.DepthFirst, checker.Frontier, checker.Porcupine} {
					got := d.judge.CheckKey(t.Context(), "", h, checker.Limits{Algorithm: a})
					require.Equal(t, want, got.Status, "seed %d: algorithm %d: %s%s", seed, a, got.Reason, dump(ops))
				}
				if _, applies := d.decider.Decide(model.Gradual(ops)); applies {
					decided++
				}
				require.NoError(t, d.verify(h, linearizable.Certify(d.judge, h, checker.MergeKeys("", v))), "seed %d: %v %s", seed, checkertest.Order(v), dump(ops))
			}
			t.Logf("of %d histories %d were invalid, %d decided", *histories/4, invalid, decided)
			require.GreaterOrEqual(t, invalid, *histories/150, "too few violations to compare")
			require.Greater(t, decided, *histories/8, "too few were decided")
		})
	}
}

// Version 2 certificates treated every drain as atomic, as models without Shared do.
func TestAtomicDrainOrderStillVerifies(t *testing.T) {
	for i, m := range []checker.Keyed{linearizable.Of(models.FIFOQueue{}), linearizable.Of(models.UnorderedQueue{})} {
		d, shared := drainedQueues[i], 0
		for seed := range uint64(*histories / 4) {
			r := rand.New(rand.NewPCG(seed, 9))
			h := history.History{Ops: d.draw(r, 2+r.IntN(8), seed%2 == 0, false)}
			v := m.CheckKey(t.Context(), "", h, checker.Limits{Orders: true})
			if v.Status != checker.Valid {
				continue
			}
			if model.SharesDrains(h.Ops) {
				shared++
			}
			c := linearizable.Certify(m, h, checker.MergeKeys("", v))
			c.AtOnce = true
			require.NoError(t, d.verify(h, c), "seed %d: %v %s", seed, checkertest.Order(v), dump(h.Ops))
		}
		require.Greater(t, shared, *histories/20, "too few drains met something")
	}
}

func TestGradualDrainSharesElements(t *testing.T) {
	at := func(id int, op history.Op, invoke, complete int) history.Op {
		op.ID, op.Process, op.Invoke, op.Complete = id, history.Process(id), invoke, complete
		return op
	}
	drain := func(found history.Value) history.Op { return ackedOp(history.Drain, "", found) }
	queue := func(drains ...history.Op) []history.Op {
		var ops []history.Op
		for i := range 3 {
			ops = append(ops, at(i, ackedOp(history.Enqueue, history.Int(int64(i+1)), ""), 2*i, 2*i+1))
		}
		return append(ops, drains...)
	}
	crashed := at(5, history.Op{In: history.Input{F: history.Drain}}, 8, history.Never)
	shared := models.Shared{Drains: true}
	inOrder, anyOrder := linearizable.Of(models.FIFOQueue{Shared: shared}), linearizable.Of(models.UnorderedQueue{Shared: shared})
	smallest := linearizable.Of(models.PriorityQueue{})
	for _, c := range []struct {
		name  string
		ops   []history.Op
		valid string // the models that accept it
	}{
		{"shared", queue(at(3, drain("[1,3]"), 6, 9), at(4, drain("[2]"), 7, 10)), "fifo-queue unordered-queue priority-queue"},
		{"one after the other", queue(at(3, drain("[1,3]"), 6, 7), at(4, drain("[2]"), 8, 9)), ""},
		{"in another order", queue(at(3, drain("[3,1]"), 6, 9), at(4, drain("[2]"), 7, 10)), "unordered-queue"},
		{"one is lost", queue(at(3, drain("[3]"), 6, 9), at(4, drain("[2]"), 7, 10)), ""},
		{"one came twice", queue(at(3, drain("[1,3]"), 6, 9), at(4, drain("[1,2]"), 7, 10)), ""},
		{"a drain that crashed had begun before", queue(at(3, history.Op{In: history.Input{F: history.Drain}}, 6, history.Never), at(4, drain("[2,3]"), 8, 9)), "fifo-queue unordered-queue priority-queue"},
		{"a drain that crashed took one in the middle", queue(at(3, history.Op{In: history.Input{F: history.Drain}}, 6, history.Never), at(4, drain("[1,3]"), 8, 9)), "fifo-queue unordered-queue priority-queue"},
		{"a drain that crashed began later", queue(at(3, drain("[2,3]"), 6, 7), at(4, history.Op{In: history.Input{F: history.Drain}}, 8, history.Never)), ""},
		{"a dequeue took one in the middle", queue(at(3, drain("[1,3]"), 6, 9), at(4, ackedOp(history.Dequeue, "", "2"), 7, 8)), "fifo-queue unordered-queue priority-queue"},
		{"a dequeue had taken one before", queue(at(3, ackedOp(history.Dequeue, "", "2"), 6, 7), at(4, drain("[1,3]"), 8, 9)), "unordered-queue"},
		{"some are lost to a drain that crashed", queue(at(3, drain("[2]"), 6, 9), at(4, drain("[]"), 7, 10), crashed), "fifo-queue unordered-queue priority-queue"},
	} {
		for _, p := range []checker.Keyed{inOrder, anyOrder, smallest} {
			want := checker.Invalid
			if strings.Contains(c.valid, p.Model()) {
				want = checker.Valid
			}
			require.Equal(t, want, p.CheckKey(t.Context(), "", history.History{Ops: c.ops}, checker.Limits{}).Status, "%s: %s", c.name, p.Name())
		}
	}
}
