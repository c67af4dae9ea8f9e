package loop

import (
	"cmp"
	"math"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file guesses the leader of a store that reports none, from the requests that its nodes have served.

const (
	// guessesPerNode is how often a scene may begin with a fault on the same node, before the others get their turn.
	guessesPerNode = 2
	// guessLeader looks back from the latest acknowledged change for leaderGuessWindow, but at least over
	// leaderGuessChanges changes.
	leaderGuessWindow  = 300 * time.Millisecond
	leaderGuessChanges = 12
	// latencySamplesMin is the least number of latencies that make a mean.
	latencySamplesMin = 3
	// failoverTimeMin is less than most stores need to replace a leader.
	failoverTimeMin = 250 * time.Millisecond
)

// guessLeader returns the node that the step should take for the leader of a store that reports none. Only the steps of
// a scene, and their replays, get a guess.
func (sp *scenePlayer) guessLeader(s *step, v nemesis.View) history.NodeID {
	hasCrashed := func(n history.NodeID) bool { return slices.Contains(v.Crashed, n) }
	candidates := slices.DeleteFunc(v.Roles.For(v.Nodes).ClientNodes(), hasCrashed)

	if s.Scene == "" {
		replaysGuess := s.Guess != ""
		if !replaysGuess || sp.service.changes == 0 {
			return v.Leader
		}
		s.Guess = sp.service.guessLeader(candidates, nil)
		return s.Guess
	}

	// Faults on the followers leave the leader as it was, and only blur the measurements.
	first := sp.current.steps[0]
	hitGuess := func(earlier *step) bool { return earlier.hasTarget(first.Guess) }
	firstGuessStands := first.Guess != "" && !slices.ContainsFunc(sp.current.steps, hitGuess)
	if s != first && firstGuessStands {
		return first.Guess
	}

	guess := sp.service.guessLeader(candidates, sp.queue.stats[sp.current.scene].guessed)
	if s == first {
		s.Guess = guess
	}
	return guess
}

// guessLeader returns a node to stand in for the leader. Followers either refuse changes or forward them, so the best
// guess is the fastest of the nodes that have lately acknowledged some. In case that is wrong, later plays of a scene
// take the other nodes in turn: guessed counts the earlier plays that began with a fault on each node.
func (s *service) guessLeader(candidates []history.NodeID, guessed map[history.NodeID]int) history.NodeID {
	nodes := s.nodes
	var latest nodeService
	for _, n := range candidates {
		if nodes[n].ordinal > latest.ordinal {
			latest = nodes[n]
		}
	}
	serving := slices.DeleteFunc(slices.Clone(candidates), func(n history.NodeID) bool {
		isStale := nodes[n].last < latest.last-leaderGuessWindow && nodes[n].ordinal <= latest.ordinal-leaderGuessChanges
		return isStale || nodes[n].ordinal == 0 && latest.ordinal > 0
	})
	latency := func(n history.NodeID) float64 { return float64(nodes[n].fastestChange + nodes[n].fastestRead) }
	lacksSamples := func(n history.NodeID) bool {
		return min(nodes[n].changes.count, nodes[n].reads.count) < latencySamplesMin
	}
	if s.noisy && !slices.ContainsFunc(serving, lacksSamples) {
		latency = func(n history.NodeID) float64 { return nodes[n].changes.mean() + nodes[n].reads.mean() }
	}
	return slices.MinFunc(serving, func(a, b history.NodeID) int {
		return cmp.Or(cmp.Compare(guessed[a]/guessesPerNode, guessed[b]/guessesPerNode), cmp.Compare(latency(a), latency(b)))
	})
}

// SetNoisy says that latencies are measured on a real machine. Its fastest answer is then a matter of luck, so the leader
// is guessed from typical latencies.
func (inj *Injector) SetNoisy(noisy bool) { inj.service.noisy = noisy }

// logLatencies averages the logarithms of latencies, on which a few long waits have little effect.
type logLatencies struct {
	sum   float64
	count int
}

func (l *logLatencies) add(d time.Duration) {
	l.sum += math.Log1p(float64(d))
	l.count++
}

func (l logLatencies) mean() float64 { return l.sum / float64(l.count) }

// checkGuess notes whether a successful operation suggests that the current scene's first fault did not hit the leader.
// Reads count too, because a scene may hold back all writes.
func (sp *scenePlayer) checkGuess(op history.Op) {
	if sp.current == nil || sp.current.steps[0].stage != inForce {
		return
	}

	first := sp.current.steps[0]
	cameAtOnce := op.Start >= first.attempt.injected && op.End < first.attempt.injected+failoverTimeMin
	if cameAtOnce && !first.hasTarget(op.Node) {
		sp.current.missedLeader = true
	}
}

// MisaimedScenes returns the number of scenes whose every play began with a wrong guess at the leader.
func (inj *Injector) MisaimedScenes() (count int) {
	for _, scene := range slices.Compact(slices.Sorted(slices.Values(inj.Played()))) {
		if stats := inj.scenes.queue.stats[scene]; stats.misaimed == stats.Plays {
			count++
		}
	}
	return count
}
