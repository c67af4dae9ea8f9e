// Package replay builds the store of a recorded run, and makes the run again: unchanged, on fresh seeds, or smaller.
//
// [Open] is the only place that chooses a runner for a recording. The commands replay, shrink and why, hunts and
// storetest all begin there.
package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/gosim/launch"
	"senkei/internal/replay/recording"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/simrunner"
	"senkei/internal/run/reproduce"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// Options are the settings of a [Session].
type Options struct {
	// Options.Progress receives the lines that say which store is built, and which runs are made.
	experiment.Options
	// Aside receives the lines that only explain a wait or a difference. If it is nil, Progress does.
	Aside func(line string)
	// CheckBranch is that of [simrunner.Options].
	CheckBranch experiment.CheckFunc
	// Jobs is how many runs of a simulated Go store go on at once. Other runs take turns.
	Jobs int
}

// Session is a recording, and a runner on the present build of its store.
type Session struct {
	Recording *recording.Recording
	// Recorded is the run as it was recorded, with a spec that repeats it on the present store. It is nil for the file of
	// a scenario.
	Recorded *experiment.Run
	Loop     *experiment.Loop

	// Simulator is the loop's runner, if the recording is of the kind Simulated.
	Simulator *simrunner.Runner
	// OtherMachine is the result of [launch.Record.Difference] for a simulated run. Unless it is empty, the run may take
	// another course although nothing else has changed.
	OtherMachine string

	options   Options
	system    systems.System
	live      *runsetup.LiveRunner // of real nodes
	violation reproduce.Violation  // of a run on real nodes

	bug           string // see [proof.FixCheck.Bug]
	hasUserNode   bool   // the recording is a plan, and runs on a user's node
	hasOtherRules bool   // the recording is a plan; see simulation.Plan.HasOtherRules
}

// Open builds the store of a recording that is no plan. The caller must close the session.
//
// If the nodes run in this process, and this executable lacks their bug, the error is [runcommand.ErrBugNotBuilt].
func Open(ctx context.Context, r *recording.Recording, o Options) (*Session, error) {
	if o.Aside == nil {
		o.Aside = o.Progress
	}
	s := &Session{Recording: r, options: o, bug: r.RemainingBug()}

	open := s.openSimulated
	if r.Kind == recording.Live {
		open = s.openLive
	}
	if err := open(ctx); err != nil {
		return nil, err
	}

	if s.Recorded != nil {
		s.Recorded.Spec = r.Adapt(s.Recorded.Spec, s.system)
		s.Recorded.Result = r.Result()
	}
	return s, nil
}

// Close removes the build, and the runs that were not kept.
func (s *Session) Close() error { return s.Loop.Runner.Close() }

func (s *Session) openSimulated(ctx context.Context) (err error) {
	r := s.Recording
	isInProcess := r.Test.Runtime == record.MachineSim
	if isInProcess && !binaries.ActivateBug(r.Test.Bug) {
		return runcommand.ErrBugNotBuilt
	}
	if s.system, err = r.ResolveSystem(ctx, s.options.Progress); err != nil {
		return err
	}

	var record launch.Record
	if r.Scenario == nil {
		s.Recorded = &experiment.Run{Dir: r.Dir}
		if s.Recorded.Spec, record, err = launch.ReadRun(r.Dir); err != nil {
			return usage.Wrap(err)
		}
		s.Recorded.Digest = record.Digest
	}

	options := simrunner.Options{
		Options: s.options.Options, CheckBranch: s.options.CheckBranch, Cover: record.Cover,
		IsCrossChecked: r.Result().NodeFailed(),
	}
	options.Progress = s.options.Aside
	if s.Simulator, err = simrunner.New(ctx, s.system, r.Test.Test, options); err != nil {
		return err
	}

	// Builds for two architectures always differ, so that says nothing about the store.
	s.OtherMachine = record.Difference(launch.ThisMachine())
	switch {
	case s.OtherMachine != "":
		s.options.Aside(fmt.Sprintf("Even the same store may run differently here: %s.", s.OtherMachine))
	case record.Build != "" && record.Build != s.Simulator.BuildID():
		s.options.Aside("The store, Senkei or Go has changed since this run, so its seed may run differently.")
	}

	s.Loop = &experiment.Loop{Runner: s.Simulator}
	if !isInProcess {
		s.Loop.Jobs = s.options.Jobs
	}
	return nil
}

func (s *Session) openLive(ctx context.Context) error {
	r := s.Recording
	workload, err := usage.FindWorkload(r.Test.Workload)
	if err != nil {
		return err
	}

	var spec experiment.Spec
	if r.Scenario != nil {
		spec = r.Scenario.Spec
	} else {
		recorded, err := reproduce.Read(r.Dir)
		if err != nil {
			return usage.Errorf("%s cannot be replayed: %w\nTo run the test again: %s", r.Dir, err, r.Test.Replay)
		}
		spec = experiment.Repeating(recorded)
		s.Recorded = &experiment.Run{Spec: spec, Dir: r.Dir}
		s.violation = recorded.Violation
	}

	if isBundledIn(r.Dir) {
		r.Setup.Bug = "" // the bundled node already has the bug
	}
	if s.system, err = r.ResolveSystem(ctx, s.options.Progress); err != nil {
		return err
	}

	// The user may have chosen another runtime or description than the recorded one.
	rt, _, err := runtimes.Choose(ctx, s.system, r.Setup.Runtime)
	if err != nil {
		return err
	}
	if err := spec.Faults.Offered(rt.Offers(s.system)); err != nil {
		return usage.Errorf("on %s, %w", rt.Name, err)
	}
	if err := s.system.CheckSupports(workload); err != nil {
		return err
	}

	if s.live, err = r.Setup.NewLiveRunner(ctx, s.system, rt, s.options.Options); err != nil {
		return err
	}
	s.Loop = &experiment.Loop{Runner: s.live}
	return nil
}

// isBundledIn reports whether this executable is in dir/bin. reproduce.Bundle puts a copy of senkei there, so
// that the run can be reproduced on another machine.
func isBundledIn(dir harness.Dir) bool {
	self, err1 := os.Executable()
	own, err2 := os.Stat(filepath.Dir(self))
	beside, err3 := os.Stat(filepath.Join(string(dir), "bin"))
	return errors.Join(err1, err2, err3) == nil && os.SameFile(own, beside)
}

// SetBudget begins a budget for all further runs of the session. 0 is no limit.
func (s *Session) SetBudget(budget time.Duration) {
	s.Loop.Deadline = time.Time{}
	if budget != 0 {
		s.Loop.Deadline = time.Now().Add(budget)
	}
}
