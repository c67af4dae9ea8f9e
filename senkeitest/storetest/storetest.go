// Package storetest is "senkei run" as a Go function. It starts a replicated store, runs a workload against it while
// injecting faults, and fails the test unless the verdict is valid.
package storetest

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"senkei"
	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runcommand"
)

// packageDir is the directory of the package under test, in which "go test" starts.
var packageDir, _ = os.Getwd()

func init() { binaries.EmbeddedSource = senkei.Source }

// Defaults holds the values that Run uses for unset fields of a harness.Test. Two more defaults are fixed,
// and cannot be changed here: ten seconds for Test.Time, and one second for Test.OpTimeout. A description's own
// number of nodes and timeout take precedence.
var Defaults = harness.Test{
	Workload: "register", Nodes: []history.NodeID{"n1", "n2", "n3"}, Clients: 6, Keys: 1, OpsPerKey: 400,
}

// testAdvice words the remedies for the caller of Run, who passes fields and not flags.
var testAdvice = map[checker.Remedy]string{
	checker.MoreOverlap: "Raise Test.Rate or Test.Clients, or lower Test.Keys.",
	checker.MoreTime:    "Lower Test.Time.",
	checker.MoreMemory:  "Lower Test.Time.",
}

// Run starts a cluster of the system sys, runs the test that o describes, and returns the result. By default the
// workload runs for ten seconds on local processes, without faults. The default seed is the environment variable
// SENKEI_SEED, or else random. If sys is nil, o.System names the store, as the flag --system does.
//
// If the result is not valid, Run marks t as failed and keeps the run's files. It logs the path of the report, and
// the command that repeats the run.
func Run(t testing.TB, sys cluster.System, o harness.Test) harness.Result {
	t.Helper()
	s := newSettings(sys)
	s.setTest(o)
	return s.run(t, testAdvice)
}

// RunFlags is like [Run], but takes the flags of "senkei run", and has its defaults:
//
//	storetest.RunFlags(t, nil, "--system=store.yaml", "--schedule=failover.yaml", "--runtime=sim", "--seed=3")
//
// If sys is not nil, it takes the place of --system. With --results, the files of a valid run are kept too. The flags
// --json and --junit belong to the command only.
func RunFlags(t testing.TB, sys cluster.System, flags ...string) harness.Result {
	t.Helper()
	s := newSettings(sys)
	if err := s.parse(flags); err != nil {
		t.Fatalf("storetest: %v", err)
		return harness.Result{}
	}
	return s.run(t, nil)
}

// run carries out the run, and fails t unless its verdict is valid.
func (s *settings) run(t testing.TB, advice map[checker.Remedy]string) harness.Result {
	t.Helper()
	r, err := runcommand.Prepare(t.Context(), s.flags, &s.Options)
	needed, needsContainer := errors.AsType[*simcontainer.NeededError](err)
	if err != nil && !needsContainer {
		t.Fatalf("the test of %s came to no result: %v", s.System, err)
		return harness.Result{}
	}

	again := repeatTest(t, s.Seed)
	hasCommand := s.Given == nil || declared.OriginOf(s.Given).Source != ""
	var command string
	execute := func(store string) (harness.Result, error) { return s.executeInContainer(t, needed, store) }
	if !needsContainer {
		if !hasCommand {
			r.Test.Replay = again
		}
		command = r.Test.Replay
		execute = func(store string) (harness.Result, error) { return s.execute(t, r, store) }
	}

	result, err := s.withStore(execute)
	logWarnings(t, result)
	repeat := "Again: " + again
	if command = cmp.Or(result.Replay, command); hasCommand && command != "" {
		repeat += "\nReproduce: " + inDir(".", command)
	}
	if result.ExitCode != 0 {
		t.Errorf("%s: %s\n  %s\nReport: %s\n%s", strings.ToUpper(result.Verdict), result.Checks.Summary,
			strings.Join(result.Checks.Explain(advice), "\n  "), result.Report, repeat)
	}
	if err != nil {
		t.Fatalf("the test of %s came to no result: %v\n%s", s.System, err, repeat)
	}
	return result
}

// withStore calls execute with the folder for its run. Without --results, it keeps only the files of a failed run.
func (s *settings) withStore(execute func(store string) (harness.Result, error)) (harness.Result, error) {
	if s.store != "" {
		return execute(s.store)
	}
	store, err := os.MkdirTemp("", "senkei-storetest-")
	if err != nil {
		return harness.Result{}, err
	}

	result, err := execute(store)
	if err == nil && result.ExitCode == 0 {
		_ = os.RemoveAll(store) // best effort: leftovers are in the temporary directory
	} else {
		_ = os.Remove(store) // if it is empty
	}
	return result, err
}

// execute records and judges the run.
func (s *settings) execute(t testing.TB, r *runcommand.Prepared, store string) (harness.Result, error) {
	ctx, log := t.Context(), testLog{t: t}
	runner, err := r.NewRunner(ctx, store, log, s.check)
	if err != nil {
		return harness.Result{}, err
	}
	defer runner.Close()

	run, err := runner.Run(ctx, r.Spec(), r.WithWarnings(log, log))
	if err != nil {
		return harness.Result{}, err
	}

	run.Result, err = s.check(ctx, run.Dir)
	if err == nil {
		err = runner.Keep(ctx, run)
	}
	return run.Result, err
}

func (s *settings) check(ctx context.Context, dir harness.Dir) (harness.Result, error) {
	ctx, cancel := parallel.WithTimeLimit(ctx, s.checkTime)
	defer cancel()
	limits := checker.Limits{MemoryBytes: int64(s.memoryMiB) << 20}
	return runcommand.Check(ctx, dir, "", verdict.Options{Limits: limits})
}
