//go:build linux && (amd64 || arm64) && !portable

package conformance

import (
	"context"
	"encoding/json"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/gocmd"
	"senkei/internal/dev/testlevel"
	"senkei/internal/gosim/overlay"
)

// expectedFailures lists the kinds of Go's own tests that cannot pass.
var expectedFailures = []struct {
	reason  string
	refusal string   // any test may meet it
	tests   []string // are not run, because some would spin for minutes; a release need not have them all
}{
	{reason: "a child process would live outside the world", refusal: "a child process"},
	{reason: "descriptors cannot be passed", refusal: "sending descriptors or credentials over a socket"},
	{reason: "a named pipe cannot wait", refusal: "waiting for a named pipe", tests: []string{"os.TestFifoEOF"}},
	{reason: "computing takes no virtual time, so no timer ends it", tests: []string{
		"net.TestPipe", "time.TestAfterFuncStarvation",
	}},
	{reason: "a file's whole path must fit in PATH_MAX", tests: []string{
		"os.TestGetwdDeep", "os.TestGetwdDeepWithPWDSet", "os.TestRemoveAllLongPath",
	}},
	{reason: "finalizers never run, and pools are never emptied", tests: []string{
		"sync.TestIssue40999", "sync.TestOnceXGC", "sync.TestPool", "sync.TestPoolGC", "sync.TestPoolRelease",
		"net/http.TestTransportGCRequest", "net/http.TestTransportPersistConnLeakNeverIdle",
		"net/http.TestTransportPersistConnContextLeakMaxConnsPerHost",
	}},
}

// TestStandardLibrary runs the installed Go's own tests in a simulated node. They never run outside it.
func TestStandardLibrary(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	driver := filepath.Join(t.TempDir(), "gotests")
	require.NoError(t, overlay.Build(t.Context(), overlay.Target{Package: "./testdata/gotests", Output: driver}))
	goroot, err := gocmd.Command(t.Context(), "", "env", "GOROOT").Output()
	require.NoError(t, err)

	for _, pkg := range []string{"os", "net", "net/http", "time", "sync"} {
		t.Run(filepath.Base(pkg), func(t *testing.T) {
			executable := filepath.Join(t.TempDir(), "test")
			require.NoError(t, overlay.Build(t.Context(), overlay.Target{Package: pkg, Tests: true, Output: executable}))
			results := runGoTests(t, driver, strings.TrimSpace(string(goroot)), pkg, executable)
			counts := map[string]int{}
			for _, r := range results {
				outcome, expected := r.outcome(pkg)
				counts[outcome]++
				if !expected {
					t.Errorf("%s.%s failed: %s\n%s", pkg, r.Name, r.Refusal, r.Log)
				}
			}
			for _, outcome := range slices.Sorted(maps.Keys(counts)) {
				t.Logf("%4d %s", counts[outcome], outcome)
			}
			require.Greater(t, counts["passed"], len(results)/2)
		})
	}
}

// goTestResult is a line of the output of testdata/gotests.
type goTestResult struct {
	Name    string
	Failed  bool
	Refusal string
	Log     string
}

func (r goTestResult) outcome(pkg string) (outcome string, expected bool) {
	switch {
	case !r.Failed && strings.Contains(r.Log, "--- SKIP: "+r.Name+" "):
		return "skipped", true
	case !r.Failed && strings.Contains(r.Log, "--- PASS: "+r.Name+" "):
		return "passed", true
	}
	for _, kind := range expectedFailures {
		if slices.Contains(kind.tests, pkg+"."+r.Name) || r.Refusal != "" && r.Refusal == kind.refusal {
			return "failed: " + kind.reason, true
		}
	}
	return "failed unexpectedly", false
}

// runGoTests runs all tests of an executable. After each refusal, it goes on in a new world.
func runGoTests(t *testing.T, driver, goroot, pkg, executable string) []goTestResult {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	var results []goTestResult
	for {
		cmd := exec.CommandContext(ctx, driver, goroot, pkg, executable, strconv.Itoa(len(results)))
		for _, kind := range expectedFailures {
			cmd.Args = append(cmd.Args, kind.tests...)
		}
		cmd.Dir = t.TempDir()
		cmd.Stderr = t.Output()
		output, err := cmd.Output()
		require.NoError(t, err, "after %s", output[max(0, len(output)-500):])
		var last goTestResult
		for line := range strings.Lines(string(output)) {
			require.NoError(t, json.Unmarshal([]byte(line), &last))
			results = append(results, last)
		}
		if last.Refusal == "" {
			return results
		}
	}
}
