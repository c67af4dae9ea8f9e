package recovery

import "senkei/history"

// reliability finds out whether a store fails most requests all the time. Such a store can fail any number of attempts
// by chance, so its gaps prove nothing.
//
// The share of failures would not tell, because a store that breaks for good has many too. But that store's successes
// follow each other, whereas an unreliable store's mostly follow a failure on the same node.
type reliability struct {
	hasJustFailed map[access]bool
	successes     int
	afterFailure  int // the successes that followed a failure
}

func (r *reliability) add(op history.Op) {
	if isRoutineRefusal(op) {
		return
	}
	this := accessOf(kindOf(op.In), op.Node)

	if op.Outcome == history.OK {
		r.successes++
		if r.hasJustFailed[this] {
			r.afterFailure++
		}
	}
	r.hasJustFailed[this] = op.Outcome != history.OK
}

// IsUnreliable reports whether two thirds of the store's successes have followed a failure.
func (b *Baseline) IsUnreliable() bool {
	r := b.reliability
	return r.afterFailure >= FailuresMin && 3*r.afterFailure >= 2*r.successes
}
