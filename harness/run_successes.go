package harness

import (
	"time"

	"senkei/history"
)

// successes tracks the latest operations of the history that succeeded.
type successes struct {
	writeEnd     time.Duration                    // of the latest acknowledged write
	storedValues int64                            // counts all acknowledged writes that carried a value
	byNode       map[history.NodeID]time.Duration // when each node's latest success began
}

func (s *successes) add(op history.Op) {
	if op.In.F == history.Follow || op.Outcome != history.OK { // a follow may not have reached the node
		return
	}
	s.byNode[op.Node] = max(s.byNode[op.Node], op.Start)

	if op.Wrote() {
		s.writeEnd = max(s.writeEnd, op.End)
		if op.In.F.Asks() {
			s.storedValues++
		}
	}
}

func (s *successes) anySince(t time.Duration) bool {
	for _, start := range s.byNode {
		if start >= t {
			return true
		}
	}
	return false
}

// noteStalledWrites records a problem if an interrupted run had been waiting for a write for half of the time to
// recover. The interruption would otherwise hide a store that has stopped for good.
func (r *run) noteStalledWrites() {
	calmSince, _ := r.injector.Stalled()
	isWaiting := false
	switch r.progress.phase {
	case phaseDriving:
		isWaiting = r.injector.Idle()
	case phaseRecovering, phaseFinalReads:
		isWaiting = !r.successes.anySince(time.Duration(r.outcome.Healed))
	}
	since := max(calmSince, r.successes.writeEnd)
	if isWaiting && r.successes.writeEnd > 0 && r.isOverdue(since+r.test.RecoveryTime()/2) {
		r.notef(symptomNote, "no write had succeeded for %v, although no fault was in force",
			(r.cluster.Now() - since).Round(time.Second))
	}
}
