package storetest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"senkei/harness"
	"senkei/harness/report"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
)

// testLog passes a run's warnings and progress to the log of a test.
type testLog struct {
	experiment.NopObserver
	t testing.TB
}

func (l testLog) Write(text []byte) (int, error) {
	for line := range strings.Lines(string(text)) {
		l.Startup(strings.TrimSuffix(line, "\n"))
	}
	return len(text), nil
}

func (l testLog) Startup(line string) { l.t.Logf("%s", textfmt.Escape(line)) }

func (l testLog) KeyPrefix(prefix string) {
	l.t.Logf("The keys of this run begin with %s, and stay in the store", prefix)
}

// logWarnings logs the remarks that go with a verdict, even a valid one.
func logWarnings(t testing.TB, r harness.Result) {
	t.Helper()
	for _, note := range r.Notes {
		t.Logf("%s", textfmt.Escape(note))
	}
	for _, step := range textfmt.CountRepeats(r.Missed) {
		t.Logf("The run skipped %s", textfmt.Escape(step))
	}
	if len(r.NotTested) > 0 {
		t.Logf("%s", textfmt.Escape(report.SummarizeOmissions(r.NotTested)))
	}
	if r.Unwritten != "" {
		t.Logf("The disk is full, so this verdict was not saved: %s", r.Unwritten)
	}
}

// repeatTest returns the command that runs the test t again with the given seed.
func repeatTest(t testing.TB, seed uint64) string {
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	test := cmdline.Command{}.Args("go", "test", "-run", pattern)
	return inDir(packageDir, fmt.Sprintf("%s=%d %s", runsetup.SeedVariable, seed, test))
}

// inDir returns a command that runs the given one in dir. A test seldom runs in the user's working directory.
func inDir(dir, command string) string {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return command
	}
	return fmt.Sprintf("%s && %s", cmdline.Command{}.Args("cd", dir), command)
}
