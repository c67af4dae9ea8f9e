// Package untested lists the things that a run did not test, each with a remedy. It goes by the evidence of the run, and
// not by its plan: a partition that ends before the election is no failover. It never decides a verdict.
package untested

import (
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/runner/internal/situation"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Run describes a run that has ended.
type Run struct {
	// The store.
	situation.Setup
	IsDescribed      bool
	PromisesMajority bool // in its description
	ComparesReplicas bool
	ReportsSnapshots bool
	ShortLog         []string // the flags that would shorten its log, if any are known

	// The settings.
	Runtime       traits.Runtime
	Faults        nemesis.Profile // with all kinds of fault
	Profile       string
	HasSchedule   bool // the user wrote the steps
	Clients       int  // 0 if only a workload program sent requests
	ClientsMin    int  // how many the scenes need
	UsesRegisters bool
	SendsDeletes  bool
	Scenes        []string // the planned ones
	// CanTestMajority is set if [scenes.Availability] suits the store and the clients.
	CanTestMajority bool

	// The evidence.
	situation.Basics
	Applied       nemesis.Schedule
	Played        []string
	EndedByItself bool // it had no fixed length, and needed no further play
	Misaimed      int  // the number of played scenes that took another node for the leader
	Succeeded     map[history.Func]bool
	Snapshots     int // installed ones
	Situations    []record.Situation
	// MetCrashPoint is set if a node crashed at its disk call, and not only because the wait for that was over.
	MetCrashPoint bool
	// DeleteObstacle quotes the answer that kept the default workload from testing deletes, if there was one.
	DeleteObstacle string
	// FirstDelete is when the first acknowledged delete ended, or 0.
	FirstDelete time.Duration
	// Undelivered counts the acknowledged elements of a queue that no client got.
	Undelivered int
}

const describeLeader = "If a node can name it, add `leader` to the description."

// List returns the run's omissions, the gravest first. It leaves out those that the store's size or promise rules out.
func (r Run) List() (all []record.Omission) {
	add := func(name, summary string, remedy record.Remedy) {
		all = append(all, record.Omission{Name: name, Summary: summary, Remedy: remedy})
	}
	isReplicated, mayRestart := len(r.Nodes) > 1, !r.Faults.CrashStop

	// A user's own fault may have done anything.
	doubt := ""
	if slices.ContainsFunc(r.Applied.Definitions(), func(d nemesis.Definition) bool { return !d.Maintenance }) {
		doubt = "perhaps "
	}

	// The run has tried these, so its user would take them for tested.
	if r.DeleteObstacle != "" {
		add(record.DeletesOmission, "deletes", r.deleteRemedy())
	}

	// The basic faults.
	if isReplicated && !r.Failover {
		add(record.FailoverOmission, r.describeFailover(), r.failoverRemedy())
	}
	lacksMajority := len(r.Nodes) >= 3 && !r.testedMajority()
	if lacksMajority && r.PromisesMajority {
		add("bare-majority", `the promise "available"`, r.majorityRemedy())
	}
	switch {
	case !mayRestart && len(r.Nodes) >= 3 && !r.had("kill", cluster.CanKill):
		add("lost-node", doubt+"the loss of a node", r.sceneRemedy(scenes.LockScene))
	case !mayRestart:
	case !r.restartedAllSince(0):
		add("restart", doubt+"restart of all nodes", r.sceneRemedy("kill-all-twice"))
	case !r.restartedAllSince(r.FirstDelete) && r.DeleteObstacle == "":
		add("restart", "restart after a delete", r.lateDeleteRemedy())
	}
	if len(r.Faults.Nodes) > 1 && !r.had("partition", cluster.CanCutLinks) {
		add("partitions", doubt+"partitions", r.sceneRemedy("isolate-leader-reads"))
	}

	// Every guess is wrong in a store that has no leader, so an outage must have shown that there is one.
	if r.UnreportedLeader && r.Misaimed > 0 {
		remedy := advise("Senkei had to guess the leader, and hit other nodes. %s", describeLeader)
		add("leader", "the real leader in "+textfmt.Count(r.Misaimed, "scene"), remedy)
	}

	// The followers' catching up.
	if isReplicated && r.Snapshots == 0 {
		add("snapshots", r.describeSnapshots(), r.snapshotRemedy())
	}
	if lacksMajority && !r.PromisesMajority {
		add("bare-majority", r.describeMajority(), r.majorityRemedy())
	}

	// A short run gains more from its remaining scenes than from further checks. After a minute, it is the reverse.
	isShort := r.Faults.Duration < time.Minute
	if isShort {
		all = append(all, r.unplayedScenes()...)
	}

	// The checks and the requests.
	if r.Succeeded[history.CAS] && !r.Refusal {
		add("refusals", "refusals of cas", r.refusalRemedy())
	}
	if r.Undelivered > 0 {
		add("lost-elements", "the loss of "+textfmt.Count(r.Undelivered, "element"), advise("No client got them, but "+
			"requests with an unknown outcome may have taken them. Fewer of those come with `--profile kill-all-twice`."))
	}
	if isReplicated && !r.ComparesReplicas {
		add("replicas", "replicas", advise("If a node can return its data or a hash of it, add `replicas` to the "+
			"description. The nodes' data is then compared."))
	}
	if r.UsesRegisters && !r.Succeeded[history.Delete] && r.DeleteObstacle == "" {
		add(record.DeletesOmission, "deletes", r.deleteRemedy())
	}

	// Further faults.
	if mayRestart && !r.hadPowerCut() {
		add("power-cuts", doubt+"power cuts", r.powerRemedy())
	}
	if mayRestart && !r.hadSlowDisk() {
		add("slow-disks", doubt+"slow disks", r.huntRemedy("disk", "An answer that precedes its sync seldom does harm on a fast disk."))
	}
	if mayRestart && !r.MetCrashPoint {
		add("crash-points", "crash points", r.huntRemedy("crash", "A kill seldom falls between two particular disk calls."))
	}
	if r.obstacle(swapScene) == nil && !r.had("", cluster.CanSwapAddresses) {
		add("addresses", "changed IP addresses", r.rerun("--profile="+swapScene))
	}
	if !r.had("pause", cluster.CanPause) {
		add("pauses", doubt+"pauses", r.sceneRemedy("pause-leader-reads"))
	}
	if isReplicated && !r.had("delay", cluster.CanDelay) {
		add("delays", doubt+"delays", r.sceneRemedy("delay-all-kill-leader"))
	}

	// The rest of the default run.
	if !isShort {
		all = append(all, r.unplayedScenes()...)
	}
	if missed := r.missedSituations(); missed > 0 {
		add("situations", textfmt.Count(missed, "Raft situation"), r.defaultRunRemedy(advise("Try other seeds, or `senkei hunt`.")))
	}
	if r.UnreportedLeader && r.Failover && r.Misaimed == 0 {
		remedy := advise("Senkei had to guess the leader, and could not check the elections. %s", describeLeader)
		add("situations", "perhaps Raft situations", remedy)
	}
	return all
}

// had reports whether the run had a fault of the given kind, or another that uses the capability.
func (r Run) had(kind string, can cluster.Capability) bool {
	return slices.Contains(r.Applied.Kinds(), kind) || slices.Contains(r.Applied.Needs(), can)
}

// hadPowerCut does not go by the capability, which a crash point needs even if it loses no writes.
func (r Run) hadPowerCut() bool {
	return slices.Contains(r.Applied.Kinds(), "power") || slices.ContainsFunc(r.Applied, func(s nemesis.Step) bool {
		crash, isCrash := s.Fault.(nemesis.Crash)
		return isCrash && crash.Power
	})
}

func (r Run) hadSlowDisk() bool {
	return slices.ContainsFunc(r.Applied, func(s nemesis.Step) bool {
		disk, isDisk := s.Fault.(nemesis.Disk)
		return isDisk && (disk.Trouble == cluster.DiskSlow || disk.Trouble == cluster.DiskStalled)
	})
}

// restartedAllSince reports whether all nodes were down at one time, at or after the given one.
func (r Run) restartedAllSince(since time.Duration) bool {
	stops := slices.DeleteFunc(slices.Clone(r.Applied), func(s nemesis.Step) bool {
		if restart, ok := s.Fault.(nemesis.Restart); ok {
			return restart.Order == nemesis.Rolling && len(r.Nodes) > 1
		}
		return s.Fault.Kind() != "kill" && !slices.Contains(s.Fault.Needs(), cluster.CanKill)
	})

	return slices.ContainsFunc(stops, func(last nemesis.Step) bool {
		up := slices.Clone(r.Nodes)
		for _, s := range stops {
			if s.At <= last.At && last.At <= s.At+s.For {
				up = slices.DeleteFunc(up, func(n history.NodeID) bool { return slices.Contains(s.Fault.Damage().Nodes, n) })
			}
		}
		return len(up) == 0 && last.At+last.For >= since
	})
}

// testedMajority reports whether a bare majority has served, or was given its time to. A follower that never catches up
// shows only if the majority needs it.
func (r Run) testedMajority() bool {
	switch {
	case r.CanTestMajority && slices.Contains(r.Played, scenes.Availability):
		return true
	case r.PromisesMajority && !r.Failover: // the promise covers the loss of the leader too
		return false
	case r.Faults.CrashStop:
		return r.BareMajority
	}
	return r.NeededReturnedNode
}

func (r Run) describeMajority() string {
	if r.BareMajority {
		return "bare majority after a rejoin"
	}
	return "bare majority"
}

// describeFailover allows for a failover that was too quick to show, in a store that names no leader.
func (r Run) describeFailover() string {
	if !r.ReportsLeader && len(r.Applied) > 0 && r.LongestWait < waitMin {
		return "perhaps failover"
	}
	return "failover"
}

// describeSnapshots allows for a snapshot that the store did not report.
func (r Run) describeSnapshots() string {
	mayHaveLagged := r.MissedWrites || r.Clients == 0 && len(r.Applied) > 0
	if !r.ReportsSnapshots && mayHaveLagged && len(r.ShortLog) == 0 {
		return "perhaps snapshots"
	}
	return "snapshots"
}

// unplayedScenes returns the omission of the scenes that were planned but not finished, if there are any.
func (r Run) unplayedScenes() []record.Omission {
	unplayed := r.unplayed()
	if len(unplayed) == 0 || r.Profile == scenes.MixedProfile {
		return nil
	}

	summary := fmt.Sprintf("%d of %d scenes", len(unplayed), len(r.Scenes))
	if len(r.Scenes) == 1 {
		summary = "the whole scene"
	}
	return []record.Omission{{Name: "scenes", Summary: summary, Remedy: r.unplayedRemedy(unplayed)}}
}

// unplayed returns the names of the planned scenes that were never played to their end.
func (r Run) unplayed() (names []string) {
	for _, scene := range r.Scenes {
		if !slices.Contains(r.Played, scene) {
			names = append(names, scene)
		}
	}
	return names
}

func (r Run) missedSituations() (count int) {
	for _, s := range r.Situations {
		if !s.Seen && s.Obstacle == "" {
			count++
		}
	}
	return count
}
