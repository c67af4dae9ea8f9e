package search

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/scenename"
	"senkei/internal/base/usage"
	"senkei/internal/batch/seeds"
	"senkei/internal/batch/tally"
	"senkei/internal/run/choices"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

// Sweep describes a series of runs, one for each seed. A seed chooses the faults, and the settings that the sweep leaves
// open.
type Sweep struct {
	// Setup holds the settings of "senkei run" that all runs share. If its Rate or Time is 0, each seed draws one.
	Setup runsetup.Options
	// Resizable gives some seeds a cluster of a single node, where no peer can hide an early acknowledgement.
	Resizable bool
	// OtherWorkloads share half of the seeds.
	OtherWorkloads []string
	// Command is the "senkei run" command line that names the store. A run's replay command extends it.
	Command cmdline.Command
	// The seeds are First+Offset, First+Offset+Stride and so on, up to Last. A Stride of 0 means 1. After the
	// largest seed comes 0.
	First, Last, Offset, Stride uint64
	// Openings names scenes. The first seeds play one each, on the described cluster and with the main workload.
	Openings []string
}

// rates are the operations per second that a seed draws from. A run's cost grows with its rate, so most are low. The
// high ones fill logs and queues.
var rates = []float64{20, 20, 20, 50, 50, 50, 100, 200}

// lengths are the virtual times that a seed draws from. Some violations, such as a replica that never catches up, show
// only when a run ends, and short runs have more ends. Long ones have long logs.
var lengths = []time.Duration{15 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute}

// opsMax shortens the runs with high rates, which would otherwise take most of the time.
const opsMax = 3000

// An opening is cheap, but leaves even a slow store the time to recover from its scene.
const (
	openingRate = 20
	openingTime = 30 * time.Second
)

// singleNodeOneIn says how many seeds there are for each one with a single node.
const singleNodeOneIn = 6

// lastingOutageOneIn says how many seeds there are for each one that is long enough to outlast the time to recover.
const lastingOutageOneIn = 10

// Validate finds mistakes in the settings, without a build. It resolves the names in Setup.Skip.
func (w *Sweep) Validate(ctx context.Context, sys systems.System) error {
	setup := w.Setup
	setup.Time = cmp.Or(setup.Time, harness.Duration(lengths[0]))
	if err := setup.Check(sys); err != nil {
		return err
	}
	w.Setup.Skip = setup.Skip
	_, err := setup.Plan(ctx, sys)
	return err
}

// Sweep runs the seeds of w, and passes each run to report as it ends. The calls of report do not overlap. The run's files
// are removed when report returns, unless it has called [Search.Keep].
//
// A seed on which the cluster does not start is reported as unknown. It is an error only if the cluster starts on none
// of the first few seeds.
//
// After an error, no seed begins, but those under way are still reported. To stop in that way without an error,
// report returns [seeds.ErrStop].
func (s *Search) Sweep(ctx context.Context, w Sweep, report func(*Run) error) error {
	var reporting sync.Mutex
	var failure error // seeds.Each would drop it if a lower seed stops the sweep
	var held []*Run   // the runs that did not start, until one does
	started := false
	err := seeds.Each(ctx, w.Offset, w.Last-w.First, w.Stride, s.Jobs, func(offset uint64) error {
		seed := w.First + offset
		r, err := s.runSeed(ctx, w, seed)
		reporting.Lock()
		defer reporting.Unlock()
		if err != nil {
			failure = cmp.Or(failure, fmt.Errorf("seed %d: %w", seed, err))
			return failure
		}
		if w.isHopeless(held) { // this seed was under way
			return seeds.ErrStop
		}
		started = started || r.startErr == nil
		held = append(held, r)
		switch {
		case started:
		case w.isHopeless(held):
			return seeds.ErrStop
		default:
			return nil
		}
		for _, r := range held {
			temporary := *r
			err = cmp.Or(err, report(r))
			temporary.discard()
		}
		held = nil
		return err
	})
	if err == nil && len(held) > 0 {
		first := slices.MinFunc(held, func(a, b *Run) int { return cmp.Compare(a.Test.Seed, b.Test.Seed) })
		err = fmt.Errorf("seed %d: %w", first.Test.Seed, s.CrossCheckStart(ctx, first.Test, first.startErr))
		if s.Keep(ctx, first) == nil {
			err = fmt.Errorf("%w\nThe logs are in %s", err, first.Dir.MergedLog())
		}
	}
	return cmp.Or(err, failure)
}

// startsTried is how many seeds a sweep tries before it gives up on a cluster that does not start.
const startsTried = 4

// isHopeless reports whether the runs that did not start include the sweep's first few. Later seeds do not count,
// because with many jobs, they may fail sooner than a good one ends.
func (w Sweep) isHopeless(unstarted []*Run) bool {
	early := 0
	for _, r := range unstarted {
		if position := (r.Test.Seed - w.First) / max(w.Stride, 1); position < startsTried {
			early++
		}
	}
	return early == startsTried
}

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
	if len(w.OtherWorkloads) > 0 && rng.IntN(2) == 0 {
		setup.Workload = w.OtherWorkloads[rng.IntN(len(w.OtherWorkloads))]
	}
	if workload, _ := usage.FindWorkload(setup.Workload); workload.Object == history.OnRegister {
		plain := setup
		choices.DrawWorkload(rng, &setup.Test, func() bool { return s.takesLongValues(ctx, plain) })
	}
	choices.DrawSettings(rng, &setup.Test, s.system.Description)
	if single {
		alone := setup
		alone.NodeCount = 1
		// The user has not described this cluster, so it may well not work. The seed then gets the described one.
		if r, err := s.runAtBearableRate(ctx, w, alone); err == nil {
			if r.Result.Counts.OK > 0 {
				return r, nil
			}
			r.discard()
		}
	}
	return s.runAtBearableRate(ctx, w, setup)
}

// drawLoad draws the rate and the length of a run.
func (s *Search) drawLoad(rng *rand.Rand, setup runsetup.Options) (rate float64, length time.Duration) {
	rate = rates[rng.IntN(len(rates))]
	length = lengths[rng.IntN(len(lengths))]
	if d := s.system.Description; d != nil && d.MajorityServes() && rng.IntN(lastingOutageOneIn) == 0 {
		return rates[0], nemesis.OutageRunTime(cmp.Or(time.Duration(setup.Recover), time.Minute))
	}
	return rate, min(length, time.Duration(opsMax/rate)*time.Second)
}

// takesLongValues reports whether the store passes the control run with long texts for values. Many
// descriptions fit only numbers, and their stores must not be blamed for that.
func (s *Search) takesLongValues(ctx context.Context, setup runsetup.Options) bool {
	try, _ := s.longValues.LoadOrStore(setup.Workload, sync.OnceValue(func() bool {
		setup.Test = plainTest(setup.Test, controlTime)
		setup.Nemesis = nil
		setup.Seed = 1
		setup.Rate = rates[0]
		setup.OpsPerKey = shortKeyOps
		setup.ValueBytes = choices.ValueBytesMax
		plan, err := setup.Plan(ctx, s.system)
		if err != nil {
			return false
		}
		r, err := s.simulate(ctx, plan.Test, controlFaults)
		if err != nil {
			return false
		}
		r.discard()
		passes := r.Result.Checks.Status == checker.Valid
		if !passes {
			s.Progress(fmt.Sprintf("The workload %s writes only numbers: a run with --value-bytes %d and one kill did not pass.",
				setup.Workload, setup.ValueBytes))
		}
		return passes
	}))
	return try.(func() bool)()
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
	setup.Rate = rates[0]
	return s.runSetup(ctx, setup, w.Command)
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
	if len(setup.Skip) > 0 {
		command = command.Flag("skip", strings.Join(setup.Skip, ","))
	}
	plan, err := setup.Plan(ctx, s.system)
	if err != nil {
		return nil, err
	}
	t := plan.Test
	setup.RecordInputs(&t, s.system)
	t.Replay = command.Flag("runtime", t.Runtime).Flag("profile", scenename.Of(t.Profile)).
		Flag("workload", t.Workload).
		Flag("nodes", len(t.Nodes)).Flag("rate", t.Rate).Flag("time", time.Duration(t.Time)).Flag("seed", t.Seed).String()
	return s.try(ctx, t, plan.Schedule)
}
