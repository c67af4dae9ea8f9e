package durability

import (
	"slices"

	"senkei/history"
)

// findFall returns the gap in which a counter fell behind its adds, and stayed behind. ok is false for any other object,
// or if the checks do not finish.
//
// The search for lost writes cannot date this. Adds are interchangeable, so it keeps the early ones, and blames the
// latest adds whose loss explains the final sum. Those may have come long after the loss.
func (l *lossFinder) findFall() (g gap, ok bool) {
	if l.property == nil || l.property.Model() != "counter" {
		return gap{}, false
	}

	// Find the first of the reads that fall short of the adds until the end.
	l.setOptionalWrites(nil)
	l.doubt = false
	reads := append(l.readsAfter(l.acked[0]), l.finalRead)
	fallsShort := func(read history.Op) bool { return !l.isLegal(read) }
	first, ok := l.findFirstMiss(reads, fallsShort)
	if !ok {
		return gap{}, false
	}
	missed := reads[first]

	write := lastAcknowledgedWrite(l.history.Ops, missed.Invoke)
	g = gap{write: *write, seen: *write, missed: missed, mayBeStale: l.Lag > 0}

	// If that read also lacks adds that an earlier read had counted, the two reads show the fall.
	for _, seen := range slices.Backward(reads[:first]) {
		if seen.Complete > missed.Invoke || !l.isLegal(seen) {
			continue
		}

		l.setOptionalWrites(slices.DeleteFunc(slices.Concat(l.acked, l.recent), func(op history.Op) bool {
			return op.Complete < seen.Invoke
		}))
		if fallsShort(missed) {
			g.write, g.seen = *lastAcknowledgedWrite(l.history.Ops, seen.Invoke), seen
		}
		break
	}

	// Without an earlier sighting, the first miss may be a stale read from before the loss.
	if l.Lag > 0 && !g.wasSeen() {
		return gap{}, false
	}
	return g, !l.doubt
}
