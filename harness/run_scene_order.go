package harness

import (
	"slices"

	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file says which scenes a default run needs most. They come in the order of the plan, and before all others.

// basicScenes suit every store, whatever its protocol. They are the first of the plan.
var basicScenes = []string{"pause-leader-reads", "kill-all-twice", nemesis.AvailabilityScene, "isolate-leader-kill-next"}

// lockScene is the one default scene in which clients keep their locks. Other workloads gain little from it.
const lockScene = "kill-leader-hold-locks"

// needsPlay reports whether a default run with the workload w needs a scene that has had so many plays. It needs the basic
// scenes first, then the one for locks, and then those that aim at a situation of Raft.
func (r *run) needsPlay(w workloads.Workload, scene string, plays int) bool {
	name := nemesis.SceneName(scene)
	if plays == 0 && slices.Contains(basicScenes, name) {
		return true
	}
	if takesLocks(w) && !slices.Contains(r.injector.Played(), nemesis.SceneID(lockScene)) {
		return plays == 0 && name == lockScene
	}
	return r.situations.NeedsPlay(scene, plays)
}

func takesLocks(w workloads.Workload) bool { return slices.Contains(w.Functions, history.Acquire) }
