package storetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/run/runcommand"
)

// This file hands a test to the senkei command in a container, if it simulates Go programs and this machine cannot.

// runInContainer runs a senkei command that keeps its runs in store. It logs the command's standard error.
func runInContainer(
	t testing.TB, needed *simcontainer.NeededError, store string, stdout io.Writer, args ...string,
) (exitCode int, _ error) {
	log := testLog{t: t}
	return simcontainer.Run(t.Context(), simcontainer.Command{
		Args: append(args, "--results="+store), System: needed.System, Results: store,
		Stdout: stdout, Stderr: log, Progress: log.Startup,
	})
}

// executeInContainer is [settings.execute] for a run that needs a container.
func (s *settings) executeInContainer(t testing.TB, needed *simcontainer.NeededError, store string) (harness.Result, error) {
	// The container gets only a command line, and a harness.Test can hold promises for which there is no flag.
	if !s.flags.Parsed() || s.Given != nil {
		return harness.Result{}, fmt.Errorf("%w; call RunFlags with --system and without a system of your own", needed)
	}

	var printed bytes.Buffer
	args := append([]string{"run", "--json"}, runcommand.Args(s.flags)...)
	exitCode, err := runInContainer(t, needed, store, &printed, args...)
	if err != nil {
		return harness.Result{}, err
	}

	var result harness.Result
	if err := json.Unmarshal(printed.Bytes(), &result); err != nil || result.ExitCode != exitCode {
		return harness.Result{}, containerError(exitCode)
	}

	// The JSON lacks the path of the report. A parallel test with the same --results may have moved the link.
	latest, _ := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	if stored, err := harness.Dir(latest).ReadResult(); err == nil && stored.Replay == result.Replay {
		result.Report = stored.Report
	}
	return result, nil
}

// replayInContainer is [Replay] for a scenario that needs a container. It reports whether the failure is gone.
func replayInContainer(
	t testing.TB, needed *simcontainer.NeededError, file string, set []string, store string,
) (isFixed bool, _ error) {
	t.Helper()
	args := []string{"replay", file}
	for _, pair := range set {
		args = append(args, "--set="+pair)
	}
	again := inDir(".", cmdline.Senkei("replay").Args(args[1:]...).String())
	if budget := budgetOf(t); budget > 0 {
		args = append(args, "--budget="+budget.String())
	}

	var printed strings.Builder
	switch exitCode, err := runInContainer(t, needed, store, &printed, args...); {
	case err != nil:
		return false, err
	case exitCode == 0:
		t.Logf("%s", &printed)
		return true, nil
	case exitCode <= 2: // invalid or unknown
		t.Errorf("%sReproduce: %s", &printed, again)
		return false, nil
	default:
		return false, containerError(exitCode)
	}
}

func containerError(exitCode int) error {
	return fmt.Errorf("the senkei in the container ended with exit code %d; the log above says why", exitCode)
}
