package runner

import (
	"cmp"
	"time"

	"senkei/harness/record"
	"senkei/history"
)

// successes tracks the latest operations of the history that succeeded.
type successes struct {
	writeEnd          time.Duration                    // of the latest acknowledged write
	storedValues      int64                            // counts all acknowledged writes that carried a value
	byNode            map[history.NodeID]time.Duration // when each node's latest success began
	readers, updaters map[history.NodeID]bool          // the nodes that have served a read, and an update
	firstDelete       time.Duration                    // when the first acknowledged delete ended

	// balances holds, for each element of a queue, its acknowledged enqueues less its deliveries, unless that is 0.
	balances map[element]int
	// mayHaveTaken is set once a dequeue or a drain has had an unknown outcome.
	mayHaveTaken bool
}

func newSuccesses() successes {
	return successes{byNode: map[history.NodeID]time.Duration{}, readers: map[history.NodeID]bool{}, updaters: map[history.NodeID]bool{}}
}

type element struct {
	key   string
	value history.Value
}

func (s *successes) add(op history.Op) {
	if op.Outcome == history.Unknown && (op.In.F == history.Dequeue || op.In.F == history.Drain) {
		s.mayHaveTaken = true
	}
	if op.In.F == history.Follow || op.Outcome != history.OK { // a follow may not have reached the node
		return
	}
	s.byNode[op.Node] = max(s.byNode[op.Node], op.Start)
	if op.In.F.IsRead() {
		s.readers[op.Node] = true
	} else {
		s.updaters[op.Node] = true
	}

	if op.Wrote() {
		s.writeEnd = max(s.writeEnd, op.End)
		if op.In.F.TakesArgument() {
			s.storedValues++
		}
	}

	switch op.In.F {
	case history.Delete:
		s.firstDelete = cmp.Or(s.firstDelete, op.End)
	case history.Enqueue:
		s.addBalance(element{op.In.Key, op.In.Value}, 1)
	case history.Dequeue:
		s.addBalance(element{op.In.Key, op.Out.Value}, -1)
	case history.Drain:
		for value := range op.Out.Value.Elements() {
			s.addBalance(element{op.In.Key, value}, -1)
		}
	}
}

// mayBeIdle reports whether n has served nothing, or not a class of requests that another node has served.
func (s *successes) mayBeIdle(n history.NodeID) bool {
	return len(s.byNode) == 0 || len(s.readers) > 0 && !s.readers[n] || len(s.updaters) > 0 && !s.updaters[n]
}

func (s *successes) addBalance(e element, change int) {
	if s.balances == nil {
		s.balances = map[element]int{}
	}

	s.balances[e] += change
	if s.balances[e] == 0 || e.value == history.Absent {
		delete(s.balances, e)
	}
}

// undelivered counts the acknowledged elements that no client has got.
func (s *successes) undelivered() (count int) {
	for _, balance := range s.balances {
		count += max(0, balance)
	}
	return count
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
	case PhaseDriving:
		isWaiting = r.injector.Idle()
	case phaseRecovering, phaseFinalReads:
		isWaiting = !r.successes.anySince(time.Duration(r.outcome.Healed))
	}
	since := max(calmSince, r.successes.writeEnd)
	if isWaiting && r.successes.writeEnd > 0 && r.isOverdue(since+r.test.RecoveryTime()/2) {
		r.notef(record.SymptomNote, "no write had succeeded for %v, although no fault was in force",
			(r.cluster.Now() - since).Round(time.Second))
	}
}
