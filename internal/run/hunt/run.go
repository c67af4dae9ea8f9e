package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/userimage"
	"senkei/internal/batch/tally"
	"senkei/internal/run/choices"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

// This file plays some attacks in one ordinary run, and records what became of each.

const (
	// Some runs have clients that do not wait for answers, because such clients keep asking a node that hangs.
	// They get a share of the store's best throughput, within these bounds, so that a backlog can drain.
	pacedShare                 = 0.25
	pacedRateMin, pacedRateMax = 20, 400
	// firstRate is their rate before the store has been measured. More can swamp a slow store or a busy machine.
	firstRate = 30
	// Locks get a trickle of requests. A node then recovers from its own log, with entries that are older than a lease,
	// and not from the leader's snapshot.
	lockRate, lockKeys = 30, 5
	// ownFaultTime is the length of a run for each of the description's own kinds of fault.
	ownFaultTime = 15 * time.Second
	// registerOpsPerKey is the number of operations on a register. Only the loss of a key's last write is certain to
	// show, so there must be many keys.
	registerOpsPerKey = 30
	// With the defaults of etcd 3.6 and hashicorp/raft, a node needs a snapshot once it has missed 10,000 to 20,000
	// entries. So one absence lasts for snapshotOps operations, of which few are reads, but for at most snapshotTimeMax.
	snapshotOps, snapshotTimeMax = 25_000, 35 * time.Second
	absenceReads                 = 0.1
	// replayTail is how long a run's replay goes on after its last fault.
	replayTail = 5 * time.Second
	// causeRunesMax bounds the reason why a run did not count.
	causeRunesMax = 200
	// singleNodeStartMargin is added to three times [Hunt.startTime], to give the time in which a single node must
	// serve if the description has several.
	singleNodeStartMargin = 25 * time.Second
)

var errNoService = errors.New("the store did not serve")

// run is one run of a hunt.
type run struct {
	number   int // counted from 1
	attacks  []*Attack
	plan     *runsetup.Plan
	dir      harness.Dir
	launcher runsetup.Launcher // a copy of the hunt's, with this run's settings
	// unproven is set if the cluster is a variant that the user did not describe, and that has not served yet. A variant
	// has another size or other disks.
	unproven bool
	// startLimit, if set, is how long the cluster gets to serve. A single node may wait for its peers for ever.
	startLimit time.Duration
	service    *serviceWatch

	hadCompany     bool // another run was played at the same time
	silenceNotedAt time.Time

	err      error // of the launch
	stopped  bool  // the hunt ended the launch, for a reason outside this run
	finished bool
	test     harness.Test
	result   harness.Result
}

// begin returns a run that plays attacks, which must be able to share one. No scene begins after the time limit.
func (h *Hunt) begin(ctx context.Context, attacks []*Attack, limit time.Duration) (*run, error) {
	plan, err := h.plan(ctx, attacks, limit)
	if err != nil {
		return nil, err
	}
	for _, a := range attacks {
		a.tries++
	}
	r := &run{number: len(h.runs) + 1, attacks: attacks, plan: plan, service: &serviceWatch{began: time.Now()}}
	r.dir, err = harness.NewDir(h.Store, plan.Test.Name, plan.Test.Started)
	if err != nil {
		return nil, err
	}
	r.launcher = *h.launcher
	// The disks may be the reason why an attack is undecided.
	r.launcher.Disks = h.watchesDisks && attacks[0].Status != Undecided || slices.ContainsFunc(attacks, (*Attack).needsDisks)
	isSingle := attacks[0].Nodes != h.Setup.NodeCount
	r.unproven = (isSingle || r.launcher.Disks) && !slices.ContainsFunc(h.runs, r.isProvenBy)
	if r.unproven && isSingle {
		r.startLimit = 3*h.startTime() + singleNodeStartMargin
	}
	h.runs = append(h.runs, r)
	h.Progress(fmt.Sprintf("run %d: %s on %s: %s", r.number, plan.Test.Workload,
		textfmt.Count(len(plan.Test.Nodes), "node"), describeAttacks(attacks)))
	if chosen := plan.Test.Chosen; len(chosen) > 0 {
		h.Progress(fmt.Sprintf("run %d: with %s", r.number, strings.Join(chosen, " ")))
	}
	return r, nil
}

// describeAttacks names the scenes among attacks, and counts the crash points.
func describeAttacks(attacks []*Attack) string {
	var names []string
	for _, a := range attacks {
		if a.crash == nil {
			names = append(names, a.Title())
		}
	}
	if points := len(attacks) - len(names); points > 0 {
		names = append(names, textfmt.Count(points, "crash point"))
	}
	return strings.Join(names, ", ")
}

func (r *run) hasServed() bool { return !r.service.read().servedAt.IsZero() }

// isProvenBy reports whether the other run has served on the same variant of the cluster.
func (r *run) isProvenBy(other *run) bool {
	return other.hasServed() && (other.launcher.Disks || !r.launcher.Disks) && other.attacks[0].Nodes == r.attacks[0].Nodes
}

// launch carries out the run.
func (r *run) launch(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if r.startLimit > 0 {
		giveUp := time.AfterFunc(r.startLimit, func() {
			if !r.hasServed() {
				cancel(errNoService)
			}
		})
		defer giveUp.Stop()
	}
	parts := harness.Parts{Workload: r.plan.Workload, Schedule: r.plan.Schedule}
	err := r.launcher.Run(ctx, r.plan.Test, parts, r.dir, r.service)
	if errors.Is(context.Cause(ctx), errNoService) {
		return errNoService
	}
	return err
}

// finish judges a run whose launch has returned, and records what became of its attacks.
func (h *Hunt) finish(ctx context.Context, r *run) (err error) {
	r.finished = true
	if !r.hasServed() && (r.err != nil || r.unproven) {
		return h.finishUnstarted(ctx, r)
	}
	r.test, err = h.recordReplay(r.dir)
	failure := cmp.Or(r.err, err)
	r.result, err = h.Judge(ctx, r.dir) // even after a failure, because the history may hold a violation
	if err != nil && r.result.Checks.Status != checker.Invalid {
		r.result.Checks = checker.Verdict{Summary: checker.NothingProved, Reason: err.Error()}
	}
	h.longestRun = max(h.longestRun, time.Since(r.service.began))
	h.Progress(fmt.Sprintf("run %d: %s, %s: %s", r.number, r.result.Checks.Status,
		textfmt.Count(r.result.Counts.Total(), "operation"), r.dir))
	if r.result.Checks.Status == checker.Unknown {
		h.Progress(fmt.Sprintf("run %d: %s", r.number, shortLine(tally.Reason(r.result.Checks))))
	}
	if !r.plan.Test.FailFast && !r.result.Signature.IsZero() {
		h.Progress(fmt.Sprintf("run %d: %s", r.number, r.result.Signature))
	}
	h.record(r)
	return failure
}

// finishUnstarted handles a run whose cluster did not come up.
func (h *Hunt) finishUnstarted(ctx context.Context, r *run) error {
	switch {
	case r.stopped:
		if r.err != nil && !h.hasServed() {
			// The error of an interrupted start says what the cluster was waiting for.
			h.Progress(fmt.Sprintf("run %d: the cluster had not started: %s", r.number, shortLine(r.err.Error())))
		}
	case !r.unproven && !h.hasServed(), errors.Is(r.err, harness.ErrDiskFull), errors.Is(r.err, syscall.ENOSPC):
		return r.err
	case errors.Is(r.err, userimage.ErrUnavailable):
		return r.err // no variant of the cluster can do without its image
	case !r.unproven && errors.Is(r.err, cluster.ErrExited):
		// The same cluster has started before, so the description is not to blame.
		r.result.Checks = checker.Verdict{Summary: checker.NothingProved, Reason: shortLine(r.err.Error())}
		h.Progress(fmt.Sprintf("run %d: %s", r.number, r.result.Checks.Reason))
		h.crowded = h.crowded || r.hadCompany
		h.record(r)
	case r.hadCompany:
		// The clusters may want the same subnet, or more memory than there is.
		h.Progress(fmt.Sprintf("run %d: the store did not serve beside another cluster, so runs now take turns", r.number))
		if !r.unproven {
			h.tally.AddWarning(tally.Warning{Text: "A cluster did not start beside another: " + shortLine(r.err.Error())})
		} else if cause, nodeFailed := h.explainNoService(ctx, r); nodeFailed {
			h.tally.AddWarning(tally.Warning{Text: fmt.Sprintf("A node failed before its cluster had served, in %s: %s", r.dir, cause)})
		}
		h.crowded = true
		r.tryAgain()
	case r.unproven:
		h.crowded = false // the variant was to blame
		cause, _ := h.explainNoService(ctx, r)
		h.ruleOutVariant(r, cause)
		r.tryAgain()
		if !h.hasServed() {
			h.began = time.Now() // only the next run can tell whether the store starts at all
		}
	default:
		return r.err
	}
	return nil
}

// explainNoService says why the cluster of r never served, and whether a node failed.
func (h *Hunt) explainNoService(ctx context.Context, r *run) (cause string, nodeFailed bool) {
	if r.err == nil || errors.Is(r.err, errNoService) { // the nodes may have started, and then crashed
		if result, err := h.Judge(ctx, r.dir); err == nil && len(result.Failures) > 0 {
			return shortLine(result.Failures[0].Reason), true
		}
	}
	return shortLine(cmp.Or(r.err, errNoService).Error()), errors.Is(r.err, cluster.ErrExited)
}

// outcome classifies the run.
func (r *run) outcome() tally.Outcome {
	o := tally.OutcomeOf(r.result.Checks)
	if o == tally.Starved && r.service.read().violated {
		return tally.Undecided
	}
	return o
}

// ranOutOfTimeBefore reports whether the run met its time limit, and completed no attack from the i-th on.
func (r *run) ranOutOfTimeBefore(i int) bool {
	isCompleted := func(a *Attack) bool { return slices.Contains(r.test.Played, a.Name) }
	return !slices.ContainsFunc(r.attacks[i:], isCompleted) && r.test.Time-r.test.StartUp >= r.plan.Test.Time
}

// tryAgain gives the run's attacks their turn back.
func (r *run) tryAgain() {
	for _, a := range r.attacks {
		a.tries--
	}
}

// plan returns the run that plays attacks.
func (h *Hunt) plan(ctx context.Context, attacks []*Attack, limit time.Duration) (*runsetup.Plan, error) {
	first, setup := attacks[0], h.Setup
	setup.Workload, setup.NodeCount = first.Workload, first.Nodes
	setup.Seed += uint64(len(h.runs))
	// A run that stops at one violation would hide the others.
	setup.FailFast = !h.KeepGoing && len(h.Known) == 0
	setup.Discard = setup.FailFast
	setup.Time = harness.Duration(limit.Round(time.Second))
	setup.OpsPerKey = runsetup.DecidableOpsPerKey(setup.Workload, setup.OpsPerKey)
	if first.object == history.OnRegister {
		setup.OpsPerKey = registerOpsPerKey
	}
	if order[first.stage].forcesSnapshot {
		setup.Reads = absenceReads
	}
	if first.kind != "" {
		setup.Time = min(setup.Time, harness.Duration(time.Duration(len(attacks))*ownFaultTime))
	}
	switch paced := first.isPaced() || h.System.IsRunning(); {
	case paced && first.takesLocks():
		setup.Rate, setup.Keys = lockRate, lockKeys
	case paced && !h.hasServed() && !h.System.IsRunning():
		setup.Rate = firstRate
	case paced:
		setup.Rate = min(max(math.Round(pacedShare*h.throughput()), pacedRateMin), pacedRateMax)
	}
	if most := order[first.stage].rateMax; most > 0 {
		setup.Rate = min(setup.Rate, most)
	}
	h.chooseSettings(&setup.Test, attacks)
	plan, err := setup.Plan(ctx, h.System)
	if err != nil {
		return nil, err
	}
	setup.RecordInputs(&plan.Test, h.System)
	plan.Schedule, err = h.schedule(plan.Test, plan.Runtime, attacks)
	plan.Test.Nemesis = plan.Schedule.Kinds()
	return plan, err
}

// chooseSettings draws the description's choices for a run that plays attacks. The first stages keep the defaults, and a
// crash point gets the settings under which its call was seen.
func (h *Hunt) chooseSettings(t *harness.Test, attacks []*Attack) {
	if i := slices.IndexFunc(attacks, func(a *Attack) bool { return a.call != nil }); i >= 0 {
		t.Chosen = attacks[i].call.chosen
		for _, flag := range t.Chosen {
			t.Set = append(slices.Clip(t.Set), strings.TrimPrefix(flag, "--set="))
		}
		return
	}
	first := attacks[0]
	isProven := h.hasServed() && first.Nodes == h.Setup.NodeCount
	if isProven && first.turn() > int(lockWorkload) && !h.System.IsRunning() {
		choices.DrawSettings(rand.New(rand.NewPCG(t.Seed, 4)), t, h.System.Description)
	}
}

// schedule returns the faults of a run that plays attacks. If one of them is impossible, the error says why.
func (h *Hunt) schedule(t harness.Test, rt runtimes.Runtime, attacks []*Attack) (nemesis.Schedule, error) {
	kinds, offers := systems.FaultKinds(h.System), rt.Offers(h.System)
	if attacks[0].kind != "" {
		for _, a := range attacks {
			t.Nemesis = append(t.Nemesis, a.kind)
		}
		return harness.Plan(t, kinds, offers)
	}
	guessesLeader := offers.Lacks(cluster.CanTellStatus) != nil
	rng := rand.New(rand.NewPCG(t.Seed, 3))
	var s nemesis.Schedule
	for i, a := range attacks {
		if a.crash != nil {
			s = a.appendCrashScene(s, time.Second+time.Duration(i)) // a new time marks a new scene
			continue
		}
		profile := nemesis.Profile{
			Nodes: t.Nodes, Roles: t.Roles, Kinds: kinds, Offers: offers, Hold: time.Duration(t.Hold), Skip: t.Skip,
		}
		if order[a.stage].forcesSnapshot {
			profile.Absence = h.snapshotTime()
		}
		triesEachNode := guessesLeader && a.scene().hingesOnLeader && order[a.stage].triesEachNode
		plays := 1 // the run puts off the repetitions until it has played each scene once
		if a.scene().twice {
			plays = 2
		} else if triesEachNode {
			plays = len(t.Nodes)
		}
		for play := range plays {
			firstStep := len(s)
			var err error
			if s, err = nemesis.AppendScript(s, rng, profile, a.Name); err != nil {
				return nil, err
			}
			s[firstStep].Spare = triesEachNode && play > 0 && a.tries == 0
		}
	}
	// The rate is the hunt's own choice, so a burst may exceed it. A store that was running already may have other users.
	for i := range s {
		if s[i].Load == nemesis.Burst && t.Rate > 0 && !h.System.IsRunning() {
			s[i].Load = nemesis.Flood
		}
	}
	return s, s.Offered(offers)
}

// snapshotTime returns how long an absence should last; see snapshotOps. It returns 0 if the store is too slow for
// that, even though a burst about doubles its throughput.
func (h *Hunt) snapshotTime() time.Duration {
	seconds := snapshotOps / h.throughput()
	if seconds > 2*snapshotTimeMax.Seconds() {
		return 0
	}
	return min(time.Duration(seconds)*time.Second, snapshotTimeMax)
}

// recordReplay adds the command that repeats the run in dir to its test, and returns that test. The command takes the
// faults as they happened, so it is known only after the run.
func (h *Hunt) recordReplay(dir harness.Dir) (harness.Test, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return t, err
	}
	applied, err := dir.Schedule(systems.FaultKinds(h.System))
	if err != nil {
		return t, err
	}
	var end time.Duration
	for _, step := range applied {
		end = max(end, step.At+step.For)
	}
	var text strings.Builder
	if err := nemesis.WriteSchedule(&text, applied); err != nil {
		return t, err
	}
	schedule := filepath.Join(string(dir), "schedule.yaml")
	if t.Files == nil {
		t.Files = map[string]string{}
	}
	t.Files[schedule] = text.String()
	command := h.Command.Args(t.Chosen...)
	if t.Disk != "" {
		command = command.Flag("disk", t.Disk)
	}
	t.Replay = command.Flag("runtime", t.Runtime).Flag("workload", t.Workload).Flag("nodes", len(t.Nodes)).
		Flag("rate", t.Rate).Flag("reads", t.Reads).Flag("keys", t.Keys).Flag("ops-per-key", t.OpsPerKey).
		Flag("schedule", schedule).Flag("time", (end + replayTail).Round(time.Second)).String()
	return t, dir.WriteTest(t)
}

// ruleOutVariant marks the attacks as impossible that need the same variant of the cluster as the run that failed.
func (h *Hunt) ruleOutVariant(failed *run, cause string) {
	nodes := failed.attacks[0].Nodes
	if nodes == h.Setup.NodeCount {
		h.watchesDisks = false
		h.ruleOut((*Attack).needsDisks, "on Senkei's disks: "+cause) // warnOfImpossibleFamilies reports this
		return
	}
	h.ruleOut(func(a *Attack) bool { return a.Nodes == nodes }, "with a single node: "+cause)
	h.tally.AddWarning(tally.Warning{Text: "A single node was not tested, because the store did not serve on one: " + cause})
}

// shortLine fits a reason, which may quote logs, into a line of progress.
func shortLine(reason string) string {
	return textfmt.Abridge(strings.Join(strings.Fields(reason), " "), causeRunesMax)
}

// ruleOut marks the attacks that match as impossible, unless they have been played.
func (h *Hunt) ruleOut(matches func(*Attack) bool, reason string) {
	h.Progress("some attacks are impossible: " + reason)
	for _, a := range h.attacks {
		if matches(a) && a.Status != Played && !a.isRuledOut() {
			a.Status, a.Reason = Impossible, reason
		}
	}
}

// record counts r, and updates the status of the attacks that it was to play.
func (h *Hunt) record(r *run) {
	outcome := r.outcome()
	if outcome == tally.Starved && r.stopped {
		return
	}
	if outcome == tally.Starved && hasUnusedDisks(r.test) {
		// The disk faults hit nothing, which says nothing about the run's other attacks.
		h.watchesDisks = false
		h.ruleOut((*Attack).needsDisks, unusedDisksReason)
		r.tryAgain()
		return
	}
	e := example{dir: r.dir, result: r.result, took: time.Since(r.service.began), disk: r.test.Disk}
	run := tally.Run{Outcome: outcome, Name: fmt.Sprint("run ", r.number), Seed: h.Setup.Seed + uint64(r.number-1)}
	outcome = h.count(run, e, h.needsExample(outcome, r.result))
	if outcome == tally.Violated && h.setsAside(r.result) {
		r.tryAgain() // on disks with a journal
		return
	}
	failed := outcome == tally.Violated || outcome == tally.Known
	for i, a := range r.attacks {
		h.subjects.Add(a.subject(), outcome)
		// A scene that breaks the store cannot be played to its end.
		brokeStore := failed && i == 0 && len(r.result.Faults) > 0
		completed := slices.Contains(r.test.Played, a.Name) || a.kind != "" || brokeStore
		a.record(outcome, completed, r.result.Checks)
		cutShort := failed || outcome == tally.Passed && r.ranOutOfTimeBefore(i)
		if cutShort && !completed && i > 0 {
			a.tries-- // the run did not reach it
			continue
		}
		// A store that stumbles once must not make the openings wait for their next turn.
		isOwed := a.Status == Undecided || a.Status != Played && a.stage <= lockWorkload
		if isOwed && !a.retried {
			a.tries--
			a.retried = true
		}
	}
	if !h.hasFound() && len(r.test.DiskCalls) > 0 {
		applied, _ := r.dir.Schedule(systems.FaultKinds(h.System)) // recordReplay has reported any error
		h.learnCrashPoints(r, applied)
	}
}

const unusedDisksReason = "the nodes write nothing to their data folder"

// hasUnusedDisks reports whether the recorded run t showed that no fault of a disk can affect the store.
func hasUnusedDisks(t harness.Test) bool { return len(t.DisksUnused) > 0 && len(t.DiskCalls) == 0 }
