package runcheck

import (
	"iter"
	"slices"
	"strconv"
	"time"

	"senkei/checker/observed"
	"senkei/harness/cluster"
	"senkei/history"
)

// This file finds, for each data type, the operations that show information crossing a partition.

// crossing returns a write, and an operation whose result depends on it although the partition lay between them. It
// returns nil for both if it finds none. ops holds the operations on one key.
func (p partition) crossing(o history.Object, ops []history.Op) (write, read *history.Op) {
	switch o {
	case history.OnCounter, history.OnBank:
		return p.crossingAmount(ops)
	case history.OnLock, history.OnFencedLock, history.OnLease:
		return p.crossingLock(ops)
	case history.OnIDs:
		return nil, nil // nodes can issue unique IDs without ever talking
	default:
		return p.crossingValue(ops)
	}
}

// succeededDuring reports whether op succeeded, on a single node, while the partition was in force.
func (p partition) succeededDuring(op *history.Op) bool {
	return op.Outcome == history.OK && p.At <= op.End && op.End <= p.At+p.For && !p.repeated[op.Start]
}

// hides reports whether the partition keeps node n from learning of the write.
func (p partition) hides(write *history.Op, n history.NodeID) bool {
	return write.Start > p.At && !p.repeated[write.Start] && !p.reaches[cluster.Link{From: write.Node, To: n}]
}

// crossingValue finds a result that holds a value, or an element, which was written on the other side.
func (p partition) crossingValue(ops []history.Op) (write, read *history.Op) {
	writers := map[history.Value][]*history.Op{}
	for i := range ops {
		for _, v := range observed.Written(&ops[i]) {
			writers[v] = append(writers[v], &ops[i])
		}
	}
	for i := range ops {
		read := &ops[i]
		if !p.succeededDuring(read) {
			continue
		}
		for _, v := range observed.Found(read) {
			// Skip values that were written more than once. We cannot tell which write the read saw, and one of
			// them may be older than the partition.
			if w := writers[v]; len(w) == 1 && p.hides(w[0], read.Node) {
				return w[0], read
			}
		}
	}
	return nil, nil
}

// replicationTime is how long an update that was acknowledged before a partition may take to reach every node.
const replicationTime = time.Second

// crossingAmount finds a read of a counter or a bank with an amount that only updates on the other side explain.
func (p partition) crossingAmount(ops []history.Op) (write, read *history.Op) {
	for i := range ops {
		read := &ops[i]
		if read.In.F != history.Read || !p.succeededDuring(read) {
			continue
		}
		for account, amount := range amountsOf(read.Out.Value) {
			if write := p.explainAmount(ops, read, account, amount); write != nil {
				return write, read
			}
		}
	}
	return nil, nil
}

// explainAmount compares an amount that was read with the range that the updates on the reader's side allow. If it
// lies outside, explainAmount returns an update on the other side that moves it in that direction.
func (p partition) explainAmount(ops []history.Op, read *history.Op, account, amount history.Value) *history.Op {
	found, err := strconv.ParseInt(string(amount), 10, 64)
	if err != nil {
		return nil
	}
	var low, high int64
	var lowers, raises *history.Op
	for i := range ops {
		op := &ops[i]
		if op.In.F == history.Read || op.Outcome == history.Failed || op.Invoke > read.Complete {
			continue
		}
		delta := changeOf(op.In, account)
		switch hidden := p.hides(op, read.Node); {
		case hidden && delta < 0:
			lowers = op
		case hidden && delta > 0:
			raises = op
		case op.Outcome == history.OK && op.End+replicationTime < p.At:
			low, high = low+delta, high+delta
		default:
			low, high = low+min(delta, 0), high+max(delta, 0)
		}
	}
	switch {
	case found < low:
		return lowers
	case found > high:
		return raises
	default:
		return nil
	}
}

// amountsOf yields the balances that a read of a bank returned. A counter is a bank with one nameless account.
func amountsOf(found history.Value) iter.Seq2[history.Value, history.Value] {
	if found.IsMap() {
		return found.Entries()
	}
	return func(yield func(history.Value, history.Value) bool) { yield(history.Absent, found) }
}

// changeOf returns the amount that an add or a transfer puts into an account.
func changeOf(in history.Input, account history.Value) int64 {
	if in.F == history.Add {
		delta, _ := strconv.ParseInt(string(in.Value), 10, 64)
		return delta
	}
	switch m, _ := history.ParseTransfer(in.Value); account {
	case m.To:
		return m.Amount
	case m.From:
		return -m.Amount
	default:
		return 0
	}
}

// crossingLock finds a lock that went from one side to the other, and back. It may change sides once, when a new leader
// takes over. But the old side can grant it again only if it has learned that the lock is free.
func (p partition) crossingLock(ops []history.Op) (write, read *history.Op) {
	var grants []*history.Op // the latest grant of each node
	for i := range ops {
		grant := &ops[i]
		if grant.In.F != history.Acquire || !p.succeededDuring(grant) || grant.Start <= p.At {
			continue
		}
		own := slices.IndexFunc(grants, func(g *history.Op) bool { return g.Node == grant.Node })
		if own < 0 {
			grants = append(grants, grant)
			continue
		}
		for _, other := range grants {
			isBetween := grants[own].Complete < other.Invoke && other.Complete < grant.Invoke
			if isBetween && p.hides(other, grant.Node) {
				return other, grant
			}
		}
		grants[own] = grant
	}
	return nil, nil
}
