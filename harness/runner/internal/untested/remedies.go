package untested

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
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
func advise(format string, args ...any) record.Remedy {
	return record.Remedy{Advice: fmt.Sprintf(format, args...)}
}

// rerun returns the remedy of repeating the run with other flags. Every store can follow it, so it is the only kind of
// remedy that may be recommended.
func (r Run) rerun(flags ...string) record.Remedy {
	advice := fmt.Sprintf("Run with `%s`", cmdline.Command{}.Args(flags...))
	if slices.Contains(flags, record.DefaultRunFlag) {
		advice += ", and without `--time`"
	}
	return record.Remedy{Advice: advice + ".", Flags: flags, Recommended: !r.isOneOfMany()}
}

// isOneOfMany reports whether the run gains most from further seeds. A seed of the profile mixed leaves most kinds of fault
// to the others, and a simulated schedule meets another state of the store in each.
func (r Run) isOneOfMany() bool {
	return r.Runtime.SimulatesPrograms() && (r.HasSchedule || r.Profile == scenes.MixedProfile)
}

// obstacle returns the reason why the run's cluster cannot have the scene, or nil if it can.
func (r Run) obstacle(scene string) error {
	_, err := scenes.Script(rand.New(rand.NewPCG(0, 0)), r.Faults, scene)
	return err
}

// sceneRemedy returns the remedy for an omission that the given default scene would test.
func (r Run) sceneRemedy(scene string) record.Remedy {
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
func (r Run) defaultRunRemedy(fallback record.Remedy) record.Remedy {
	if r.obstacle("isolate-leader-reads") != nil && r.obstacle("kill-all-twice") != nil {
		return fallback
	}

	var flags []string
	if r.Runtime.InProcess {
		flags = append(flags, "--whole-program")
	}
	isShort := r.Faults.Duration < time.Minute
	if r.Profile != nemesis.DefaultMix || isShort {
		flags = append(flags, record.DefaultRunFlag)
	}
	if r.lacksClients() {
		flags = append(flags, fmt.Sprint("--clients=", r.ClientsMin))
	}

	switch {
	case len(flags) > 0:
		return r.rerun(flags...)
	case r.lackedTime():
		return r.rerun(r.moreTime())
	}
	return fallback
}

func (r Run) isWholeDefaultRun() bool {
	return r.Profile == nemesis.DefaultMix && r.Faults.Duration >= time.Minute
}

// lacksClients reports whether some node lacks the reader and the writer that the scenes need.
func (r Run) lacksClients() bool { return r.Clients > 0 && r.Clients < r.ClientsMin }

// lackedTime reports whether a longer run would play more of the scenes.
func (r Run) lackedTime() bool {
	neverFailsOver := !r.Failover && r.LongestWait >= waitMin && r.Faults.Duration >= time.Minute
	isStuck := neverFailsOver || r.LongestOutage > outageMax

	// After a crash for good, many scenes lack nodes.
	return len(r.unplayed()) > 0 && !isStuck && !r.EndedByItself && !r.Faults.CrashStop && r.Faults.Duration < runTimeMax
}

// moreTime returns the flag for a run in which all scenes fit, at this run's pace.
func (r Run) moreTime() string {
	if r.Profile == nemesis.DefaultMix && r.Faults.Duration < scenes.LongRunTime {
		return record.DefaultRunFlag
	}

	played := max(1, len(r.Scenes)-len(r.unplayed()))
	needed := r.Faults.Duration * time.Duration(len(r.Scenes)) / time.Duration(played)
	return fmt.Sprintf("--time=%dm", min(needed+time.Minute, runTimeMax)/time.Minute)
}

func (r Run) unplayedRemedy(unplayed []string) record.Remedy {
	remedy := advise("`senkei hunt` gives each scene its own time.")
	if r.lackedTime() {
		remedy = r.rerun(r.moreTime())
		remedy.Recommended = 4*len(unplayed) > len(r.Scenes) // otherwise a hunt adds more
	}
	remedy.Advice = fmt.Sprintf("The run did not finish %s. %s", strings.Join(unplayed, ", "), remedy.Advice)
	return remedy
}

func (r Run) failoverRemedy() record.Remedy {
	// The default scenes wait for a takeover, but only for a share of the run.
	wholeRun := r.sceneRemedy("isolate-leader-reads")

	if hitLeader := r.LongestWait >= waitMin || r.ReportsLeader && r.LongestWait > 0; hitLeader {
		remedy := r.takeoverRemedy(wholeRun)
		remedy.Advice = fmt.Sprintf("No node took over within %s. %s", textfmt.Duration(r.LongestWait), remedy.Advice)
		return remedy
	}

	isBestRun := r.isWholeDefaultRun() || len(wholeRun.Flags) == 0
	if !r.ReportsLeader && isBestRun && len(r.Applied) > 0 {
		return advise("If the store has a leader, add `leader` to the description.")
	}
	return wholeRun
}

// takeoverRemedy returns the remedy for faults that held the leader, but ended before another node took over. The store may
// have no failover at all, so longer faults are never recommended, apart from those of the default scenes.
func (r Run) takeoverRemedy(wholeRun record.Remedy) record.Remedy {
	// The default scenes give up before the time to recover is over.
	longerFaults := "raise `times.hold` in the description"
	switch {
	case r.HasSchedule || !r.IsDescribed:
		longerFaults = "make both the fault and the run longer"
	case r.Faults.Recover < 2*r.LongestWait:
		longerFaults = "raise `times.hold` and `times.recover` in the description"
	}

	switch {
	case len(r.Nodes) == 2:
		return advise("If the store needs a majority, run with `--nodes 3`. If its standby is only slow, %s.", longerFaults)
	case len(wholeRun.Flags) == 0 || r.isWholeDefaultRun() || r.LongestWait >= electionTimeMax:
		return advise("If the store does fail over, %s.", longerFaults)
	}

	// The steps of a schedule are equally short in every seed.
	wholeRun.Recommended = wholeRun.Recommended || r.HasSchedule
	return wholeRun
}

func (r Run) majorityRemedy() record.Remedy {
	switch {
	case r.Clients == 0:
		return advise("Only Senkei's clients can test this, and the promise `available`. Describe `objects`, and run a workload on them.")
	case r.Faults.CrashStop:
		return advise("Schedule a kill of %s.", textfmt.Count((len(r.Nodes)-1)/2, "node"))
	case !r.CanTestMajority && !r.lacksClients():
		return advise("The default scenes test this only for a store that keeps its data. With locks, it must also promise `available`.")
	}
	return r.sceneRemedy(scenes.Availability)
}

// snapshotRemedy asks for the two things that a snapshot takes: a short log, and a follower that misses writes.
func (r Run) snapshotRemedy() record.Remedy {
	scene := r.sceneRemedy(snapshotScene)
	if slices.Contains(r.Played, snapshotScene) && !r.ReportsSnapshots {
		scene.Flags = nil
	}

	switch {
	case r.ReportsSnapshots || r.obstacle(snapshotScene) != nil:
		return scene
	case len(r.ShortLog) > 0:
		return r.rerun(slices.Concat(r.ShortLog, scene.Flags)...)
	}
	return advise("Senkei cannot see this store's snapshots. If it takes any, make it keep only about 20 entries of its log. "+
		"Then run with `--profile %s`, and search the nodes' logs for an installed snapshot.", snapshotScene)
}

func (r Run) refusalRemedy() record.Remedy {
	if r.FailedCAS && r.IsDescribed {
		return advise("A `fail` is not checked. If the answer to a conflict of cas has the value that it found, " +
			"describe it as `refused`, with that `value`.")
	}
	return advise("No compare-and-set found another value. Use more --clients, or fewer --keys.")
}

func (r Run) deleteRemedy() record.Remedy {
	switch {
	case r.DeleteObstacle != "":
		remedy := advise("%s Deletes are tested if the store allows them, and a deleted key reads as `absent`. "+
			"`--workload register` sends none.", textfmt.Sentence(r.DeleteObstacle))
		remedy.Flags = []string{"--workload=register"} // for [record.SearchFlags]
		return remedy
	case r.SendsDeletes:
		return advise("No delete succeeded. If the report shows no error of a delete, run longer.")
	}
	return advise("This run sent no deletes. `--workload delete` does, if the store's description has `delete`.")
}

// lateDeleteRemedy returns the remedy for a run in which all nodes restarted only before the first delete.
func (r Run) lateDeleteRemedy() record.Remedy {
	const cause = "All nodes restarted only before the first delete, so no deleted key could come back."
	if r.HasSchedule {
		return advise("%s Restart them again later.", cause)
	}
	return advise("%s `--profile kill-all-twice` restarts them throughout the run.", cause)
}

func (r Run) powerRemedy() record.Remedy {
	if r.Runtime.External || slices.Contains(r.Faults.Skip, "power") {
		return r.sceneRemedy("power-cut-all-twice")
	}
	return advise("Only a power cut loses unsynced writes. Run with `--profile power-cut-all-twice`.")
}

// huntRemedy returns the remedy for a kind of disk fault that only a hunt aims well. why says what the run could not show.
func (r Run) huntRemedy(kind, why string) record.Remedy {
	if r.Runtime.External {
		return advise("%s A hunt tests this only if Senkei starts the nodes.", why)
	}

	// This run's offers do not tell what a hunt can do, because only a run with such faults gets the disks for them.
	hunt := r.Faults
	hunt.Offers = nil
	k, err := hunt.Kinds.Named(kind)
	if err == nil {
		err = hunt.Lacks(k)
	}
	if err != nil {
		return advise("%s A hunt tests this, but the fault `%s` is not possible here (%v).", why, kind, err)
	}
	return advise("%s `senkei hunt` tests this.", why)
}
