package probing

import (
	"slices"
	"time"

	"senkei/harness/record/recovery"
	"senkei/history"
)

// This file guesses which node must serve which request. In some stores only the leader serves, and in others each key
// lives on a few nodes, but few descriptions say so. If a node rightly refuses what it seemed to owe, the run is only
// unknown; see [Probe.CrossCheck].

// owes reports whether node n itself must serve requests of form f on key. That is empty for a new key.
func (b *Baseline) owes(n history.NodeID, f form, key string) bool {
	if !b.served(f.function, n) || b.clients.AskLeader || !b.sharingOf(f).isShared {
		return false
	}
	if b.copies == 0 {
		return true
	}

	// A node that first served the key after a fault may only have stood in for another.
	k := b.keys[key]
	return k != nil && (k.earlyServers[n] || k.servers[n] && k.countReaders() < b.copies)
}

// OwesReads reports whether node n itself must serve reads after the faults.
func (b *Baseline) OwesReads(n history.NodeID) bool {
	isOwed := func(f history.Func) bool { return b.owes(n, form{function: f}, "") }
	return !b.reads.hasFollowers() && slices.ContainsFunc(reading, isOwed)
}

// countCopies returns on how many nodes a key lives, or 0 if keys seem to live on all. They do not if a node that serves
// other keys refused one from the start, and still does.
func (b *Baseline) countCopies() (copies int) {
	hasReads, isPlaced := len(b.stepsOf(reading...)) > 0, false
	for _, name := range b.order {
		k := b.keys[name]
		copies = max(copies, len(k.earlyServers))

		for _, failed := range k.failures {
			isTelling := failed.form.isReadOnly() || !hasReads // followers may refuse the updates of any key
			isStranger := k.earlyRefusers[failed.node] && !k.earlyServers[failed.node] && len(k.servers) > 0
			isPlaced = isPlaced || isTelling && isStranger && b.served(failed.form.function, failed.node)
		}
	}
	if !isPlaced {
		return 0
	}
	return copies
}

// countReaders counts the nodes that have served the key, and whose latest read of it did not fail.
func (k *keyRecord) countReaders() int {
	count := len(k.servers)
	for _, failed := range k.failures {
		if failed.form.isReadOnly() && k.servers[failed.node] {
			count--
		}
	}
	return count
}

// sharing finds out whether several nodes serve at the same time, or only the leader. Reads and updates have one each.
//
// That two nodes have served proves nothing, because the leader may have changed. The evidence is a streak: successes
// on one key, one after another, whose node keeps changing while no request for that key fails. In the first of these
// histories, the nodes share the work. In the second, the leader has moved twice:
//
//	n1 ok, n3 ok, n3 ok, n2 ok, n1 ok
//	n1 ok, n2 refuses, n3 ok, n1 refuses, n2 ok
//
// A streak stays on one key, because a sharded store has another leader for each. Only the opening streak takes all
// keys, and concurrent operations too. It ends at the first refusal or fault.
type sharing struct {
	isShared bool
	streaks  map[string]streak // by key

	opening       streak
	isOpeningOver bool

	// Before the first fault, these nodes served, and the others refused so often.
	earlyServers  map[history.NodeID]bool
	earlyRefusals map[history.NodeID]int
	refusers      []history.NodeID // the keys of earlyRefusals that have reached FailuresMin
}

// How often the node must change in the streak of a key, and in the opening streak.
const switchesMin, openingSwitchesMin = 3, 4

type streak struct {
	node     history.NodeID // of the latest success
	end      time.Duration  // likewise
	switches int
}

func (s streak) with(op history.Op) streak {
	if s.node != "" && s.node != op.Node {
		s.switches++
	}
	return streak{op.Node, op.End, s.switches}
}

func newSharing() *sharing {
	return &sharing{
		streaks: map[string]streak{}, earlyServers: map[history.NodeID]bool{}, earlyRefusals: map[history.NodeID]int{},
	}
}

func (b *Baseline) sharingOf(f form) *sharing {
	if f.isReadOnly() {
		return b.reads
	}
	return b.updates
}

func (s *sharing) add(op history.Op) {
	switch key := op.In.Key; {
	case s.isShared:
	case op.Outcome != history.OK:
		delete(s.streaks, key)
	case op.Start >= s.streaks[key].end: // around a change of leader, concurrent operations complete in any order
		s.streaks[key] = s.streaks[key].with(op)
		s.isShared = s.streaks[key].switches >= switchesMin
	}
}

// addEarly takes in an operation that was answered before the first fault.
func (s *sharing) addEarly(op history.Op) {
	switch {
	case op.Outcome == history.OK:
		s.earlyServers[op.Node] = true
		s.opening = s.opening.with(op)
		s.isShared = s.isShared || !s.isOpeningOver && s.opening.switches >= openingSwitchesMin
	case len(s.earlyServers) > 0: // until then, the nodes are still starting
		s.isOpeningOver = s.isOpeningOver || !isRoutineRefusal(op)
		s.earlyRefusals[op.Node]++
		if s.earlyRefusals[op.Node] == recovery.FailuresMin {
			s.refusers = append(s.refusers, op.Node)
		}
	}
}

// hasFollowers reports whether some node gave only refusals before the first fault.
func (s *sharing) hasFollowers() bool {
	return slices.ContainsFunc(s.refusers, func(n history.NodeID) bool { return !s.earlyServers[n] })
}
