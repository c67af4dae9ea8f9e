// Package hunt looks for a violation in a store without any hint, for "senkei hunt". It plays a list of attacks in
// ordinary runs, the most fruitful first, until one run is invalid or the time is over. Start at [Hunt.Run].
//
// Four small state machines hold what a hunt has learnt. Each has one function for each transition, which panics on an
// edge that its diagram lacks:
//
//   - a [phase] says whether a violation has ended the hunt,
//   - a [Status] says what became of an attack,
//   - a [tryState] says whether a try has used the attack's turn,
//   - a [laneMode] says whether runs may share the machine.
package hunt

import (
	"cmp"
	"context"
	"runtime"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/simrunner"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
)

// The bounds of a hunt's budget. On real nodes, a smaller one would not allow a single run.
const (
	liveBudgetMin      = 30 * time.Second
	simulatedBudgetMin = time.Second
	budgetMax          = 24 * time.Hour
)

// Settings are the user's choices for a hunt.
type Settings struct {
	// Setup holds the settings that all runs share. Its Time is the budget of the whole hunt. If its Workload
	// is empty, the hunt uses every workload that the store supports.
	Setup runsetup.Options
	// NodesGiven is set if the user chose Setup.NodeCount. The hunt then tries no other size.
	NodesGiven bool
	// RateMax, unless it is 0, bounds the operations per second of each run.
	RateMax float64
	// Jobs bounds the runs at a time. If it is 0, the bound is lanesMax on real nodes, and one for each CPU in a simulation.
	Jobs int
	// KeepGoing makes the hunt go on after a violation. It always does after one that is Known.
	KeepGoing  bool
	Known      signature.Known
	ResultsDir string // the folder for the runs
	// Command is the "senkei run" command line that names the store. A run's replay command extends it.
	Command cmdline.Command
}

// Hunt is one search for a violation. The caller of [New] must set Check and Progress, and may then call Run once.
type Hunt struct {
	Settings
	System systems.System
	// Check checks the run in dir.
	Check experiment.CheckFunc
	// Progress receives a line of text at the start and at the end of each run, and while a store does not serve.
	Progress func(line string)

	offers cluster.Offers // of the runtime
	// canSimulate is set if the hunt is on real nodes, and this machine could simulate the store's power cuts.
	canSimulate bool
	// isCrashStop is set if the store promises only [record.CrashStop].
	isCrashStop bool
	attacks     []*Attack
	loop        experiment.Loop // owns the budget
	phase       phase
	// disk is the model of the disks for the next run. It is Setup.Disk, unless the hunt has set a violation aside.
	disk string
	// bypass describes how the nodes have evaded a network fault. That ends the hunt.
	bypass string
	// stopReason is [Outcome.StopReason].
	stopReason string
	// hasUnderstood is set once the description's rules have fitted the answers of a run.
	hasUnderstood bool
	// survived lists the families whose fault has hit all nodes in a valid run, even if no scene was played to its end.
	survived []family

	tally tally.Tally
	// subjects counts the runs again, with a series for each attack or, on virtual time, for each workload.
	subjects tally.Tally
	// examples holds the runs that may stand for a group, by their seeds.
	examples map[uint64]example
	admitted [tally.Known]tally.Examples // by outcome
	// journalRuns is [Outcome.JournalRuns].
	journalRuns int
	// longestRun is the longest time that a run has taken, with its start and its checks.
	longestRun time.Duration
}

// New finds the store, and completes the settings. It returns a usage error if one is wrong.
func New(ctx context.Context, s Settings) (*Hunt, error) {
	setup := &s.Setup
	if setup.Runtime == record.MachineSim { // a hunt simulates whole programs, also those of the reference store
		setup.Runtime = record.GoSim
	}
	sys, err := setup.ResolveSystem(ctx)
	if err != nil {
		return nil, err
	}

	// A hunt chooses its own keys and faults, so it has no flags for them.
	setup.Clients = cmp.Or(setup.Clients, runsetup.DefaultClients)
	setup.Keys, setup.OpsPerKey = min(runsetup.DefaultKeys, setup.Clients), runsetup.DefaultOpsPerKey
	setup.OpTimeout = harness.Duration(runsetup.DefaultOpTimeout)
	if err := setup.ApplyDefaults(sys, runsetup.Explicit{NodeCount: s.NodesGiven, Nemesis: true}); err != nil {
		return nil, err
	}

	budgetMin := liveBudgetMin
	if setup.Runtime == record.GoSim {
		budgetMin = simulatedBudgetMin
	}
	budgetErr := usage.CheckRange("--budget", time.Duration(setup.Time), budgetMin, budgetMax)
	if err := cmp.Or(budgetErr, setup.Check(sys)); err != nil {
		return nil, err
	}

	h := &Hunt{Settings: s, System: sys, disk: setup.Disk, examples: map[uint64]example{}}
	h.tally.Known = s.Known
	if h.IsGoSim() { // it may need a container, which must be known before the hunt is announced
		if _, err := h.chooseRuntime(ctx); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// IsGoSim reports whether the hunt simulates Go programs, on virtual time.
func (h *Hunt) IsGoSim() bool { return h.Setup.Runtime == record.GoSim }

// JobsMax returns how many runs may be played at a time.
func (h *Hunt) JobsMax() int {
	if h.IsGoSim() {
		return cmp.Or(h.Jobs, runtime.NumCPU())
	}
	return cmp.Or(h.Jobs, lanesMax)
}

// Budget returns the time for the whole hunt.
func (h *Hunt) Budget() time.Duration { return time.Duration(h.Setup.Time) }

// TimeLeft returns the part of the budget that has not been used. It is negative once the budget is exceeded.
func (h *Hunt) TimeLeft() time.Duration {
	if h.loop.Deadline.IsZero() { // the store is being built
		return h.Budget()
	}
	return time.Until(h.loop.Deadline)
}

// startBudget gives the hunt its whole budget, from now on.
func (h *Hunt) startBudget() { h.loop.Deadline = time.Now().Add(h.Budget()) }

// Run plays attacks until one finds a new violation, the budget is used up, or ctx ends. Building the store does not count
// towards the budget. The last runs are played to their end, because a store that is slow to recover may be about to
// fail. Only one that takes far too long is ended, and counts as undecided; see [experiment.Loop].
//
// An error means that the hunt could not be carried on. The outcome then has the runs so far, if there are any.
func (h *Hunt) Run(ctx context.Context) (Outcome, error) {
	plan, err := h.chooseRuntime(ctx)
	if err != nil {
		return Outcome{}, err
	}
	h.offers = plan.Runtime.Offers(h.System)
	h.canSimulate = !h.IsGoSim() && len(h.Setup.Binaries) == 0 && runtimes.CanSimulate(ctx, h.System)
	if err := h.listAttacks(plan.Test); err != nil {
		return Outcome{}, err
	}

	runner, err := h.openRunner(ctx, plan.Runtime)
	if err != nil {
		return h.end(ctx, err)
	}
	defer runner.Close()

	// Each live run swaps the standard logger's output and restores it, but runs end in any order.
	defer systems.CountUnsolicitedResponses()()
	return h.end(ctx, h.play(ctx, runner))
}

// chooseRuntime sets Setup.Runtime to one that is available. It returns the plan of a run without faults on the main
// workload.
func (h *Hunt) chooseRuntime(ctx context.Context) (*runsetup.Plan, error) {
	supported, err := h.supportedWorkloads()
	if err != nil {
		return nil, err
	}

	setup := h.Setup
	setup.Workload = supported[0].Name
	plan, err := setup.Plan(ctx, h.System)
	if err != nil {
		return nil, err
	}
	h.Setup.Runtime = plan.Runtime.Name
	return plan, plan.Runtime.CheckReady(ctx, h.System)
}

// openRunner builds the store, and adds its versions to h.System.
func (h *Hunt) openRunner(ctx context.Context, rt runtimes.Runtime) (experiment.Runner, error) {
	options := experiment.Options{ResultsDir: h.ResultsDir, Version: h.Setup.Version, Check: h.Check, Progress: h.Progress}
	if h.IsGoSim() {
		runner, err := simrunner.New(ctx, h.System, h.Setup.Test, simrunner.Options{
			Options: options, ReviewsKeptRuns: true, ChecksInterruptedRuns: true,
		})
		if err != nil {
			return nil, err
		}
		h.System = runner.System()
		return runner, nil
	}

	// Runs on real nodes are judged when the loop hands them over; see liveHunt.check.
	options.Check = nil
	runner, err := h.Setup.NewLiveRunner(ctx, h.System, rt, options)
	if err != nil {
		return nil, err
	}
	h.System.Executables.Versions = runner.System.Executables.Versions
	return runner, nil
}

// play makes all runs of the hunt on runner.
func (h *Hunt) play(ctx context.Context, runner experiment.Runner) error {
	h.loop.Runner, h.loop.Jobs = runner, h.JobsMax()
	h.startBudget()
	if h.IsGoSim() {
		return h.playSeeds(ctx)
	}
	return newLiveHunt(h).playRuns(ctx)
}

// end returns the results of [Hunt.Run], once the runs have ended with err.
func (h *Hunt) end(ctx context.Context, err error) (Outcome, error) {
	switch {
	case ctx.Err() != nil:
		h.stopReason = "the hunt was interrupted"
		h.tally.AddGap("%s", h.stopReason)
		err = nil
	case err != nil && h.tally.Total().Runs == 0:
		return Outcome{}, err
	case err != nil:
		err = h.tally.Abort(err)
	default:
		h.addGaps()
	}

	o := h.conclude()
	isStopAGap := ctx.Err() != nil || h.bypass != ""
	o.SummarizesStop = isStopAGap && h.tally.Verdict().Status == checker.Unknown
	if o.Run != "" {
		if err := o.Run.MarkLatest(h.ResultsDir); err != nil { // another run may have begun since
			h.Progress(err.Error())
		}
	}
	if ctx.Err() == nil {
		o.Shrinking = h.planShrinking(o)
	}
	return o, err
}
