package seedsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// This file draws the settings of one seed of a sweep, and runs it.

// rates are the operations per second that a seed draws from. A run's cost grows with its rate, so most are low. The
// high ones fill logs and queues.
var rates = append(slices.Repeat([]float64{20}, 15), 50, 50, 50, 100, 200)

// lengths are the virtual times that a seed draws from. Most runs are long, because a run's start and its final checks
// cost as much as 20 s of faults. But some violations, such as a replica that never catches up, show only when a run
// ends, and short runs have more ends.
var lengths = []time.Duration{15 * time.Second, 30 * time.Second, time.Minute, time.Minute, time.Minute}

// longValuesLengthMax bounds a run with the longest values. Those cost several times as much as numbers, and fill logs
// and pages soon enough.
const longValuesLengthMax = 20 * time.Second

// opsMax shortens the runs with high rates, which would otherwise take most of the time. None gets less than lengths[0].
const opsMax = 3000

// An opening is cheap, but leaves even a slow store the time to recover from its scene.
const (
	openingRate = 20
	openingTime = 30 * time.Second
)

// singleNodeOneIn says how many seeds there are for each one with a single node.
const singleNodeOneIn = 6

// singleNodeWait is the virtual time in which a single node must serve. It has no peers to wait for, only its own election.
const singleNodeWait = 10 * time.Second

// lastingOutageOneIn says how many seeds there are for each one that is long enough to outlast the time to recover.
const lastingOutageOneIn = 10

// lastingOutageRate is the rate of such a seed. Most of its time is a wait without further faults.
const lastingOutageRate = 5

// runSeed draws the open settings of the sweep from a seed, and carries out the run. It adds to seed.Untested.
//
// The order of the draws decides the run of each seed, and so must not change.
func (s *sweeper) runSeed(ctx context.Context, seed *SeedRun) (*experiment.Run, error) {
	rng := rand.New(rand.NewPCG(seed.Seed, 4)) // the workload has stream 1 of the seed, and the faults have stream 3
	setup := s.Setup
	setup.Seed = seed.Seed

	rate, length := s.drawLoad(rng, setup)
	setup.Rate = cmp.Or(setup.Rate, rate)
	setup.Time = cmp.Or(setup.Time, harness.Duration(length))

	if offset := seed.Seed - s.First; offset < uint64(len(s.Openings)) {
		return s.runOpening(ctx, setup, s.Openings[offset])
	}
	if failed, err := s.probeAvailability(ctx, setup); failed != nil || err != nil {
		return failed, err
	}

	isAlone := rng.IntN(singleNodeOneIn) == 0 && s.Resizable && s.canRestartNodes()
	setup.Workload = s.drawWorkload(rng)
	if workload, _ := usage.FindWorkload(setup.Workload); workload.Object == history.OnRegister {
		runsetup.DrawWorkload(rng, &setup.Test)
	}
	runsetup.DrawSettings(rng, &setup.Test, s.system)

	if setup.ValueBytes != s.Setup.ValueBytes {
		failed, warning, err := s.probeValues(ctx, setup)
		if failed != nil || err != nil {
			return failed, err
		}
		if warning != "" {
			setup.Test = runsetup.WithoutLongValues(setup.Test)
			seed.Untested = append(seed.Untested, warning)
		}
	}

	mayShorten := s.Setup.Time == 0 && rate != lastingOutageRate
	if setup.ValueBytes == runsetup.ValueBytesMax && mayShorten {
		setup.Time = min(setup.Time, harness.Duration(longValuesLengthMax))
	}

	if isAlone {
		if r := s.runAlone(ctx, seed, setup); r != nil {
			return r, nil
		}
	}
	return s.runAtBearableRate(ctx, seed, setup)
}

// runOpening carries out a run that plays only the given scene.
func (s *sweeper) runOpening(ctx context.Context, setup runsetup.Options, scene string) (*experiment.Run, error) {
	setup.Profile = scene
	setup.Rate = openingRate
	setup.Time = harness.Duration(openingTime)
	if scene == scenes.Availability {
		setup.Time = harness.Duration(scenes.AvailabilityRunTime(setup.RecoveryTime()))
	}
	return s.runSetup(ctx, setup)
}

// probeAvailability tests the promise that a majority serves, before the first of several seeds. It returns a run if that
// must be reported in the place of the seed. A sweep with openings has chosen its own scenes.
func (s *sweeper) probeAvailability(ctx context.Context, setup runsetup.Options) (failed *experiment.Run, _ error) {
	isFirst := setup.Seed == s.First && s.Last != s.First && len(s.Openings) == 0
	if !isFirst || !s.hasOutages() || setup.HasOnlyProgram() {
		return nil, nil
	}

	r, err := s.runOpening(ctx, setup, scenes.Availability)
	switch {
	case errors.As(err, new(usage.Error)): // the scene is skipped, or does not suit the store
		return nil, nil
	case err != nil:
		return nil, err
	}
	if o := tally.OutcomeOf(r.Result.Checks); o == tally.Passed || o == tally.Inconclusive {
		r.Discard()
		return nil, nil
	}
	return r, nil
}

// hasOutages reports whether the sweep tests the promise that a majority serves on its own.
func (s *sweeper) hasOutages() bool {
	d := s.system.Description
	isPromised := s.Setup.MajorityServes || d != nil && d.MajorityServes()
	return isPromised && s.Setup.Profile == scenes.MixedProfile
}

// canRestartNodes reports whether the store's promise lets a killed node return. If not, a single node could never crash,
// and its seeds would test next to nothing.
func (s *sweeper) canRestartNodes() bool {
	d := s.system.Description
	return d == nil || d.Promise.Crash.String() != record.CrashStop
}

// runAlone carries out a run on a single node. The user has not described that cluster, so it may well not work. runAlone
// then returns no run, and says why in seed.Untested.
func (s *sweeper) runAlone(ctx context.Context, seed *SeedRun, setup runsetup.Options) *experiment.Run {
	giveUp := func(reason string) *experiment.Run {
		const warning = "Some seeds were not tested on a single node, because the store did not serve on one: "
		seed.Untested = append(seed.Untested, warning+textfmt.Sentence(reason))
		return nil
	}

	isDescribed := setup.NodeCount == 1
	if !isDescribed {
		s.singleNodeProbe.Do(func() { s.singleNodeLack = s.probeSingleNode(ctx) })
		if s.singleNodeLack != "" {
			return giveUp(s.singleNodeLack)
		}
	}

	setup.NodeCount = 1
	setup.Skip = slices.Concat(setup.Skip, s.requestsWithUndo()) // they may remove the only member

	r, err := s.runAtBearableRate(ctx, seed, setup)
	switch {
	case errors.As(err, new(usage.Error)) || ctx.Err() != nil: // the faults need more nodes
		return nil
	case err != nil:
		return giveUp(err.Error())
	case isDescribed || r.Result.Counts.OK > 0 || r.TimedOut():
		return r
	}

	// A fault may have broken the node before its first success. If it serves without faults, it is a cluster like any other.
	if len(r.Result.Failures) > 0 {
		if calm, err := s.run(ctx, r.Spec.Plain(time.Duration(r.Spec.Test.Time), nil)); err == nil {
			r.AddCrossCheck(calm)
			if calm.Result.Counts.OK > 0 || calm.TimedOut() { // in doubt, the failure counts
				return r
			}
		}
	}
	r.Discard()
	return giveUp(r.BriefReason())
}

// probeSingleNode makes a short run without faults on a single node. If that does not serve, it says why. In doubt, it
// returns "", and leaves the question to the seeds.
func (s *sweeper) probeSingleNode(ctx context.Context) (lack string) {
	setup := s.Setup
	setup.Seed, setup.NodeCount = probeSeed, 1
	setup.Rate, setup.Time = openingRate, harness.Duration(openingTime)
	plan, err := setup.Plan(ctx, s.system)
	if err != nil {
		return ""
	}
	setup.RecordInputs(&plan.Test, s.system)
	plan.Test.Recover = harness.Duration(singleNodeWait)

	r, err := s.run(ctx, plan.Spec().Plain(time.Second, nil))
	if err != nil {
		return ""
	}
	defer r.Discard()

	switch {
	case r.Result.Counts.OK > 0 || r.TimedOut():
		return ""
	case r.Result.Counts.Total() == 0 || showsNodeFailure(r):
		return r.BriefReason()
	}
	return fmt.Sprintf("no operation succeeded within %v", singleNodeWait)
}

// requestsWithUndo returns the names of the store's maintenance requests that have an undo.
func (s *sweeper) requestsWithUndo() (names []string) {
	if s.system.Description == nil {
		return nil
	}
	for _, d := range s.system.Description.MaintenanceDefinitions() {
		if !d.Momentary {
			names = append(names, d.Name)
		}
	}
	return names
}

// extensions lists the workloads that do all that "register" does, and more. The last does the most.
var extensions = []string{workloads.Delete().Name, workloads.LastingWatch().Name}

// FurtherWorkloads returns the names of those extensions of the workload "register" that sys supports.
func FurtherWorkloads(sys systems.System) (names []string) {
	for _, w := range sys.SupportedWorkloads() {
		if slices.Contains(extensions, w.Name) {
			names = append(names, w.Name)
		}
	}
	return names
}

// drawWorkload gives a quarter of the seeds to any of w.OtherWorkloads. Another half go to the last of the extensions
// among them, if there is one.
func (w Sweep) drawWorkload(rng *rand.Rand) string {
	quarter := rng.IntN(4)
	if quarter == 0 && len(w.OtherWorkloads) > 0 {
		return w.OtherWorkloads[rng.IntN(len(w.OtherWorkloads))]
	}
	for _, extension := range slices.Backward(extensions) {
		if quarter >= 2 && slices.Contains(w.OtherWorkloads, extension) {
			return extension
		}
	}
	return w.Setup.Workload
}

// drawLoad draws the rate and the length of a run.
func (s *sweeper) drawLoad(rng *rand.Rand, setup runsetup.Options) (rate float64, length time.Duration) {
	rate = cmp.Or(setup.Rate, rates[rng.IntN(len(rates))])
	length = lengths[rng.IntN(len(lengths))]
	if s.hasOutages() && rng.IntN(lastingOutageOneIn) == 0 {
		return lastingOutageRate, scenes.OutageRunTime(setup.RecoveryTime())
	}
	return rate, max(lengths[0], min(length, time.Duration(opsMax/rate)*time.Second))
}

// runAtBearableRate carries out a run. If the store hardly serves at a rate that the seed drew, the run is repeated at
// the lowest rate: the clients do not wait for answers, so a slow store never works off its backlog.
func (s *sweeper) runAtBearableRate(ctx context.Context, seed *SeedRun, setup runsetup.Options) (*experiment.Run, error) {
	r, err := s.runSetup(ctx, setup)
	mayLowerRate := s.Setup.Rate == 0 && setup.Rate > rates[0]
	if err != nil || !mayLowerRate {
		return r, err
	}
	if v := r.Result.Checks; tally.OutcomeOf(v) != tally.Inconclusive || v.Remedy != checker.MoreService {
		return r, nil
	}
	r.Discard()

	drawn := setup.Rate
	setup.Rate = rates[0]
	r, err = s.runSetup(ctx, setup)
	if err == nil && tally.OutcomeOf(r.Result.Checks) != tally.Inconclusive { // otherwise the rate was not the cause
		seed.Untested = append(seed.Untested, fmt.Sprintf("Some seeds were repeated with %v operations a second, because "+
			"the store hardly served at their own rate, such as %v.", setup.Rate, drawn))
	}
	return r, err
}

// runSetup plans the faults of a seed, and carries out its run.
func (s *sweeper) runSetup(ctx context.Context, setup runsetup.Options) (*experiment.Run, error) {
	if s.RateMax > 0 {
		setup.Rate = min(setup.Rate, s.RateMax)
	}

	command := s.Command
	if n := runsetup.DecidableOpsPerKey(setup.Workload, setup.OpsPerKey); n != setup.OpsPerKey {
		setup.OpsPerKey = n
		command = command.Flag("ops-per-key", n)
	}

	plan, err := setup.Plan(ctx, s.system)
	if err != nil {
		return nil, err
	}
	setup.RecordInputs(&plan.Test, s.system)
	plan.Test.Replay = repeatCommand(command, plan.Test).String()
	return s.run(ctx, plan.Spec())
}

// repeatCommand extends the command that names the store to the one that makes the run t.
func repeatCommand(command cmdline.Command, t harness.Test) cmdline.Command {
	for _, c := range runsetup.ChoicesOf(t) {
		command = command.Flag(c.Flag, c.Value)
	}
	if t.Disk != "" {
		command = command.Flag("disk", t.Disk)
	}
	if len(t.Skip) > 0 {
		command = command.Flag("skip", strings.Join(t.Skip, ","))
	}
	command = command.Flag("runtime", t.Runtime)
	if t.Profile != "" { // otherwise the command names a schedule
		command = command.Flag("profile", scenes.Name(t.Profile))
	}
	return command.Flag("workload", t.Workload).
		Flag("nodes", len(t.Nodes)).Flag("rate", t.Rate).Flag("time", time.Duration(t.Time)).Flag("seed", t.Seed)
}

// run makes one of the runs of a seed.
func (s *sweeper) run(ctx context.Context, spec experiment.Spec) (*experiment.Run, error) {
	return s.loop.Runner.Run(ctx, spec, experiment.NopObserver{})
}
