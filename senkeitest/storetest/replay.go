package storetest

import (
	"context"
	"errors"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/binaries"
	"senkei/internal/run/proof"
	"senkei/internal/run/recording"
	"senkei/internal/run/reproducer"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/virtual/search"
)

// Replay is a regression test. It plays the scenario that "senkei replay RUN --save FILE" wrote, on as many seeds as
// the rate in that file demands, and fails t unless they confirm that the failure is gone:
//
//	storetest.Replay(t, "testdata/lost-write.yaml")
//
// Each element of set overrides a variable of the store's description, as NAME=VALUE. If t fails, Replay keeps a
// failed run, and logs its path.
func Replay(t testing.TB, file string, set ...string) {
	t.Helper()
	store, err := os.MkdirTemp("", "senkei-storetest-")
	if err != nil {
		t.Fatalf("storetest: %v", err)
		return
	}
	result, err := playScenario(t, file, set, store)
	if err != nil {
		_ = os.Remove(store) // if it is empty
		t.Fatalf("the test of %s came to no result: %v", file, err)
		return
	}
	for _, line := range slices.Concat(result.OtherFailures(), result.Doubts(), result.Warnings) {
		t.Logf("%s", textfmt.Escape(line))
	}
	verdict := result.Verdict()
	if verdict.Status == checker.Valid {
		_ = os.RemoveAll(store) // best effort: leftovers are in the temporary directory
		t.Logf("%v", result)
		return
	}
	if try := result.Example(); try != nil {
		t.Logf("%s\nReport: %s\nReproduce: %s", textfmt.Escape(try.Reason), try.Dir.Report(),
			inDir(".", cmdline.Senkei("replay", try.Dir).String()))
	}
	t.Errorf("%s: %s. %v %s", strings.ToUpper(verdict.Status.String()), verdict.Summary, result, verdict.Reason)
}

func playScenario(t testing.TB, file string, set []string, store string) (*proof.Result, error) {
	ctx := t.Context()
	run, err := recording.Open(file, runsetup.Options{Test: harness.Test{Set: set}})
	switch {
	case err != nil:
		return nil, err
	case run.Scenario == nil:
		return nil, errors.New("it is no scenario; write one with `senkei replay RUN --save FILE`")
	case run.Test.Runtime == harness.Simulated && !binaries.ActivateBug(run.Test.Bug):
		return nil, runcommand.ErrBugNotBuilt
	}
	trial, build, err := openTrial(ctx, run, store, testLog{t: t}.Startup)
	if err != nil {
		return nil, err
	}
	defer build.Close()
	trial.Known = run.Known
	var limits proof.Limits
	if test, ok := t.(*testing.T); ok {
		if deadline, ok := test.Deadline(); ok { // a test that times out cleans nothing up
			limits.Deadline = deadline.Add(-time.Until(deadline) / 10)
		}
	}
	return trial.Run(ctx, limits, func(*proof.Result) {})
}

// openTrial builds the store of a scenario. The caller must close the build.
func openTrial(ctx context.Context, run *recording.Run, store string, log func(string)) (proof.Trial, io.Closer, error) {
	judge := newSettings(nil).judge
	if run.Kind == recording.Live {
		r, err := reproducer.Open(run, reproducer.Options{Store: store, Judge: judge, Progress: log})
		if err != nil {
			return proof.Trial{}, nil, err
		}
		trial, err := r.ScenarioTrial(ctx)
		return trial, r, err
	}
	sys, err := run.ResolveSystem(ctx, log)
	if err != nil {
		return proof.Trial{}, nil, err
	}
	options := search.Options{Store: store, Jobs: runtime.GOMAXPROCS(0), Judge: judge, Progress: log}
	s, trial, err := search.OpenScenario(ctx, run, sys, options)
	return trial, s, err
}
