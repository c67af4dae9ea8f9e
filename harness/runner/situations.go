package runner

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/runner/internal/situation"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// trackSituations connects a new tracker to the run's polls and faults. The caller must pass it the operations.
func (r *run) trackSituations(w workloads.Workload) *situation.Tracker {
	tracker := situation.NewTracker(situation.Setup{
		Nodes: r.poller.nodes, ReportsLeader: r.poller.leaders,
		HasReads: slices.ContainsFunc(w.Functions, history.Func.IsRead), CanRepeat: cluster.RepeaterOf(r.cluster) != nil,
	})

	r.poller.onPoll = func(all []cluster.Status, now time.Duration) {
		tracker.AddPoll(all, now)
		r.injector.Answered(all, now)
	}
	r.injector.OnFaults(tracker.SetFaults)
	if r.test.Profile == nemesis.DefaultMix && followsStore(r.test) {
		r.injector.PrioritizeScenes(func(scene string, tally loop.SceneTally) loop.Priority { return r.priorityOf(w, scene, tally) })
	}
	return tracker
}
