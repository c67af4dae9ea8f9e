package untested

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/harness/report"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

const (
	snapshotScene = "kill-follower-twice"
	swapScene     = "swap-all-addresses"
)

const (
	// waitMin is the shortest wait for a failover which shows that a fault has hit an unreported leader.
	waitMin = time.Second
	// electionTimeMax is the wait after which a store probably has no failover at all.
	electionTimeMax = 12 * time.Second
	// outageMax is the longest outage that slow elections explain.
	outageMax = 30 * time.Second
	// runTimeMax is the length beyond which no more time is advised. A scene that has not succeeded by then hardly will.
	runTimeMax = 5 * time.Minute
)

// advise returns a remedy that the user may be unable to follow, or that may not help.
func advise(format string, args ...any) report.Remedy {
	return report.Remedy{Advice: fmt.Sprintf(format, args...)}
}

// rerun returns the remedy of repeating the run with other flags.
func rerun(flags ...string) report.Remedy {
	return report.Remedy{Advice: fmt.Sprintf("Run with `%s`.", cmdline.Command{}.Args(flags...)), Flags: flags, Recommended: true}
}

// edit returns the remedy of changing the description.
func (r Run) edit(advice string) report.Remedy {
	return report.Remedy{Advice: advice, Recommended: r.IsDescribed}
}

// obstacle returns the reason why the run's cluster cannot have the scene, or nil if it can.
func (r Run) obstacle(scene string) error {
	_, err := nemesis.Script(rand.New(rand.NewPCG(0, 0)), r.Faults, scene)
	return err
}

// sceneRemedy returns the remedy for an omission that the given default scene would test.
func (r Run) sceneRemedy(scene string) report.Remedy {
	if r.Runtime.External {
		return advise("Define such a fault under `faults` in the description and schedule it, or let Senkei start the nodes.")
	}
	if err := r.obstacle(scene); err != nil {
		return advise("The scene %s tests this, but is not possible here (%v).", scene, err)
	}
	return r.defaultRunRemedy(advise("The scene for this can run alone, with `--profile %s`.", scene))
}

// defaultRunRemedy returns the change that gives the store a whole default run. It returns the fallback if the store
// has had one, or would gain nothing from it.
func (r Run) defaultRunRemedy(fallback report.Remedy) report.Remedy {
	if r.obstacle("isolate-leader-reads") != nil && r.obstacle("kill-all-twice") != nil {
		return fallback
	}

	var flags []string
	if r.Runtime.InProcess {
		flags = append(flags, "--whole-program")
	}
	if r.Profile != nemesis.DefaultMix {
		flags = append(flags, "--profile="+nemesis.DefaultMix)
	}
	if r.lacksClients() {
		flags = append(flags, fmt.Sprint("--clients=", r.ClientsMin))
	}
	if r.Faults.Duration < time.Minute {
		flags = append(flags, "--time=1m")
	}

	switch {
	case len(flags) > 0:
		return rerun(flags...)
	case r.lackedTime():
		return rerun(r.moreTime())
	}
	return fallback
}

// lacksClients reports whether some node lacks the reader and the writer that the scenes need.
func (r Run) lacksClients() bool { return r.Clients > 0 && r.Clients < r.ClientsMin }

// lackedTime reports whether a longer run would play more of the scenes.
func (r Run) lackedTime() bool {
	neverFailsOver := !r.Failover && r.LongestWait >= waitMin && r.Faults.Duration >= time.Minute
	isStuck := neverFailsOver || r.LongestOutage > outageMax

	// After a crash for good, many scenes lack nodes.
	return len(r.unplayed()) > 0 && !isStuck && !r.Faults.CrashStop && r.Faults.Duration < runTimeMax
}

// moreTime returns the flag for a run in which all scenes fit, at this run's pace.
func (r Run) moreTime() string {
	played := max(1, len(r.Scenes)-len(r.unplayed()))
	needed := r.Faults.Duration * time.Duration(len(r.Scenes)) / time.Duration(played)
	return fmt.Sprintf("--time=%dm", min(needed+time.Minute, runTimeMax)/time.Minute)
}

func (r Run) unplayedRemedy(unplayed []string) report.Remedy {
	remedy := advise("`senkei hunt` gives each scene its own time.")
	if r.lackedTime() {
		remedy = rerun(r.moreTime())
		remedy.Recommended = 4*len(unplayed) > len(r.Scenes) // otherwise a hunt adds more
	}
	remedy.Advice = fmt.Sprintf("The run did not finish %s. %s", strings.Join(unplayed, ", "), remedy.Advice)
	return remedy
}

func (r Run) failoverRemedy() report.Remedy {
	hitLeader := r.LongestWait >= waitMin || r.ReportsLeader && r.LongestWait > 0
	tooShort := fmt.Sprintf("No node took over within %s", textfmt.Duration(r.LongestWait))

	// The default scenes wait for a takeover, but only for a share of the run.
	wholeRun := r.sceneRemedy("isolate-leader-reads")
	isDefault := r.Profile == nemesis.DefaultMix
	isShortDefault := isDefault && r.Faults.Duration < time.Minute
	isBestRun := isDefault && !isShortDefault || !wholeRun.Recommended

	// They also give up before the time to recover is over.
	times := "`times.hold`"
	if r.Faults.Recover < 2*r.LongestWait {
		times += " and `times.recover`"
	}

	switch {
	case len(r.Nodes) == 2 && hitLeader:
		wait := times + " in the description"
		if r.HasSchedule {
			wait = "the step's `for`"
		}
		return advise("%s. If the store needs a majority, run with `--nodes 3`. If its standby is only slow, raise %s.",
			tooShort, wait)
	case hitLeader && r.HasSchedule:
		return report.Remedy{Advice: tooShort + ": raise the step's `for`.", Recommended: true}
	case r.LongestWait >= electionTimeMax:
		return advise("%s. If the store does fail over, raise %s in the description.", tooShort, times)
	case hitLeader && r.IsDescribed && !isShortDefault:
		return r.edit(tooShort + ": raise " + times + " in the description.")
	case !r.ReportsLeader && isBestRun && len(r.Applied) > 0:
		return r.edit("If the store has a leader, add `leader` to the description.")
	}
	return wholeRun
}

func (r Run) majorityRemedy() report.Remedy {
	switch {
	case r.Clients == 0:
		return advise("Only Senkei's clients can test this, and the promise `available`. Describe `objects`, and run a workload on them.")
	case r.Faults.CrashStop:
		return advise("Schedule a kill of %s.", textfmt.Count((len(r.Nodes)-1)/2, "node"))
	case !r.CanTestMajority && !r.lacksClients():
		return advise("The default scenes test this only for a store that keeps its data. With locks, it must also promise `available`.")
	}
	return r.sceneRemedy(nemesis.AvailabilityScene)
}

// snapshotRemedy asks for the two things that a snapshot takes: a short log, and a follower that misses writes.
func (r Run) snapshotRemedy() report.Remedy {
	scene := r.sceneRemedy(snapshotScene)
	if slices.Contains(r.Played, nemesis.SceneID(snapshotScene)) && !r.ReportsSnapshots {
		scene.Flags = nil
	}

	switch {
	case r.ReportsSnapshots || r.obstacle(snapshotScene) != nil:
		return scene
	case len(r.ShortLog) > 0:
		return rerun(slices.Concat(r.ShortLog, scene.Flags)...)
	}
	return advise("Senkei cannot see this store's snapshots. If it takes any, make it keep only about 20 entries of its log. "+
		"Then run with `--profile %s`, and search the nodes' logs for an installed snapshot.", snapshotScene)
}

func (r Run) refusalRemedy() report.Remedy {
	if r.FailedCAS && r.IsDescribed {
		return r.edit("Describe a conflict of cas as `refused`, with its `value`: a `fail` is not checked.")
	}
	return advise("No compare-and-set found another value. Use more --clients, or fewer --keys.")
}

func (r Run) deleteRemedy() report.Remedy {
	if r.DeleteObstacle != "" {
		return advise("%s Deletes are tested if the store allows them, and a deleted key reads as `absent`. "+
			"`--workload register` sends none.", textfmt.Sentence(r.DeleteObstacle))
	}
	return advise("If the store has deletes, describe `delete`. The default workload then sends some if the " +
		"store promises linearizability, and `--workload delete` sends many.")
}

func (r Run) powerRemedy() report.Remedy {
	if r.Runtime.External || slices.Contains(r.Faults.Skip, "power") {
		return r.sceneRemedy("power-cut-all-twice")
	}
	return advise("Only a power cut loses unsynced writes. Run with `--profile power-cut-all-twice`.")
}
