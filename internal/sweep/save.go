package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/harness/verdict"
	"senkei/internal/base/cmdline"
	"senkei/internal/sim"
	"senkei/internal/sim/simrecord"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// TracedRun is a simulated run with its full message trace.
type TracedRun struct {
	Outcome simulation.Outcome
	Record  record.SimulatedRun
}

// RunTraced runs a plan with tracing enabled.
func RunTraced(p simulation.Plan, w workloads.Workload, options simulation.Options) TracedRun {
	trace := &sim.Trace{}
	options.Trace = trace
	o := simulation.Run(p, w, options)
	r := TracedRun{Outcome: o, Record: simrecord.Of(p, o, trace)}
	r.Record.Test.Ended = time.Now().UTC() // mark the run as finished
	r.Record.Test.Started = r.Record.Test.Ended
	r.Record.Test.WorkDir, _ = os.Getwd() // a replay can do without it
	return r
}

// RunName returns the name of the directory in which a seed's run is saved.
func (c Config) RunName(seed uint64) string {
	name := fmt.Sprintf("%s-%d", c.Profile, seed)
	if c.Workload != "register" {
		name = c.Workload + "-" + name
	}
	if c.Bug != "" {
		name += "-" + c.Bug
	}
	return name
}

// Save runs a failed plan again with tracing, and saves the run in a directory under c.Store. It writes the plan, the
// history and the messages. It also writes the report, unless the verdict is unknown. It returns the directory.
func (c Config) Save(ctx context.Context, name string, p simulation.Plan, w workloads.Workload) (harness.Dir, error) {
	run := RunTraced(p, w, c.Options)
	failure := simulation.NewFailure(p, run.Outcome, c.Bug, c.Version)
	failure.Blind = c.Blind
	failure.Rules = c.Options.Rules
	failure.Node = c.NodeCommand
	dir, err := makeFailureDir(failure, filepath.Join(c.ResultsDir, "sim", name))
	if err != nil {
		return dir, err
	}
	path := filepath.Join(string(dir), "failure.json")
	failure.Replay = cmdline.Senkei("replay", path).String()
	run.Record.Test.Name = "sim-" + filepath.Base(string(dir))
	run.Record.Test.Bug = c.Bug
	run.Record.Test.Replay = failure.Replay
	run.Record.Test.Version = c.Version
	run.Record.Test.System = cmp.Or(c.NodeCommand, run.Record.Test.System)
	if err := run.Record.Write(dir); err != nil {
		return dir, err
	}
	if err := rundir.WriteJSON(path, failure); err != nil {
		return dir, err
	}
	if run.Outcome.Class == simulation.ClassUnknown { // skip the report: its check would be undecided again
		return dir, nil
	}
	_, err = verdict.Judge(ctx, dir, w, verdict.Options{
		Properties: harness.RunProperties(), Limits: c.Options.Limits, ConfirmViolationsOnly: true,
	})
	return dir, err
}

// makeFailureDir creates the directory in which to save the failure f. If a directory of that name already
// holds the same failure, it is reused.
//
// If the directory holds anything else, makeFailureDir tries name-2, name-3 and so on. For example, the same
// seed may have failed earlier with another program or version.
func makeFailureDir(f simulation.Failure, name string) (harness.Dir, error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return "", err
	}
	for n := 1; ; n++ {
		dir := harness.Dir(name)
		if n > 1 {
			dir = harness.Dir(fmt.Sprintf("%s-%d", name, n))
		}
		err := os.Mkdir(string(dir), 0o755)
		if errors.Is(err, fs.ErrExist) {
			if !holdsFailure(dir, f) {
				continue
			}
			err = nil
		}
		if err == nil {
			err = os.MkdirAll(dir.NodeLogs(), 0o755)
		}
		return dir, err
	}
}

// holdsFailure reports whether dir holds an earlier copy of f.
func holdsFailure(dir harness.Dir, f simulation.Failure) bool {
	saved, err := rundir.ReadFile(filepath.Join(string(dir), "failure.json"), simulation.ReadFailure)
	if err != nil {
		return false
	}
	return saved.Hash == f.Hash && saved.Node == f.Node && saved.Class == f.Class
}

// MissesFailure reports whether a saved failure's plan has now passed, by another course than the recorded one. That
// proves no fix, because any change to the node or the simulator can make a plan miss its bug.
func MissesFailure(saved simulation.Failure, now simulation.Outcome) bool {
	return saved.Class != "" && now.Class == "" && saved.Hash != simulation.FormatHash(now.Hash)
}
