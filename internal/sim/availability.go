package sim

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/sim/internal/rulebook"
)

// This file checks availability while faults are active: a healthy, connected majority must keep
// serving, whatever happens to the other nodes.

var classAvailability = rulebook.ByID("I19").Key()

// availabilityTimeouts is the time limit for a healthy majority to commit something, measured in election
// timeouts. The limit is generous, because votes can be split several times in a row and messages get lost.
// In 100,000 simulated runs, every cluster recovered in fewer than 20 timeouts.
const availabilityTimeouts = 30

// availabilityLimit returns how long a healthy majority may go without committing anything.
func (w *World) availabilityLimit() time.Duration {
	// The limit is a multiple of the election timeout. But on a slow network, even a correct cluster may need many
	// timeouts to elect a leader, because Raft expects a timeout to last at least ten message delays or so (paper
	// §5.6). So if ten delays are longer than the timeout, base the limit on them instead.
	messageDelay := w.network.cfg.DelayMax + w.network.cfg.Jitter
	timeout := max(w.opts.Replica.ElectionTimeout, 10*messageDelay)
	return availabilityTimeouts * timeout
}

// availabilityState tracks when the cluster last made progress.
type availabilityState struct {
	commit       uint64 // highest commit index of any server
	progressedAt time.Duration
	settled      bool // World.Settle has ended the fault phase; its caller checks liveness from then on
}

// checkAvailability runs on every tick, and fails the run if a healthy majority has stopped serving. The cluster counts
// as serving if it commits an entry, or if its leader has nothing left to commit.
func (w *World) checkAvailability() {
	if w.availability.settled {
		return
	}
	commit := w.availability.commit
	for _, st := range w.slots {
		commit = max(commit, st.server.status.Commit)
	}
	leader := w.currentLeader()
	idle := leader != nil && leader.status.Commit == leader.status.LastIndex
	if commit > w.availability.commit || idle {
		w.availability.commit, w.availability.progressedAt = commit, w.now
		return
	}
	within := w.availabilityLimit()
	if w.now-w.availability.progressedAt <= within || w.Changing() {
		return
	}
	if nodes := w.healthyMajority(w.now - within); nodes != nil {
		w.fail(classAvailability, "", fmt.Sprintf("nothing was committed for %v, although %s are healthy and connected",
			w.now-w.availability.progressedAt, textfmt.Enumerate(nodes)))
	}
}

// isHealthy reports whether s is running and free of faults.
func (w *World) isHealthy(s *server) bool {
	for _, faults := range s.disk.faults {
		if faults > 0 {
			return false
		}
	}
	running := s.process != nil && !s.paused
	return running && !s.disk.corrupt && s.cpuPercent == 0 && w.hasNormalClock(s)
}

// hasNormalClock reports whether the clock of s runs at its usual rate and does not strobe.
func (w *World) hasNormalClock(s *server) bool {
	return s.clock.period == 0 && s.clock.rate/100 == w.baseRate(s.slot)/100
}

// healthyMajority returns a majority of nodes that are healthy and can all reach each other, or nil if it
// finds none. It counts only nodes and links that have been free of faults since the given time.
//
// During a membership change, the nodes must form a majority in every configuration that may be active.
func (w *World) healthyMajority(since time.Duration) []history.NodeID {
	hears := func(from, to *slot) bool {
		r := w.network.faults[from.number][to.number]
		faultFree := !r.cut && r.kinds == nil && r.shape == nil
		return faultFree && r.changedAt <= since
	}
	all := w.program.configurations()
	for _, first := range w.slots {
		var group []*slot
		var nodes []history.NodeID
		for i := range w.slots {
			st := w.slots[(first.number+i)%len(w.slots)]
			apart := func(other *slot) bool { return !hears(st, other) || !hears(other, st) }
			if st.touchedAt <= since && w.isHealthy(st.server) && !slices.ContainsFunc(group, apart) {
				group, nodes = append(group, st), append(nodes, st.node)
			}
		}
		if w.isQuorum(nodes, all) {
			return nodes
		}
	}
	return nil
}
