package models_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/checker/linearizable"
	"senkei/checker/model"
	"senkei/checker/models"
	"senkei/history"
)

// A client is atRest if it has no open operation, and retired if it will never start another.
const (
	atRest  = -1
	retired = -2
)

// busyObject generates requests, and answers them sequentially.
type busyObject func(r *rand.Rand) (ask func() history.Input, answer func(history.Input) history.Output)

// busyHistory returns a history of clients that are never idle. Each operation takes effect while
// it is open. Two in a hundred never complete, and may or may not take effect.
func busyHistory(r *rand.Rand, clients, operations int, ask func() history.Input, object func(history.Input) history.Output) []history.Op {
	ops := make([]history.Op, 0, operations)
	open, done := make([]int, clients), make([]bool, operations)
	left := clients
	for c := range open {
		open[c] = atRest
	}
	for position := 0; left > 0; {
		c := r.IntN(clients)
		at := open[c]
		switch {
		case at == atRest && len(ops) < operations:
			open[c] = len(ops)
			ops = append(ops, history.Op{ID: len(ops), Process: history.Process(len(ops)), In: ask(), Invoke: position, Complete: history.Never})
			position++
		case at == atRest:
			left--
			open[c] = retired
		case at < 0:
		case !done[at] && (r.IntN(100) > 0):
			ops[at].Out, done[at] = object(ops[at].In), true
		default:
			open[c] = atRest
			if !done[at] || r.IntN(100) == 0 {
				ops[at].Out = history.Output{}
				break
			}
			ops[at].Outcome, ops[at].Complete = history.OK, position
			position++
		}
	}
	return ops
}

// staleRead makes a late read return the result of an earlier one.
func staleRead(ops []history.Op) {
	late := lastOf(ops[:len(ops)*3/4], history.Read)
	for i := late.ID - 100; ; i-- {
		if op := ops[i]; op.In == late.In && op.Outcome == history.OK && op.Out != late.Out && op.Out.Value != history.Absent {
			late.Out = op.Out
			return
		}
	}
}

func stalePoll(ops []history.Op) {
	late := lastOf(ops[:len(ops)*3/4], history.Poll)
	late.Out.Value = "[]"
}

// textCell is a key of a store. writes, deletes and cas are percentages of its operations.
func textCell(pieces func(r *rand.Rand, n int) string, writes, deletes, cas int) busyObject {
	return func(r *rand.Rand) (func() history.Input, func(history.Input) history.Output) {
		n := 0
		state := history.Absent
		return func() history.Input {
				n++
				switch k := r.IntN(100); {
				case k < writes:
					return history.Input{F: history.Write, Value: history.Text(pieces(r, n))}
				case k < writes+deletes:
					return history.Input{F: history.Delete}
				case k < writes+deletes+cas:
					return history.Input{F: history.CAS, Expect: state, Value: history.Text(pieces(r, n))}
				case k < 60:
					return history.Input{F: history.Read}
				default:
					return history.Input{F: history.Append, Value: history.Text(pieces(r, n))}
				}
			}, func(in history.Input) history.Output {
				before := state
				state, _ = models.KV{}.Step(state, history.Op{In: in})
				switch in.F {
				case history.Read:
					return history.Output{Value: before}
				case history.CAS:
					if before == in.Expect {
						return history.Output{Swapped: true}
					}
					return history.Output{Value: before}
				}
				return history.Output{}
			}
	}
}

func registerOf(values, cas int) busyObject {
	return func(r *rand.Rand) (func() history.Input, func(history.Input) history.Output) {
		state := history.Absent
		return func() history.Input {
				v := func() history.Value { return history.Int(r.Int64N(int64(values))) }
				switch k := r.IntN(100); {
				case k < cas:
					return history.Input{F: history.CAS, Expect: v(), Value: v()}
				case k < 60:
					return history.Input{F: history.Read}
				default:
					return history.Input{F: history.Write, Value: v()}
				}
			}, func(in history.Input) history.Output {
				before := state
				state, _ = models.KV{}.Step(state, history.Op{In: in})
				switch in.F {
				case history.Read:
					return history.Output{Value: before}
				case history.CAS:
					if before == in.Expect {
						return history.Output{Swapped: true}
					}
					return history.Output{Value: before}
				}
				return history.Output{}
			}
	}
}

func logOf(values int, offsets bool) busyObject {
	return func(r *rand.Rand) (func() history.Input, func(history.Input) history.Output) {
		var state []history.Value
		n := 0
		return func() history.Input {
				n++
				if r.IntN(100) < 60 {
					return history.Input{F: history.Poll, Value: history.Int(int64(r.IntN(len(state) + 1)))}
				}
				if values == 0 {
					return history.Input{F: history.Append, Value: history.Int(int64(n))}
				}
				return history.Input{F: history.Append, Value: history.Int(r.Int64N(int64(values)))}
			}, func(in history.Input) history.Output {
				if in.F == history.Poll {
					from := 0
					fmt.Sscan(string(in.Value), &from)
					return history.Output{Value: history.List(state[from:min(len(state), from+1+r.IntN(8))]...)}
				}
				state = append(state, in.Value)
				if offsets && r.IntN(2) == 0 {
					return history.Output{Value: history.Int(int64(len(state) - 1))}
				}
				return history.Output{}
			}
	}
}

// collectionOf is a queue or a stack that begins empty. puts is the percentage of operations that
// add an element, and elements is the number of different elements.
func collectionOf(empty object, put, take history.Func, elements, puts int) busyObject {
	return func(r *rand.Rand) (func() history.Input, func(history.Input) history.Output) {
		now := empty
		return func() history.Input {
				if r.IntN(100) < puts {
					return history.Input{F: put, Value: history.Int(r.Int64N(int64(elements)))}
				}
				return history.Input{F: take}
			}, func(in history.Input) history.Output {
				all := now.after(in)
				o := all[r.IntN(len(all))]
				now = o.next
				return o.out
			}
	}
}

func numberedText(_ *rand.Rand, n int) string { return fmt.Sprintf("%d;", n) }
func fewNumbers(r *rand.Rand, _ int) string   { return fmt.Sprintf("%d;", r.IntN(120)) }
func prefixes(r *rand.Rand, _ int) string     { return "abcabdabcaabbcc"[:1+r.IntN(15)] }
func ab(r *rand.Rand, _ int) string           { return []string{"a", "b", "ab", "ba"}[r.IntN(4)] }

// easyKind is an object whose results reveal enough of its past to make long histories easy to
// check.
type easyKind struct {
	name   string
	model  checker.Keyed
	replay func(ops []history.Op, order []int) string
	object busyObject
	spoil  func(ops []history.Op)
	story  string // the expected explanation; empty if it can vary
}

func easy[S comparable](name string, m model.Model[S], object busyObject, spoil func(ops []history.Op), story string) easyKind {
	replay := func(ops []history.Op, order []int) string { return checkertest.Replay(m, nil, ops, order) }
	return easyKind{name, linearizable.Of(m), replay, object, spoil, story}
}

// lacking matches the explanation of a read that misses earlier data.
const lacking = ` without .*, which process .* had appended| after process .* had (returned|found) .*, and nothing in between can have made`

var easyKinds = []easyKind{
	easy("appends that end alike", models.KV{}, textCell(numberedText, 0, 0, 0), staleRead, lacking),
	easy("texts that end alike", models.KV{}, textCell(numberedText, 5, 0, 0), staleRead, lacking),
	easy("many writes", models.KV{}, textCell(numberedText, 20, 0, 0), staleRead, lacking),
	easy("texts that repeat", models.KV{}, textCell(fewNumbers, 5, 0, 0), staleRead, lacking),
	easy("appends that repeat", models.KV{}, textCell(fewNumbers, 0, 0, 0), staleRead, lacking),
	easy("texts that begin alike", models.KV{}, textCell(prefixes, 5, 0, 0), staleRead, ""),
	easy("texts of two letters", models.KV{}, textCell(ab, 5, 0, 0), staleRead, ""),
	easy("appends of two letters", models.KV{}, textCell(ab, 0, 0, 0), staleRead, lacking),
	easy("texts that are deleted and swapped", models.KV{}, textCell(fewNumbers, 5, 3, 5), staleRead, ""),
	easy("register of few values", models.Register{}, registerOf(50, 10), staleRead, ""),
	easy("log without offsets", models.Log{}, logOf(0, false), stalePoll, `returned nothing, but`),
	easy("log that tells some offsets", models.Log{}, logOf(0, true), stalePoll, `returned nothing, but`),
	easy("log of entries that repeat", models.Log{}, logOf(300, false), stalePoll, ""),
	easy("FIFO queue of 5 elements", models.FIFOQueue{}, collectionOf(fifo{}, history.Enqueue, history.Dequeue, 5, 50), nil, ""),
	easy("FIFO queue of 50 elements, often empty", models.FIFOQueue{}, collectionOf(fifo{}, history.Enqueue, history.Dequeue, 50, 45), nil, ""),
	easy("unordered queue of 50 elements", models.UnorderedQueue{}, collectionOf(bag{}, history.Enqueue, history.Dequeue, 50, 50), nil, ""),
}

func TestLongHistoriesOfBusyClientsAreValid(t *testing.T) {
	for _, k := range easyKinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			ask, answer := k.object(rand.New(rand.NewPCG(1, 3)))
			ops := busyHistory(rand.New(rand.NewPCG(1, 4)), 15, 2000, ask, answer)
			v := k.model.CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{Orders: true})
			require.Equal(t, checker.Valid, v.Status, v.Reason)
			require.Empty(t, k.replay(ops, checkertest.Order(v)))
		})
	}
}

func TestStaleResultInLongHistoryIsExplained(t *testing.T) {
	for _, k := range easyKinds {
		if k.story == "" {
			continue
		}
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			ask, answer := k.object(rand.New(rand.NewPCG(1, 3)))
			ops := busyHistory(rand.New(rand.NewPCG(1, 4)), 15, 2000, ask, answer)
			k.spoil(ops)
			v := k.model.CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{})
			require.Equal(t, checker.Invalid, v.Status, v.Reason)
			require.Regexp(t, k.story, v.Reason)
		})
	}
}

func TestShortHistoriesOfBusyClientsAreValid(t *testing.T) {
	for _, k := range easyKinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(100) {
				r := rand.New(rand.NewPCG(seed, 3))
				ask, answer := k.object(r)
				ops := busyHistory(r, 2+r.IntN(9), 10+r.IntN(50), ask, answer)
				v := k.model.CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{Orders: true})
				require.Equal(t, checker.Valid, v.Status, "seed %d: %s %s", seed, v.Reason, dump(ops))
				require.Empty(t, k.replay(ops, checkertest.Order(v)), "seed %d: %s", seed, dump(ops))
			}
		})
	}
}

// The first append was overwritten before any read saw it, so the second alone explains the reads.
func TestOverwrittenAppendMayBeUnobserved(t *testing.T) {
	ops := checkertest.Draw(`
append "b"   |----------------|
write "a"       |--|
append "b"            |------------|
read = "ab"              |-|
read = "ab"                          |-|`)
	v := linearizable.Of(models.KV{}).CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{Algorithm: checker.DepthFirst})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}
