package storetest

import (
	"errors"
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
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/replay"
	"senkei/internal/replay/proof"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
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

	isFixed := false
	result, err := playScenario(t, file, set, store)
	if needed, ok := errors.AsType[*simcontainer.NeededError](err); ok {
		isFixed, err = replayInContainer(t, needed, file, set, store)
	} else if err == nil {
		isFixed = reportTrial(t, result)
	}

	if err != nil {
		_ = os.Remove(store) // if it is empty
		t.Fatalf("the test of %s came to no result: %v", file, err)
	} else if isFixed {
		_ = os.RemoveAll(store) // best effort: leftovers are in the temporary directory
	}
}

// reportTrial logs the result of a scenario, and fails t unless the failure is gone.
func reportTrial(t testing.TB, result *proof.Result) (isFixed bool) {
	t.Helper()
	for _, line := range slices.Concat(result.OtherFailures(), result.Doubts(), result.Warnings) {
		t.Logf("%s", textfmt.Escape(line))
	}
	verdict := result.Verdict()
	if verdict.Status == checker.Valid {
		t.Logf("%v", result)
		return true
	}
	if try := result.Example(); try != nil {
		t.Logf("%s\nReport: %s\nReproduce: %s", textfmt.Escape(try.Reason), try.Dir.Report(),
			inDir(".", cmdline.Senkei("replay", try.Dir).String()))
	}
	t.Errorf("%s: %s. %v %s", strings.ToUpper(verdict.Status.String()), verdict.Summary, result, verdict.Reason)
	return false
}

func playScenario(t testing.TB, file string, set []string, store string) (*proof.Result, error) {
	ctx := t.Context()
	run, err := recording.Open(file, runsetup.Options{Test: harness.Test{Set: set}})
	switch {
	case err != nil:
		return nil, err
	case run.Scenario == nil:
		return nil, errors.New("it is no scenario; write one with `senkei replay RUN --save FILE`")
	}

	options := experiment.Options{ResultsDir: store, Check: newSettings(nil).check, Progress: testLog{t: t}.Startup}
	session, err := replay.Open(ctx, run, replay.Options{Options: options, Jobs: runtime.GOMAXPROCS(0)})
	if err != nil {
		return nil, err
	}
	defer session.Close()

	trial, err := session.CheckFix(ctx, replay.FixCheckOptions{Budget: budgetOf(t)})
	if err != nil {
		return nil, err
	}
	return trial.Run(ctx, proof.Limits{}, func(*proof.Result) {})
}

// budgetOf returns most of the time that t has left, because a test that times out cleans nothing up. It returns 0 if t
// has no deadline.
func budgetOf(t testing.TB) time.Duration {
	test, ok := t.(*testing.T)
	if !ok {
		return 0
	}
	deadline, ok := test.Deadline()
	if !ok {
		return 0
	}
	return time.Until(deadline) / 10 * 9
}
