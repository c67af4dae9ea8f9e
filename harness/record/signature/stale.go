package signature

import (
	"math"
	"slices"

	"senkei/checker/observed"
	"senkei/history"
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
	period // from the last sighting of the missed write to the operation that missed it

	isTransient   bool // the missed write was seen again
	survivedCrash bool // no majority crashed in the period
	emptyReads    int  // see Run.countEmptyReads
}

// follow records what became of the write that the culprit missed.
//
// The proof of a violation is minimal, so it may cite a write from long before. Any write shows that a key cannot be
// empty. To tell whether a crash took the key, we need the last operation that saw it.
func (r *illegalResult) follow(run Run, missed, culprit history.Op, ops []history.Op) {
	last := lastSighting(missed, culprit, ops)
	r.period = period{last.Start, culprit.End}
	r.isTransient = culprit.WasReadOnly() && isSeenAfter(last, culprit, ops)
	r.survivedCrash = !run.crashesMajority(r.period)
	if !r.isTransient {
		r.emptyReads = run.countEmptyReads(culprit, ops)
	}
}

// reconcile revises the failure of each key in the light of the others.
func (d *derivation) reconcile(results []*illegalResult) {
	hasLoss := len(d.losses) > 0
	hasTransient := slices.ContainsFunc(results, func(r *illegalResult) bool { return r.isTransient })
	for _, r := range results {
		// A cluster may still lose a write to a crash after one node has shown it again. So it takes another stale
		// read to acquit the crash.
		isCrashAcquitted := r.isTransient || r.survivedCrash && (d.Nodes == 1 || hasTransient)
		switch {
		case !r.Signature.IsOf(Durability), hasLoss:
		case isCrashAcquitted:
			r.Former = r.Signature.String()
			r.Signature = Signature{Property: Linearizability, Symptom: StaleRead}
		case hasTransient: // probably the same bug
			r.Secondary = true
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
			r.Secondary = r.Secondary || haveVanished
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

// countEmptyReads returns how many reads found the key empty, from the culprit until it had a value again. In a cluster,
// only the nodes that had shown the key before count, because any other may merely lag.
func (r Run) countEmptyReads(culprit history.Op, ops []history.Op) (count int) {
	hasShown := map[history.NodeID]bool{}
	refilled := math.MaxInt // the position by which the key had a value again
	for _, op := range ops {
		switch {
		case op.Invoke > refilled, op.Invoke > culprit.Invoke && op.In.F == history.Delete:
			return count
		case op.Complete < culprit.Invoke:
			hasShown[op.Node] = hasShown[op.Node] || op.WasReadOnly() && showsValue(op)
		case isEmptyRead(op) && (r.Nodes == 1 || hasShown[op.Node]):
			count++
		case op.Invoke > culprit.Invoke && showsValue(op):
			refilled = min(refilled, op.Complete)
		}
	}
	return count
}

func isEmptyRead(op history.Op) bool {
	return op.In.F == history.Read && op.Outcome == history.OK && len(observed.Found(&op)) == 0
}

// showsValue reports whether op proves that its key held a value.
func showsValue(op history.Op) bool {
	return op.Outcome == history.OK && (op.WasReadOnly() || op.Changed()) && len(shownBy(op)) > 0
}

// lastSighting returns the last operation before the culprit that found the value of missed, or any value if the culprit
// found none. It returns missed if there is no such operation.
func lastSighting(missed, culprit history.Op, ops []history.Op) history.Op {
	for _, op := range slices.Backward(ops) {
		if op.Invoke <= missed.Invoke || op.Complete > culprit.Invoke || !showsValue(op) {
			continue
		}
		if isEmptyRead(culprit) || showsValue(missed) && finds(op, shownBy(missed)) {
			return op
		}
	}
	return missed
}
