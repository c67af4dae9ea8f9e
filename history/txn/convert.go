package txn

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/history"
)

// Of converts h to this package's compact History type. All operations of h must be transactions.
//
// Of works best if h.Origins is filled in. Without it, Txn.Line holds event numbers instead of line numbers. We
// also cannot tell when a transaction of unknown outcome ended, so such transactions go at the end of
// History.Txns.
//
// Transactions that differ in Input.Key, as with jepsen.independent, are taken to run on separate stores. To keep
// the stores apart, the key x of store 7 is renamed to [7,"x"], and a client gets one session per store.
func Of(h history.History) (*History, error) {
	independent := false
	for i := range h.Ops {
		if h.Ops[i].In.F != history.Txn {
			return nil, fmt.Errorf("the history has the %s, which is not a transaction", h.Ops[i].In)
		}
		independent = independent || h.Ops[i].In.Key != h.Ops[0].In.Key
	}
	var b Builder
	var micros []history.Micro
	for _, at := range boundaries(&h) {
		op := &h.Ops[at.op]
		e := Event{Line: lineOf(&h, at), Lane: op.Process.String(), Begins: at.begins}
		if !h.Anonymous {
			e.Client = cmp.Or(op.Client, op.Process.String())
		}
		e.Ops = slices.AppendSeq(micros[:0], op.In.Value.Micros())
		if !at.begins {
			e.Outcome = outcomes[op.Outcome]
			if op.Outcome == history.OK {
				e.Ops = slices.AppendSeq(micros[:0], op.Out.Value.Micros())
			}
		}
		micros = e.Ops
		if independent {
			e.Lane += " " + op.In.Key
			for i := range e.Ops {
				e.Ops[i].Key = history.KeyOf(history.List(history.KeyValue(op.In.Key), history.KeyValue(e.Ops[i].Key)))
			}
		}
		if err := b.Add(&e); err != nil {
			return nil, err
		}
	}
	return b.History()
}

var outcomes = [...]Outcome{history.Unknown: Unknown, history.OK: Committed, history.Failed: Aborted}

// OpIDs maps the transactions of a converted history back to the operations of h. If t is the result of
// Of(h), then t.Txns[i] corresponds to h.Ops[OpIDs(h)[i]].
func OpIDs(h history.History) []int {
	ids := make([]int, 0, len(h.Ops))
	for _, at := range boundaries(&h) {
		if !at.begins {
			ids = append(ids, at.op)
		}
	}
	return ids
}

// boundary is the beginning or the end of an operation.
type boundary struct {
	position int // index of the event; history.Never if the operation has no completion
	op       int
	begins   bool
}

// boundaries returns the beginnings and ends of h's operations, in order of position. The [Of] function adds
// them to its Builder in this order.
func boundaries(h *history.History) []boundary {
	all := make([]boundary, 0, 2*len(h.Ops))
	for i := range h.Ops {
		end := h.EndOf(i)
		if h.Untimed {
			end = i
		} else {
			all = append(all, boundary{h.Ops[i].Invoke, i, true})
		}
		all = append(all, boundary{end, i, false})
	}
	slices.SortFunc(all, func(x, y boundary) int {
		return cmp.Or(cmp.Compare(x.position, y.position), cmp.Compare(h.Ops[x.op].Invoke, h.Ops[y.op].Invoke))
	})
	return all
}

func lineOf(h *history.History, at boundary) int {
	hasOrigins := len(h.Origins) == len(h.Ops)
	switch {
	case hasOrigins && at.begins:
		return h.Origins[at.op].InvokeLine
	case hasOrigins:
		return h.Origins[at.op].EndLine
	case at.position == history.Never:
		return h.Ops[at.op].Invoke + 1
	}
	return at.position + 1
}

// Did returns the reads and writes that transaction h.Txns[txn] performed, with their keys and values as
// text. The keys of h must be registers, not lists.
func (h *History) Did(txn int32) (ops []history.Micro) {
	for _, op := range h.OpsOf(txn) {
		m := history.Micro{F: history.Write, Key: h.Keys[op.Key()]}
		if op.Kind() == Read {
			m.F = history.Read
		}
		if op.Version != Nothing {
			m.Value = history.Value(h.Show(h.Versions[op.Version].Value))
		}
		ops = append(ops, m)
	}
	return ops
}

// Recorded converts h back to a history.History, for example so that it can be drawn. h must be a history of
// registers. Each transaction becomes one operation, and the operations follow each other without
// overlapping.
func (h *History) Recorded() history.History {
	all := history.History{Notes: h.Notes, Ignored: h.Ignored, Untimed: !h.Timed}
	for i, t := range h.Txns {
		all.Origins = append(all.Origins, history.Origin{InvokeLine: int(t.Line), EndLine: int(t.Line), End: 2*i + 1})
		done := history.Transaction(h.Did(int32(i))...)
		all.Ops = append(all.Ops, history.Op{
			ID: i, Process: history.Process(t.Session), Client: h.Sessions[t.Session],
			In:  history.Input{F: history.Txn, Value: done},
			Out: history.Output{Value: done}, Invoke: 2 * i, Complete: 2*i + 1,
			Outcome: map[Outcome]history.Outcome{Committed: history.OK, Aborted: history.Failed,
				Unknown: history.Unknown}[t.Outcome],
		})
	}
	return all
}
