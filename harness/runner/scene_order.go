package runner

import (
	"slices"
	"time"

	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// This file says which scenes a default run needs most. They come in the order of the plan, and before all others.

// lockScene is the one default scene in which clients keep their locks. Other workloads gain little from it.
const lockScene = "kill-leader-hold-locks"

// Whether a leader that wakes up serves a stale read can hinge on a race. So [scenes.PauseScene] gets up to
// [scenes.PausePlays] plays, until its pauses have lasted for pauseBudget in all.
const pauseBudget = 15 * time.Second

// needsPlay reports whether a default run with the workload w needs a scene that has had so many plays. It needs the basic
// scenes first, then the one for locks or further pauses, and then those that aim at a situation of Raft.
func (r *run) needsPlay(w workloads.Workload, scene string, plays int) bool {
	if plays == 0 && slices.Contains(scenes.BasicNames(), scene) {
		return true
	}
	if record.TakesLocks(w) && !slices.Contains(r.injector.Played(), lockScene) {
		return plays == 0 && scene == lockScene
	}
	if scene == scenes.PauseScene && r.needsPause(w, plays) {
		return true
	}
	return r.situations.NeedsPlay(scene, plays)
}

// needsPause reports whether [scenes.PauseScene] is worth another try after so many plays.
func (r *run) needsPause(w workloads.Workload, plays int) bool {
	if plays >= scenes.PausePlays {
		return false
	}
	canReplaceLeader := len(r.poller.nodes) >= 3
	if !canReplaceLeader || !slices.Contains(w.Functions, history.Read) {
		return false
	}

	var paused time.Duration
	for _, step := range r.injector.Applied() {
		if _, isPause := step.Fault.(nemesis.Pause); isPause {
			paused += step.For
		}
	}
	return paused < pauseBudget
}
