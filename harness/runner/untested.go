package runner

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/harness/runner/internal/untested"
	"senkei/history"
	"senkei/nemesis"
)

// recordTested records what the run has tested and what it has not, and drops the kinds of fault that it did not get to.
func (r *run) recordTested(p Parts) {
	t, o := r.test, &r.outcome
	o.Nemesis = r.injector.Tried(t.Nemesis)
	o.Failover = r.situations.Basics().Failover
	if t.MustRecover() && len(t.Nemesis) > 0 && !t.HasOnlyProgram() {
		o.Situations = r.situations.Situations()
	}

	if proposer, err := cluster.SystemAs[traits.RuleProposer](p.System); err == nil && !t.HasOnlyProgram() {
		o.IdleRemedies = map[history.NodeID]string{}
		for _, n := range t.ClientNodes() {
			if r.successes.mayBeIdle(n) {
				o.IdleRemedies[n] = proposer.ProposeNotLeader(n)
			}
		}
	}

	// The remedies suit neither a replay nor Maelstrom's programs, which have other flags and no description.
	if !t.Verbatim && (t.MustRecover() || t.Traits().InProcess) {
		o.NotTested = r.listOmissions(p)
	}
}

// listOmissions hands the run's settings and evidence to package untested.
func (r *run) listOmissions(p Parts) []record.Omission {
	t := r.test

	// A remedy may use other faults than the run did. Only their names could make faultProfile fail.
	anyFaults := t.Test
	anyFaults.Profile, anyFaults.Nemesis = "", nil
	faults, _ := faultProfile(anyFaults, nemesis.Kinds().With(t.Defined...), p.Runtime.Offers(p.System))

	ended := untested.Run{
		Setup: r.situations.Setup, IsDescribed: t.Described, PromisesMajority: t.MajorityServes && t.Described,
		ComparesReplicas: t.Replicas || t.Traits().ChecksInvariants, ReportsSnapshots: r.situations.ReportsLogs(),

		Runtime: t.Traits(), Faults: faults, Profile: t.Profile, HasSchedule: t.WrittenSchedule,
		CanTestMajority: t.CanTestMajority(),

		Basics: r.situations.Basics(), Applied: r.injector.Seen(), Played: r.outcome.Played, Misaimed: r.injector.MisaimedScenes(),
		Succeeded: r.succeeded, Snapshots: r.poller.log.counts.Snapshots, Situations: r.outcome.Situations,
		FirstDelete: r.successes.firstDelete, EndedByItself: t.EndsWithScenes() && r.injector.PlayedOut(),
		MetCrashPoint: r.injector.HasFired("crash"),
	}
	if !t.HasOnlyProgram() {
		ended.Clients, ended.ClientsMin = t.Clients, t.ClientsMin()
		ended.UsesRegisters = p.Workload.Object == history.OnRegister
		ended.SendsDeletes = slices.Contains(slices.Concat(p.Workload.Functions, t.With), history.Delete)
	}

	if !ended.ReportsSnapshots && nodelog.InstalledSnapshot.InLogs(r.dir.Files(), t.Nodes) {
		ended.Snapshots = 1 // at least
	}
	if r.successes.mayHaveTaken {
		ended.Undelivered = r.successes.undelivered()
	}
	if r.deletes != nil && (r.deletes.tombstones > 0 || !r.succeeded[history.Delete]) {
		ended.DeleteObstacle = r.deletes.obstacle
	}

	for _, play := range t.Plays {
		if !slices.Contains(ended.Scenes, play.Scene) {
			ended.Scenes = append(ended.Scenes, play.Scene)
		}
	}
	if shortener, err := cluster.SystemAs[traits.LogShortener](p.System); err == nil {
		for _, setting := range shortener.ShortLog(t.Set) {
			ended.ShortLog = append(ended.ShortLog, "--set="+setting)
		}
	}
	return ended.List()
}
