package signature

import (
	"slices"

	"senkei/history"
	"senkei/internal/check/observed"
)

// This file tells a stale read from a loss that was soon overwritten. One key often cannot: either way, a read misses a
// write, and the next write hides what became of it. The run's other keys can.

// The details of a stale read.
const (
	ofEarlierState = "of an earlier state"
	ofVanishedKeys = "of keys that vanished"
)

// emptyReadsMin is how many reads must find vanished keys empty. Fewer may be the chance hits of a rare stale read.
const emptyReadsMin = 3

// illegalResult is the first violation of linearizability on one key.
type illegalResult struct {
	Failure
	period // from the missed write to the operation that missed it

	isTransient   bool // the missed write was seen again
	survivedCrash bool // it was seen after the crash to which its loss is put down
	emptyReads    int  // see Run.countEmptyReads
}

// reconcile revises the failure of each key in the light of the others.
func (d *derivation) reconcile(results []*illegalResult) {
	// If the store is known to miss writes that it still has, and no write is known to be lost, then one more missed
	// write is probably the same bug.
	isTransient := func(r *illegalResult) bool { return r.isTransient }
	if len(d.losses) == 0 && slices.ContainsFunc(results, isTransient) {
		for _, r := range results {
			if r.survivedCrash {
				r.Signature = Signature{Property: Linearizability, Symptom: StaleRead}
			} else if r.Signature.IsOf(Durability) {
				r.Incidental = true
			}
		}
	}

	if d.Nodes == 0 {
		return
	}
	haveVanished := slices.ContainsFunc(results, func(r *illegalResult) bool { return r.hasVanished(results) })
	for _, r := range results {
		switch {
		case r.Signature.Symptom != StaleRead:
		case haveVanished && !r.isTransient:
			r.Signature.Detail = ofVanishedKeys
		default:
			r.Signature.Detail = ofEarlierState
			r.Incidental = r.Incidental || haveVanished
		}
	}
}

// hasVanished reports whether enough reads found r's key empty, or other keys that went missing at the same time.
func (r *illegalResult) hasVanished(all []*illegalResult) bool {
	reads := 0
	for _, other := range all {
		if other.overlaps(r.period) {
			reads += other.emptyReads
		}
	}
	return r.emptyReads > 0 && reads >= emptyReadsMin
}

// countEmptyReads returns how many reads found the key empty, from the culprit until the next change. In a cluster, only
// the nodes that had shown the key before count, because any other may merely lag.
func (r Run) countEmptyReads(culprit history.Op, ops []history.Op) (count int) {
	hasShown := map[history.NodeID]bool{}
	for _, op := range ops {
		isRead := op.In.F == history.Read && op.Outcome == history.OK
		isEmpty := isRead && len(observed.Found(&op)) == 0
		switch {
		case op.Invoke < culprit.Invoke:
			hasShown[op.Node] = hasShown[op.Node] || isRead && !isEmpty && op.Complete < culprit.Invoke
		case isEmpty && (r.Nodes == 1 || hasShown[op.Node]):
			count++
		case op.Changed(), isRead && !isEmpty:
			return count
		}
	}
	return count
}

// lastSighting returns the last operation before the culprit that still found the value of missed, or else missed.
func lastSighting(missed, culprit history.Op, ops []history.Op) history.Op {
	values := shownBy(missed)
	for _, op := range slices.Backward(ops) {
		isBetween := op.Invoke > missed.Invoke && op.Complete < culprit.Invoke
		if isBetween && op.Outcome == history.OK && len(values) > 0 && finds(op, values) {
			return op
		}
	}
	return missed
}
