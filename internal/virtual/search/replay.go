package search

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/run/recording"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/launch"
)

// ReplayDiffered is the note in the result of a run that did not repeat.
const ReplayDiffered = "A replay of this run differed, so it may not come back. The store depends on something that " +
	"is not simulated, such as the order of a map whose keys are pointers. What was recorded did happen."

// read returns the run in dir, without its result.
func read(dir harness.Dir) (*Run, error) {
	ended, err := dir.ReadTest()
	if err != nil {
		return nil, err
	}
	record, err := launch.ReadRecord(dir)
	if errors.Is(err, fs.ErrNotExist) && ended.Runtime == harness.Simulated {
		record, err = launch.DeriveRecord(dir, ended)
	}
	if err != nil {
		return nil, err
	}
	faults, err := record.Job.Schedule()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir.Simulation(), err)
	}
	t := record.Job.Test
	t.Name, t.Replay, t.Files, t.Nemesis = ended.Name, ended.Replay, ended.Files, faults.Kinds()
	return &Run{Test: t, Schedule: faults, Dir: dir, Record: record}, nil
}

// Open reads the run in dir, and builds sys to repeat it. name is the value of --system that names sys. The caller must
// close the search.
func Open(ctx context.Context, dir harness.Dir, name string, sys systems.System, o Options) (*Search, *Run, error) {
	recorded, err := read(dir)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	recorded.Test.System = name
	recorded.Test.Recover = recording.TimeToRecover(recorded.Test, sys)
	if recorded.Test.WorkDir, err = os.Getwd(); err != nil {
		return nil, nil, err
	}
	o.Cover = recorded.Record.Cover
	s, err := newFor(ctx, sys, recorded.Test, o)
	if err != nil {
		return nil, nil, err
	}
	result, _ := dir.ReadResult() // a run without one has had no cross-check either
	s.crossChecker.passed = result.NodeFailed()
	return s, recorded, nil
}

// newFor returns a search that can run t.
func newFor(ctx context.Context, sys systems.System, t harness.Test, o Options) (*Search, error) {
	if t.Runtime != harness.Simulated {
		return New(ctx, sys, t.Bug, o)
	}
	build, err := launch.NewEmptyBuild()
	o.Jobs = 1 // the runs share this process
	return Of(sys, build, o), err
}

// SetVars overrides variables of the store's description, each given as NAME=VALUE, in all repetitions of r.
func (r *Run) SetVars(set []string) {
	for _, pair := range set {
		r.Test.Set = append(slices.Clip(r.Test.Set), pair)
		if r.Test.Replay != "" {
			r.Test.Replay += " " + cmdline.Command{}.Flag("set", pair).String()
		}
	}
}

// SetDisk changes the model of the disks in all repetitions of r, unless model is empty.
func (r *Run) SetDisk(model string) {
	if model == "" {
		return
	}
	r.Test.Disk = model
	if r.Test.Replay != "" {
		r.Test.Replay += " " + cmdline.Command{}.Flag("disk", model).String()
	}
}

// Replay repeats a run, and keeps the new one.
func (s *Search) Replay(ctx context.Context, recorded *Run) (*Run, error) {
	r, err := s.repeat(ctx, recorded)
	if err != nil {
		return nil, err
	}
	return r, s.keep(ctx, r, false)
}

// Stacks repeats a run until the given time on its clock, and returns the stacks of all goroutines of all nodes.
func (s *Search) Stacks(ctx context.Context, recorded *Run, at time.Duration) (string, error) {
	return s.build.Stacks(ctx, recorded.Test, recorded.Schedule, at)
}

// IsBuildOf reports whether the search runs the executables that the recorded run did.
func (s *Search) IsBuildOf(recorded *Run) bool { return s.build.ID == recorded.Record.Build }

// confirm replays r on the build that made it, and says whether the replay was the same.
func (s *Search) confirm(ctx context.Context, r *Run) (finding, error) {
	recorded, err := read(r.Dir)
	if err != nil {
		return finding{}, err
	}
	temp, err := s.build.TempRun()
	if err != nil {
		return finding{}, err
	}
	again := &Run{Test: recorded.Test, Schedule: recorded.Schedule, Dir: temp, temporary: temp}
	defer r.addCrossCheck(again) // it has no failures unless it is judged

	again.Record, err = s.build.Run(ctx, again.Test, again.Schedule, again.Dir, nil)
	switch {
	case ctx.Err() != nil:
		return finding{text: "This run was not replayed, because Senkei was interrupted.", isDoubt: true}, nil
	case err != nil:
		return finding{text: fmt.Sprintf("A replay of this run failed: %v", err), isDoubt: true}, nil
	case again.Record.Digest != recorded.Record.Digest:
		return finding{text: ReplayDiffered, isDoubt: true}, s.judge(ctx, again)
	}
	return finding{text: "A replay of this run was the same, byte for byte."}, nil
}
