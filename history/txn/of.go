package txn

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/history"
)

// Of returns the transactions of a history, which must have no other operations. Line counts the
// history's events. Transactions of unknown outcome end after all others.
func Of(h history.History) (*History, error) {
	type event struct {
		position int
		begins   bool
		op       *history.Op
	}
	var events []event
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.In.F != history.Txn {
			return nil, fmt.Errorf("the history has the %s, which is not a transaction", op.In)
		}
		events = append(events, event{op.Invoke, true, op})
		if op.Complete != history.Never {
			events = append(events, event{op.Complete, false, op})
		}
	}
	slices.SortFunc(events, func(x, y event) int { return cmp.Compare(x.position, y.position) })
	var b Builder
	for _, e := range events {
		one := Event{Line: e.position + 1, Client: e.op.Process.String(), Begins: e.begins, Ops: slices.Collect(e.op.In.Value.Micros())}
		switch {
		case e.begins:
		case e.op.Outcome == history.Failed:
			one.Outcome = Aborted
		default:
			one.Outcome = Committed
			one.Ops = slices.Collect(e.op.Out.Value.Micros())
		}
		if err := b.Add(&one); err != nil {
			return nil, err
		}
	}
	return b.History()
}

// Did returns what a transaction on registers did.
func (h *History) Did(txn int32) (did []history.Micro) {
	for _, op := range h.OpsOf(txn) {
		m := history.Micro{F: history.Write, Key: h.Keys[op.Key()]}
		if op.Kind() == Read {
			m.F = history.Read
		}
		if op.Version != Nothing {
			m.Value = history.Value(h.Show(h.Versions[op.Version].Value))
		}
		did = append(did, m)
	}
	return did
}

// Recorded returns transactions on registers as consecutive operations, so that they can be drawn.
func (h *History) Recorded() history.History {
	all := history.History{Notes: h.Notes}
	for i, t := range h.Txns {
		done := history.Transaction(h.Did(int32(i))...)
		all.Ops = append(all.Ops, history.Op{
			ID: i, Process: history.Process(t.Session), Client: h.Sessions[t.Session], In: history.Input{F: history.Txn, Value: done},
			Out: history.Output{Value: done}, Invoke: 2 * i, Complete: 2*i + 1,
			Outcome: map[Outcome]history.Outcome{Committed: history.OK, Aborted: history.Failed, Unknown: history.Unknown}[t.Outcome],
		})
	}
	return all
}
