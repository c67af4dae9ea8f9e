// Package hunt looks for a violation in a store without any hint, for "senkei hunt". It plays a list of attacks in
// ordinary runs, the most fruitful first, until one run is invalid or the time is over. Start at [Hunt.Run].
package hunt

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/batch/tally"
	"senkei/internal/check/signature"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/workloads"
)

// Hunt holds the settings of a hunt.
type Hunt struct {
	// Setup holds the settings that all runs share. Its Time is the budget of the whole hunt. If its Workload
	// is empty, the hunt uses every workload that the store supports.
	Setup  runsetup.Options
	System systems.System
	// Resizable lets the hunt also try a cluster of a single node.
	Resizable bool
	// KeepGoing makes the hunt go on after a violation. It always does after one that is Known.
	KeepGoing bool
	Known     signature.Known
	Store     string // the folder for the runs
	// Command is the "senkei run" command line that names the store. A run's replay command extends it.
	Command cmdline.Command
	// Judge judges the run in dir.
	Judge func(ctx context.Context, dir harness.Dir) (harness.Result, error)
	// Progress receives a line of text at the start and at the end of each run, and while a store does not serve.
	Progress func(line string)

	attacks []*Attack
	began   time.Time // of the budget
	tally   tally.Tally
	// subjects counts the runs again, with a series for each attack or, on virtual time, for each workload.
	subjects tally.Tally
	// examples holds the runs that may stand for a group, by their seeds.
	examples map[uint64]example
	admitted [tally.Known]tally.Examples // by outcome
	// setAside counts the violations that did not end the hunt (see setsAside), and journalRuns the runs on the disks to
	// which it changed.
	setAside, journalRuns int
	// longestRun is the longest time that a run has taken, with its start and its checks.
	longestRun time.Duration

	// The other fields are only for real nodes.
	launcher *runsetup.Launcher
	runs     []*run // in the order in which they began
	// sideBySide is set if several clusters of the store cannot meet, and crowded if one has failed to start beside
	// another.
	sideBySide, crowded bool
	// watchesDisks is set while runs get Senkei's disks even if they need none, to learn crash points.
	watchesDisks bool
	diskCalls    map[int][]*diskCall // by the size of the cluster, the rarest first
	startupNotes []string            // the start-up messages that Progress has received
}

const (
	// reserve is the part of the budget in which no scene begins. It is for healing, final reads and judging.
	reserve = 10 * time.Second
	// runTimeMin is the shortest main phase that is worth a new cluster.
	runTimeMin = 5 * time.Second
	// BudgetMin is the smallest budget that allows a run on real nodes.
	BudgetMin = 30 * time.Second
	// attacksPerRunMax bounds a run's length, because some violations show only when it is judged.
	attacksPerRunMax = 8
	// A cluster that needs slowStartTime to start is kept for the attacks of several stages, up to attacksPerSlowRunMax.
	// They form one run, because a history is checked from an empty store on.
	slowStartTime, attacksPerSlowRunMax = 10 * time.Second, 24
)

// Run plays attacks until one finds a new violation, the budget is used up, or ctx ends. Building the store does not count
// towards the budget. Nor does the budget cut a run short: a store that is slow to recover may be about to fail.
//
// An error means that the hunt could not be carried on. The outcome then has the runs so far, if there are any.
func (h *Hunt) Run(ctx context.Context) (Outcome, error) {
	h.tally.Known = h.Known
	runtime, err := h.prepare(ctx)
	if err != nil {
		return Outcome{}, err
	}
	if runtime.Name == harness.Virtual {
		err = h.playSeeds(ctx)
	} else {
		err = h.playLive(ctx, runtime)
	}
	switch {
	case ctx.Err() != nil:
		h.tally.AddGap("the hunt was interrupted")
		err = nil
	case err != nil && h.tally.Total().Runs == 0:
		return Outcome{}, err
	case err != nil:
		err = h.tally.Abort(err)
	default:
		h.addGaps(time.Since(h.began))
	}
	o := h.conclude()
	if o.Run != "" {
		if err := o.Run.MarkLatest(h.Store); err != nil { // another run may have begun since
			h.Progress(err.Error())
		}
	}
	return o, err
}

// TimeLeft returns the part of the budget that has not been used.
func (h *Hunt) TimeLeft() time.Duration { return time.Duration(h.Setup.Time) - time.Since(h.began) }

// prepare chooses the runtime, lists the attacks, and marks those that are impossible.
func (h *Hunt) prepare(ctx context.Context) (runtimes.Runtime, error) {
	supported, err := h.supportedWorkloads()
	if err != nil {
		return runtimes.Runtime{}, err
	}
	setup := h.Setup
	setup.Workload = supported[0].Name
	plan, err := setup.Plan(ctx, h.System)
	if err != nil {
		return runtimes.Runtime{}, err
	}
	if err := plan.Runtime.CheckAvailable(ctx); err != nil {
		return runtimes.Runtime{}, err
	}
	h.Setup.Runtime = plan.Runtime.Name
	// Local processes of an unknown store may have fixed ports or paths, through which two clusters would meet. So may
	// containers that are allowed to mount a path of this machine.
	h.sideBySide = h.System.IsReference() || plan.Runtime.Name == "docker" && len(h.Setup.ComposeAllow) == 0
	if plan.Runtime.Name == harness.Virtual {
		// The seeds choose the workloads and the sizes, so each scene is one attack.
		h.attacks = listAttacks(supported[:1], h.Setup.NodeCount, false, nil)
	} else {
		h.attacks = listAttacks(supported, h.Setup.NodeCount, h.Resizable, h.ownKinds())
		h.addMaintenance(plan.Test)
		canCrash := plan.Runtime.Offers(h.System).Lacks(cluster.CanCrashAtCalls) == nil
		skipsCrashes := h.Setup.Skip.Covers(nemesis.Crash{}) && h.Setup.Skip.Covers(nemesis.Crash{Power: true})
		h.watchesDisks = canCrash && !skipsCrashes
	}
	for _, a := range h.attacks {
		t := plan.Test
		t.Nodes = h.System.Nodes(a.Nodes)
		s, err := h.schedule(t, plan.Runtime, []*Attack{a})
		a.hitsDisks = slices.Contains(s.Needs(), cluster.CanCutPower)
		switch {
		case errors.Is(err, nemesis.ErrSkipped) || h.skips(a):
			a.Status = Skipped
		case err != nil:
			a.Status, a.Reason = Impossible, err.Error()
		}
	}
	if len(h.nextAttacks()) == 0 && len(h.Setup.Skip) > 0 {
		return runtimes.Runtime{}, usage.Errorf("--skip leaves no attack that is possible here")
	}
	if len(h.nextAttacks()) == 0 {
		return runtimes.Runtime{}, usage.Errorf("no attack is possible here: %s. For a cluster that Senkei did not start, "+
			"add faults to its description", h.attacks[0].Reason)
	}
	return plan.Runtime, nil
}

// ownKinds returns the description's own kinds of fault. Scenes cannot use those, so the maintenance requests join them.
func (h *Hunt) ownKinds() (names []string) {
	if h.System.IsReference() {
		return nil
	}
	definitions := h.System.Description.FaultDefinitions()
	if len(definitions) == 0 {
		return nil
	}
	for _, d := range append(definitions, h.System.Description.MaintenanceDefinitions()...) {
		names = append(names, d.Name)
	}
	return names
}

// addMaintenance lists the scenes of each maintenance request, for the workload and the cluster of t.
func (h *Hunt) addMaintenance(t harness.Test) {
	if h.System.IsReference() {
		return
	}
	for _, d := range h.System.Description.MaintenanceDefinitions() {
		profile := nemesis.Profile{Nodes: t.Nodes, Roles: t.Roles, Kinds: nemesis.Kinds().With(d)}
		for _, name := range profile.MaintenanceScenes() {
			h.attacks = append(h.attacks, &Attack{
				Name: name, Workload: t.Workload, Nodes: h.Setup.NodeCount, Status: NotReached,
				stage: maintenance, object: h.attacks[0].object, request: d.Name,
			})
		}
	}
}

// skips reports whether the user has left out a crash point, a maintenance request, or one of the description's own faults.
func (h *Hunt) skips(a *Attack) bool {
	if a.crash == nil {
		return slices.Contains(h.Setup.Skip, cmp.Or(a.kind, a.request))
	}
	isCovered := func(s nemesis.Step) bool { return h.Setup.Skip.Covers(s.Fault) }
	return h.Setup.Skip.CoversScene(a.Name) || slices.ContainsFunc(a.appendCrashScene(nil, 0), isCovered)
}

// hasFound reports whether a violation ends the hunt.
func (h *Hunt) hasFound() bool { return !h.KeepGoing && h.tally.Total().Violated > h.setAside }

// setsAside reports whether a new violation must not end the hunt, because it needs a power cut that ext4 and XFS
// prevent. The hunt then goes on with their kind of disk, on which that violation cannot hide another.
func (h *Hunt) setsAside(r harness.Result) bool {
	isUsersChoice := h.Setup.Disk != "" && h.setAside == 0
	return !h.KeepGoing && !isUsersChoice && h.Known.New(r.Failures).NeedBrokenOrder()
}

// supportedWorkloads returns the workloads of the hunt. There is at least one.
func (h *Hunt) supportedWorkloads() ([]workloads.Workload, error) {
	if h.Setup.Workload != "" {
		w, err := usage.FindWorkload(h.Setup.Workload)
		return []workloads.Workload{w}, err
	}
	supported := h.System.SupportedWorkloads()
	if len(supported) == 0 {
		return nil, h.System.CheckSupports(workloads.All()[0])
	}
	return supported, nil
}

// nextAttacks returns the attacks of the next run: the one whose turn it is, and others that can share its run.
func (h *Hunt) nextAttacks() []*Attack {
	possible := slices.DeleteFunc(slices.Clone(h.attacks), func(a *Attack) bool { return a.isRuledOut() })
	if len(possible) == 0 {
		return nil
	}
	if owed := h.owedAttacks(); len(owed) > 0 {
		possible = owed
	}
	slices.SortStableFunc(possible, func(a, b *Attack) int {
		return cmp.Or(cmp.Compare(a.turn(), b.turn()), cmp.Compare(a.tries, b.tries), cmp.Compare(a.stage, b.stage))
	})
	first := possible[0]
	startsSlowly := h.startTime() >= slowStartTime
	next := slices.DeleteFunc(possible, func(a *Attack) bool {
		return a.tries > first.tries || !a.sharesRunWith(first, startsSlowly)
	})
	if startsSlowly {
		return next[:min(len(next), attacksPerSlowRunMax)]
	}
	return next[:min(len(next), attacksPerRunMax)]
}
