package recovery

import (
	"slices"
	"time"

	"senkei/history"
)

// sharing finds out whether all nodes of a store serve clients, or only its leader. Few descriptions say that, and it
// often differs between reads and updates.
//
// That two nodes have served proves nothing, because the leader may have changed. The evidence is a streak: successes
// on one key, one after another, whose node keeps changing while no request for that key is refused. In the first of
// these histories, the nodes share the work. In the second, the leader has moved twice:
//
//	n1 ok, n3 ok, n3 ok, n2 ok, n1 ok
//	n1 ok, n2 refuses, n3 ok, n1 refuses, n2 ok
//
// A streak stays on one key, because a sharded store has another leader for each. But a slow store may serve too few
// operations on a key one after another. So it also counts if the node keeps changing, on whichever keys, before the
// run's very first failure.
//
// An old leader may pass requests on for a while, and so make a streak with the new one. Streaks therefore do not count
// if a node refused everything before the first fault. If the history leaves the question open, a [survey] decides.
type sharing struct {
	reads, updates streaks

	// The remaining fields describe how the nodes treated the requests of the run's first moments.
	timeout      time.Duration
	firstSuccess time.Duration // 0 until there is one
	refusals     int
	timeouts     int
}

const (
	// switchesMin is how often the node must change in a streak.
	switchesMin = 3
	// openingSwitchesMin is how often it must change before the first failure.
	openingSwitchesMin = 8
	// openingTime is how long after the first success the nodes' refusals are counted.
	openingTime = time.Second
)

// streaks holds the current streak of each key, until one of them is long enough.
type streaks struct {
	isShared     bool
	isDiscounted bool // see [sharing.discountHandovers]
	byKey        map[string]*streak

	opening       streak // the successes before the first failure
	isOpeningOver bool

	// Before the first fault, these nodes served, and the others failed so often.
	earlyServers  []history.NodeID
	earlyFailures map[history.NodeID]int
}

type streak struct {
	node     history.NodeID // of the latest success
	end      time.Duration  // likewise
	switches int
}

func newSharing(timeout time.Duration) sharing {
	return sharing{reads: newStreaks(), updates: newStreaks(), timeout: timeout}
}

func newStreaks() streaks {
	return streaks{byKey: map[string]*streak{}, earlyFailures: map[history.NodeID]int{}}
}

// addEarly takes in an operation that completed before the first fault.
func (s *sharing) addEarly(op history.Op) {
	streaks := s.streaksOf(kindOf(op.In))
	switch {
	case slices.Contains(streaks.earlyServers, op.Node), isRoutineRefusal(op):
	case op.Outcome == history.OK:
		streaks.earlyServers = append(streaks.earlyServers, op.Node)
		delete(streaks.earlyFailures, op.Node)
	case len(streaks.earlyServers) > 0:
		streaks.earlyFailures[op.Node]++
	}
}

// discountHandovers withdraws the evidence of the streaks if one of the nodes only refused before the first fault.
func (s *sharing) discountHandovers(nodes []history.NodeID) {
	for _, streaks := range []*streaks{&s.reads, &s.updates} {
		onlyRefused := func(n history.NodeID) bool { return streaks.earlyFailures[n] >= FailuresMin }
		if slices.ContainsFunc(nodes, onlyRefused) {
			streaks.isShared, streaks.isDiscounted = false, true
		}
	}
}

// isShared reports whether several nodes were seen to serve operations like those of kind k at the same time.
func (s *sharing) isShared(k kind) bool { return s.streaksOf(k).isShared }

// seemsShared reports whether several nodes took turns at operations like those of kind k before the first failure,
// although perhaps too briefly for a proof, and none was left waiting.
func (s *sharing) seemsShared(k kind) bool {
	return s.timeout > 0 && s.timeouts == 0 && s.streaksOf(k).opening.switches >= switchesMin
}

// followersAnswer reports whether the nodes that do not serve a request say so, and do not leave it waiting.
func (s *sharing) followersAnswer() bool {
	return s.timeout > 0 && s.refusals >= FailuresMin && s.timeouts == 0
}

// timedOut reports whether the client gave up on op without any answer.
func (s *sharing) timedOut(op history.Op) bool {
	return op.Outcome != history.OK && op.End-op.Start >= s.timeout*9/10
}

func (s *sharing) streaksOf(k kind) *streaks {
	if k.isReadOnly() {
		return &s.reads
	}
	return &s.updates
}

func (s *sharing) add(op history.Op) {
	s.streaksOf(kindOf(op.In)).add(op)

	switch {
	case op.Outcome == history.OK && s.firstSuccess == 0:
		s.firstSuccess = op.End
	case op.Outcome == history.OK || s.firstSuccess == 0 || op.Start > s.firstSuccess+openingTime:
	case s.timedOut(op):
		s.timeouts++
	default:
		s.refusals++
	}
}

func (s *streaks) add(op history.Op) {
	if s.isDiscounted {
		return
	}
	if !s.isShared {
		s.addToOpening(op)
	}
	if !s.isShared {
		s.addToKey(op)
	}
}

func (s *streaks) addToOpening(op history.Op) {
	hasBegun := s.opening.node != "" // failures before that come from nodes that are still starting
	switch {
	case s.isOpeningOver:
	case op.Outcome != history.OK:
		s.isOpeningOver = hasBegun
	case op.Node != s.opening.node:
		if hasBegun {
			s.opening.switches++
		}
		s.opening.node = op.Node
		s.isShared = s.opening.switches >= openingSwitchesMin
	}
}

func (s *streaks) addToKey(op history.Op) {
	current := s.byKey[op.In.Key]
	switch {
	case op.Outcome != history.OK:
		delete(s.byKey, op.In.Key)
	case current == nil:
		s.byKey[op.In.Key] = &streak{node: op.Node, end: op.End}
	case op.Start < current.end:
		// Around a single change of leader, concurrent operations of both leaders complete in any order.
	default:
		if op.Node != current.node {
			current.switches++
		}
		current.node, current.end = op.Node, op.End
		s.isShared = current.switches >= switchesMin
	}
}
