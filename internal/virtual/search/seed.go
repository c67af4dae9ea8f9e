package search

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
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/batch/tally"
	"senkei/internal/run/choices"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file draws the settings of one seed of a sweep, and runs it.

// rates are the operations per second that a seed draws from. A run's cost grows with its rate, so most are low. The
// high ones fill logs and queues.
var rates = append(slices.Repeat([]float64{20}, 15), 50, 50, 50, 100, 200)

// lengths are the virtual times that a seed draws from. Some violations, such as a replica that never catches up, show
// only when a run ends, and short runs have more ends. Long ones have long logs.
var lengths = []time.Duration{15 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute}

// opsMax shortens the runs with high rates, which would otherwise take most of the time. None gets less than lengths[0].
const opsMax = 1500

// An opening is cheap, but leaves even a slow store the time to recover from its scene.
const (
	openingRate = 20
	openingTime = 30 * time.Second
)

// singleNodeOneIn says how many seeds there are for each one with a single node.
const singleNodeOneIn = 6

// lastingOutageOneIn says how many seeds there are for each one that is long enough to outlast the time to recover.
const lastingOutageOneIn = 10

// runSeed draws the open settings of w from the seed, and carries out the run.
func (s *Search) runSeed(ctx context.Context, w Sweep, seed uint64) (*Run, error) {
	rng := rand.New(rand.NewPCG(seed, 4)) // the workload has stream 1 of the seed, and the faults have stream 3
	setup := w.Setup
	setup.Seed = seed
	rate, length := s.drawLoad(rng, setup)
	setup.Rate = cmp.Or(setup.Rate, rate)
	setup.Time = cmp.Or(setup.Time, harness.Duration(length))
	if offset := seed - w.First; offset < uint64(len(w.Openings)) {
		setup.Profile = w.Openings[offset]
		setup.Rate, setup.Time = openingRate, harness.Duration(openingTime)
		return s.runSetup(ctx, setup, w.Command)
	}
	single := rng.IntN(singleNodeOneIn) == 0 && w.Resizable
	setup.Workload = w.drawWorkload(rng)
	if workload, _ := usage.FindWorkload(setup.Workload); workload.Object == history.OnRegister {
		choices.DrawWorkload(rng, &setup.Test)
	}
	choices.DrawSettings(rng, &setup.Test, s.system.Description)

	var untested []string
	if setup.ValueBytes != w.Setup.ValueBytes {
		failed, warning, err := s.probeValues(ctx, w, setup)
		if failed != nil || err != nil {
			return failed, err
		}
		if warning != "" {
			setup.Test = choices.WithoutLongValues(setup.Test)
			untested = append(untested, warning)
		}
	}

	var r *Run
	var err error
	if single {
		var warnings []string
		r, warnings = s.runAlone(ctx, w, setup)
		untested = append(untested, warnings...)
	}
	if r == nil {
		if r, err = s.runAtBearableRate(ctx, w, setup); err != nil {
			return nil, err
		}
	}
	r.Untested = append(r.Untested, untested...)
	return r, nil
}

// runAlone carries out a run on a single node. The user has not described that cluster, so it may well not work. runAlone
// then returns no run, and says why in a warning.
func (s *Search) runAlone(ctx context.Context, w Sweep, setup runsetup.Options) (_ *Run, warnings []string) {
	const warning = "Some seeds were not tested on a single node, because the store did not serve on one: "
	isDescribed := setup.NodeCount == 1
	setup.NodeCount = 1
	setup.Skip = slices.Concat(setup.Skip, s.requestsWithUndo()) // they may remove the only member

	r, err := s.runAtBearableRate(ctx, w, setup)
	switch {
	case errors.As(err, new(usage.Error)) || ctx.Err() != nil: // the faults need more nodes
		return nil, nil
	case err != nil:
		return nil, []string{warning + textfmt.Sentence(err.Error())}
	case isDescribed || r.Result.Counts.OK > 0:
		return r, nil
	}

	// A fault may have broken the node before its first success. If it serves without faults, it is a cluster like any other.
	if len(r.Result.Failures) > 0 {
		if calm, err := s.simulate(ctx, plainTest(r.Test, time.Duration(r.Test.Time)), nil); err == nil {
			r.addCrossCheck(calm)
			if calm.Result.Counts.OK > 0 {
				return r, nil
			}
		}
	}
	r.discard()
	return nil, []string{warning + textfmt.Sentence(briefReason(r))}
}

// briefReason says why r is not valid, within the room of a warning.
func briefReason(r *Run) string {
	const runesMax = 200
	return textfmt.Abridge(strings.Join(strings.Fields(tally.Reason(r.Result.Checks)), " "), runesMax)
}

// requestsWithUndo returns the names of the store's maintenance requests that have an undo.
func (s *Search) requestsWithUndo() (names []string) {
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
func (s *Search) drawLoad(rng *rand.Rand, setup runsetup.Options) (rate float64, length time.Duration) {
	rate = cmp.Or(setup.Rate, rates[rng.IntN(len(rates))])
	length = lengths[rng.IntN(len(lengths))]
	d := s.system.Description
	hasOutages := setup.Profile == nemesis.MixedProfile && d != nil && d.MajorityServes()
	if hasOutages && rng.IntN(lastingOutageOneIn) == 0 {
		return rates[0], nemesis.OutageRunTime(cmp.Or(time.Duration(setup.Recover), time.Minute))
	}
	return rate, max(lengths[0], min(length, time.Duration(opsMax/rate)*time.Second))
}

// runAtBearableRate carries out a run. If the store hardly serves at a rate that the seed drew, the run is repeated at
// the lowest rate: the clients do not wait for answers, so a slow store never works off its backlog.
func (s *Search) runAtBearableRate(ctx context.Context, w Sweep, setup runsetup.Options) (*Run, error) {
	r, err := s.runSetup(ctx, setup, w.Command)
	if err != nil || w.Setup.Rate != 0 || setup.Rate == rates[0] {
		return r, err
	}
	if v := r.Result.Checks; tally.OutcomeOf(v) != tally.Starved || v.Remedy != checker.MoreService {
		return r, nil
	}
	r.discard()

	drawn := setup.Rate
	setup.Rate = rates[0]
	r, err = s.runSetup(ctx, setup, w.Command)
	if err == nil && tally.OutcomeOf(r.Result.Checks) != tally.Starved { // otherwise the rate was not the cause
		r.Untested = append(r.Untested, fmt.Sprintf("Some seeds were repeated with %v operations a second, because the "+
			"store hardly served at their own rate, such as %v.", setup.Rate, drawn))
	}
	return r, err
}

func (s *Search) runSetup(ctx context.Context, setup runsetup.Options, command cmdline.Command) (*Run, error) {
	if n := runsetup.DecidableOpsPerKey(setup.Workload, setup.OpsPerKey); n != setup.OpsPerKey {
		setup.OpsPerKey = n
		command = command.Flag("ops-per-key", n)
	}
	for _, choice := range setup.Chosen {
		flag, value, _ := strings.Cut(strings.TrimPrefix(choice, "--"), "=")
		command = command.Flag(flag, value)
	}
	if setup.Disk != "" {
		command = command.Flag("disk", setup.Disk)
	}
	if len(setup.Skip) > 0 {
		command = command.Flag("skip", strings.Join(setup.Skip, ","))
	}
	plan, err := setup.Plan(ctx, s.system)
	if err != nil {
		return nil, err
	}
	t := plan.Test
	setup.RecordInputs(&t, s.system)
	t.Replay = command.Flag("runtime", t.Runtime).Flag("profile", nemesis.SceneName(t.Profile)).
		Flag("workload", t.Workload).
		Flag("nodes", len(t.Nodes)).Flag("rate", t.Rate).Flag("time", time.Duration(t.Time)).Flag("seed", t.Seed).String()
	return s.try(ctx, t, plan.Schedule)
}
