package runner

import (
	"slices"
	"time"

	"senkei/harness/record"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// This file says which plays a default run needs, and how soon: first the basic scenes, then all others, and then the
// repeats. A run without --time ends when it needs no more.

const (
	// triesMax is how often a scene is begun, if one of its faults fails to take effect each time.
	triesMax = 2
	// repeatBudget is the time after which a scene gets no further repeats.
	repeatBudget = 30 * time.Second
	// quickPauseMax is the longest that a pause until the takeover lasts on average, in a store with quick elections.
	quickPauseMax = 1800 * time.Millisecond
	// busyKillPlays replaces [scenes.KillPlays] if the clients go at full speed. The nodes are then seldom idle, so a kill
	// is several times as likely to interrupt their work.
	busyKillPlays = 3
	// largeClusterSize is the number of nodes from which one play fewer than busyKillPlays is enough. Each kill tries
	// the recovery of every node, so it is then tried about as often as in a cluster of three.
	largeClusterSize = 5
)

// priorityOf returns the priority of a scene's next play, in a default run with the workload w.
func (r *run) priorityOf(w workloads.Workload, scene string, tally loop.SceneTally) loop.Priority {
	isBasic := slices.Contains(scenes.BasicNames(), scene) || scene == scenes.LockScene && record.TakesLocks(w)
	switch {
	case tally.Plays == 0 && isBasic:
		return loop.Basic
	case tally.Plays == 0:
		return loop.FirstRound
	case tally.Took >= repeatBudget:
		return loop.Optional
	case scene == scenes.KillScene && tally.Plays < r.killPlays():
		return loop.Repeat
	case r.injector.LacksFailover(): // the other repeats would only wait in vain again
		return loop.Optional
	case scene == scenes.PauseScene && tally.Plays < scenes.PausePlays && r.canShowStaleLeader(w):
		// Quick repeats cost the other scenes little, so even a run of one minute gets them. The run begins with this
		// scene, so its first pauses tell.
		if r.meanPause(tally.Plays) <= quickPauseMax {
			return loop.FirstRound
		}
		return loop.Repeat
	case tally.Complete == 0 && tally.Plays < triesMax:
		return loop.Repeat
	case !r.test.HasOnlyProgram() && r.situations.NeedsRepeat(scene, tally.Plays):
		return loop.Preferred
	}
	return loop.Optional
}

// killPlays returns how many plays of [scenes.KillScene] the run needs.
func (r *run) killPlays() int {
	switch {
	case r.test.Rate > 0:
		return scenes.KillPlays
	case len(r.test.Nodes) >= largeClusterSize && len(r.test.Roles) < 2: // among several roles, some may hold no data
		return busyKillPlays - 1
	}
	return busyKillPlays
}

// canShowStaleLeader reports whether a leader can be replaced while it is paused, and then be asked to read.
func (r *run) canShowStaleLeader(w workloads.Workload) bool {
	return len(r.poller.nodes) >= 3 && slices.Contains(w.Functions, history.Read)
}

// meanPause returns for how long the run's first n pauses have lasted on average, or 0 if there was none.
func (r *run) meanPause(n int) time.Duration {
	var total time.Duration
	count := 0
	for _, step := range r.injector.Applied() {
		if _, isPause := step.Fault.(nemesis.Pause); isPause && count < n {
			total += step.For
			count++
		}
	}
	return total / time.Duration(max(count, 1))
}
