package runner

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file takes a run through its phases: a wait for the store's first success; the main phase, in which clients run
// under faults; the healing of all faults; a wait for the store to recover; the final reads; the tests of package
// recovery; and the last checks of a workload program. On real nodes, each phase ends as soon as it can show nothing
// more.

// PhaseDriving is the [Snapshot.Phase] until the main phase is over.
const PhaseDriving = "driving"

// unparsedTimeout is how long the first phase lasts at least, if none of the store's answers can be understood.
const unparsedTimeout = 2 * time.Second

// degradedTimeout replaces the time to recover if a node is down. The run cannot pass then, but the other nodes may
// still show a lost write.
const degradedTimeout = 5 * time.Second

// runPhases runs the workload under faults, heals the faults, waits for the store to recover, and does the final reads.
func (r *run) runPhases(ctx context.Context, p Parts) error {
	// The clients begin without faults, so that a slow start is not taken for their effect.
	if r.test.Rate > 0 {
		r.loop.Overlap(overlapMax)
	}
	main := r.phases.Main
	if followsStore(r.test) {
		main = r.loop.Steer(main, p.Workload, r.injector, r.test.Surge())
	}
	replies := r.issue(main)
	serves, err := r.awaitFirstSuccess(ctx, replies)
	if err != nil {
		return err
	}

	// In the main phase, the loop sends and records the clients' operations while the injector follows the schedule.
	var calmSince time.Duration // when the store's time to recover began, if that was before the healing
	if serves {
		r.programs.start()
		if calmSince, err = r.runMainPhase(ctx, p.Schedule); err != nil {
			return err
		}
	} else {
		r.outcome.Time = record.Duration(r.cluster.Now())
		calmSince = time.Nanosecond // the start of the run, because 0 stands for the healing
	}
	if serves || r.test.HasOnlyProgram() { // a store that failed its clients may really lack a leader
		r.noteUnseenLeader(p.Schedule)
	}

	// Stop the clients, heal every fault, and let the open operations end.
	r.loop.Issue(nil)
	r.programs.stop()
	r.stopFaults()
	quiet := func() bool { return r.loop.Open() == 0 && r.injector.Idle() }
	if err := r.drive(ctx, phaseHealing, r.cluster.Now()+healTimeout, quiet); err != nil {
		return err
	}
	if !quiet() {
		r.notef(record.ProblemNote, "faults were still there %v after the main phase: %s",
			healTimeout, strings.Join(r.injector.Held(), ", "))
		return nil
	}

	if err := r.injector.EndCrashes(); err != nil {
		return err
	}
	return r.recoverAndRead(ctx, cmp.Or(calmSince, r.cluster.Now()))
}

// noteUnseenLeader says why the polls have shown no leader by the end of the main phase. That is a problem if it has
// kept all planned faults from beginning.
func (r *run) noteUnseenLeader(planned nemesis.Schedule) {
	ownsDescription := strings.ContainsAny(r.test.System, `./\`) // a path, and not the name of a built-in store
	why := r.poller.explainUnseenLeader(ownsDescription)
	switch {
	case why == "":
	case len(planned) > 0 && len(r.injector.Attempted()) == 0:
		r.notef(record.ProblemNote, "no fault began, because no leader was seen: %s", why)
	default:
		r.notef(record.WarningNote, "No leader was seen: %s.", why)
	}
}

// stopFaults winds down the schedule. If a failed assertion has ended the main phase, the steps that are left go
// unmentioned, because they were not needed.
func (r *run) stopFaults() {
	before := len(r.injector.Missed())
	r.injector.Stop()
	if r.programs.isSpent() && r.programs.hasFailed() {
		r.needlessSteps = r.injector.Missed()[before:]
	}
}

// awaitFirstSuccess runs the clients without faults until an operation succeeds. It reports false if none does within
// the store's time to recover, or if there is no hope of it. Without clients, it waits until the nodes follow one leader.
func (r *run) awaitFirstSuccess(ctx context.Context, replies *replyCounter) (serves bool, _ error) {
	if r.test.HasOnlyProgram() {
		over := func() bool { return r.poller.hasRecovered(0) || r.nodesHaveExited() }
		err := r.drive(ctx, PhaseDriving, r.test.RecoveryTime(), over)
		return r.poller.hasRecovered(0), err
	}
	if !followsStore(r.test) {
		return true, nil
	}
	over := func() bool {
		hopeless := replies.isHopeless() && r.cluster.Now() >= unparsedTimeout
		return r.loop.Counts().OK > 0 || hopeless || r.nodesHaveExited()
	}
	err := r.drive(ctx, PhaseDriving, r.test.RecoveryTime(), over)

	// A client program's first answer is part of its start, which may take longer than the store's recovery.
	if err == nil && replies.areProgramsSilent() && !r.test.Traits().SimulatesPrograms() {
		err = r.drive(ctx, PhaseDriving, traits.ProgramStartTimeout, over)
	}
	if err == nil && replies.areProgramsSilent() && !r.nodesHaveExited() {
		r.note(record.SymptomNote, "the client program answered nothing in time, so Senkei kept killing and replacing it; "+
			"if it is only slow, raise --op-timeout in `senkei run`")
	}
	return r.loop.Counts().OK > 0, err
}

// runMainPhase injects the schedule's faults while the clients run. If the store stops serving for the whole of its
// time to recover, it ends early, and returns the time since which no fault has been in force.
//
// Test.Time becomes the time at which the phase was meant to end, or did end if that is earlier or the test of a
// promise took longer.
func (r *run) runMainPhase(ctx context.Context, s nemesis.Schedule) (calmSince time.Duration, _ error) {
	if followsStore(r.test) {
		late := r.cluster.Now().Truncate(time.Second)
		r.outcome.StartUp = record.Duration(late)
		r.outcome.Time += r.outcome.StartUp
		s = delayed(s, late)
		r.outcome.Expect = s.Expectations()
		if r.test.EndsWithScenes() {
			r.injector.EndWithScenes(late + time.Duration(r.test.TimeMin))
		}
	}
	for _, step := range s {
		r.injector.Add(step)
	}
	r.takeDiskCalls() // forget the calls of the first start, which never come again
	lostANode := func() bool { return r.injector.LostANode() || r.progress.failFast && r.hasDownNodes() }
	nothingToLearn := func() bool {
		if r.programs.isSpent() {
			return true
		}
		if !followsStore(r.test) {
			return false
		}
		if since, stalled := r.injector.Stalled(); stalled {
			calmSince = since
		}
		if r.test.Profile == "" && r.injector.Bypass() != "" { // a hunt's script cannot be played
			return true
		}
		return calmSince > 0 || r.injector.PlayedOut() || lostANode() || r.nodesHaveExited()
	}
	if err := r.drive(ctx, PhaseDriving, time.Duration(r.outcome.Time), nothingToLearn); err != nil {
		return 0, err
	}

	// A bare majority gets its whole time to recover, even if the run's time is up.
	isDecided := func() bool { return !r.injector.TestsPromise() || nothingToLearn() }
	if !isDecided() {
		limit := r.cluster.Now() + scenes.AvailabilityRunTime(r.test.RecoveryTime())
		err := r.drive(ctx, PhaseDriving, limit, isDecided)
		r.outcome.Time = record.Duration(r.cluster.Now())
		if err != nil || calmSince > 0 {
			return calmSince, err
		}
	}

	if lostANode() && r.progress.failFast && r.progress.runtimeLogsShowCrash() {
		return 0, errViolated
	}
	if now := record.Duration(r.cluster.Now()); now < r.outcome.Time {
		r.outcome.Time = now
		return calmSince, nil
	}
	// On a busy machine the fault schedule can fall behind, so that some kinds of fault are still untested when
	// the time is up. Keep the workload running until they have been tested.
	faultsTested := func() bool {
		return r.test.Traits().InProcess || r.test.MaySkipFaults() || !r.injector.Owes(r.test.Nemesis)
	}
	return 0, r.drive(ctx, PhaseDriving, r.cluster.Now()+healTimeout, faultsTested)
}

// delayed returns a copy of s in which every step that begins at a time begins later.
func delayed(s nemesis.Schedule, by time.Duration) nemesis.Schedule {
	s = slices.Clone(s)
	for i, step := range s {
		if len(step.After) == 0 {
			s[i].At += by
		}
		if step.BeginBefore > 0 {
			s[i].BeginBefore += by
		}
	}
	return s
}

// recoverAndRead waits for the store to recover from faults that were over at the time "healed", does the final
// reads, and tests whether the recovery is complete.
func (r *run) recoverAndRead(ctx context.Context, healed time.Duration) error {
	r.recordHealing(healed)
	r.outcome.Deviations = r.injector.Deviations()
	r.poller.resetBackoff()
	within := r.test.RecoveryTime()
	deadline := healed + within
	recovered := func() bool { return r.poller.hasRecovered(healed) }
	over := func() bool { return recovered() || r.nodesHaveExited() || r.hasDownNodes() }
	if err := r.drive(ctx, phaseRecovering, deadline, over); err != nil {
		return err
	}
	if isWhole, err := r.settleRemovals(ctx); !isWhole {
		r.outcome.Healed = 0 // the removal is still in force
		return err
	}

	switch r.outcome.Exited = r.nodesHaveExited(); {
	case r.outcome.Exited:
		deadline = r.cluster.Now()
	case r.hasDownNodes():
		deadline = min(deadline, r.cluster.Now()+degradedTimeout)
	case !recovered() && r.poller.namesUnknownLeader():
		r.note(record.ProblemNote, "Senkei could not tell whether the nodes agreed on a leader in the end")
	case !recovered():
		r.notef(record.SymptomNote, "%s within %v after the last fault was healed", r.poller.describeNoRecovery(), within)
	}

	serves := recovered()
	if r.test.HasOnlyProgram() {
		if err := r.compareReplicas(ctx); err != nil {
			return err
		}
	} else {
		var err error
		if serves, err = r.readAndProbe(ctx, healed, deadline); err != nil {
			return err
		}
	}

	// The last checks rely on the store, so the program is not told of a recovery that is incomplete.
	if serves && recovered() && !r.hasDownNodes() {
		if err := r.programs.awaitLastChecks(ctx); err != nil {
			return err
		}
	}
	if err := r.checkForDeadlocks(ctx, deadline); err != nil {
		return err
	}
	return r.checkNodesStayUp(ctx)
}

// readAndProbe does the final reads, compares the replicas, and gathers the evidence of a recovery that is due by the
// deadline. It reports false if every final read failed.
func (r *run) readAndProbe(ctx context.Context, healed, deadline time.Duration) (serves bool, _ error) {
	r.loop.Overlap(0)
	before, asked := r.loop.Counts().OK, r.loop.Counts().Total()
	r.baseline.BeginFinalReads()
	if len(r.outcome.Crashed) > 0 {
		r.baseline.Retire(r.outcome.Crashed)
	}
	// Time in which Senkei itself was stalled does not count against the store, so a busy machine needs more.
	margin := finalReadsMargin + (r.cluster.Now()-healed)/10
	if r.outcome.Exited {
		margin = finalReadsMargin // no stall explains that
	}
	if err := r.runFinalReads(ctx, max(deadline, r.cluster.Now())+margin); err != nil {
		return false, err
	}
	serves = r.loop.Counts().OK > before
	if serves { // if no final read succeeded, reads from each node would fail too
		if err := r.readReplicas(ctx, healed+r.recorded().SettleTime()); err != nil {
			return false, err
		}
		if err := r.checkTombstones(ctx); err != nil {
			return false, err
		}
	}
	if err := r.compareReplicas(ctx); err != nil {
		return false, err
	}
	if err := r.awaitConvergence(ctx); err != nil {
		return false, err
	}
	hasNoFinalReads := r.loop.Counts().Total() == asked
	return serves || hasNoFinalReads, r.gatherEvidence(ctx, serves, deadline)
}

// nodesHaveExited reports whether every node that serves clients has exited, and will not be restarted.
func (r *run) nodesHaveExited() bool {
	return r.inspector != nil && r.inspector.haveExited(r.clientNodes)
}

// takeDiskCalls returns the nodes' disk calls since the previous call, or nil if the cluster does not see them.
func (r *run) takeDiskCalls() []cluster.DiskCallCount {
	crasher, err := cluster.As[cluster.Crasher](r.cluster)
	if err != nil {
		return nil
	}
	return crasher.TakeDiskCalls()
}

// recordHealing records when the faults were healed (Outcome.Healed), and which restarted nodes are still not
// serving (Outcome.Unresponsive). It records nothing if Senkei itself failed to heal a fault.
func (r *run) recordHealing(now time.Duration) {
	// Healing also returns an error if a node was restarted but then exited. That is the store's failure and
	// not ours, so the fault still counts as healed.
	storeErrors := []error{cluster.ErrExited}
	// The same goes for a restarted node that never answers: we did our part by restarting it, so the fault
	// counts as healed, and the silence counts against the store. But we cannot conclude that in a run that
	// upgrades nodes, because the node may be running a new binary that never worked.
	if len(r.test.Upgrades) == 0 {
		storeErrors = append(storeErrors, cluster.ErrSilent)
	}
	left, ok := r.injector.HealedBut(storeErrors...)
	if !ok {
		return
	}
	r.outcome.Healed = record.Duration(now)
	r.outcome.Unresponsive = map[history.NodeID]record.Duration{}
	for n, since := range left {
		if r.poller.mayBeSilent(n) {
			r.outcome.Unresponsive[n] = record.Duration(since)
		}
	}
}

// followsStore reports whether the store sets the tempo of the run, and the clients adapt to the faults.
func followsStore(t record.Record) bool {
	return t.MustRecover() && !t.Verbatim
}
