//go:build linux && (amd64 || arm64) && !portable

package conformance

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/gocmd"
	"senkei/internal/dev/testlevel"
	"senkei/internal/gosim/overlay"
)

const casesPackage = "./testdata/cases"

func TestCases(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	plain := filepath.Join(t.TempDir(), "cases")
	output, err := gocmd.Command(t.Context(), "", "build", "-o", plain, casesPackage).CombinedOutput()
	require.NoError(t, err, "%s", output)
	simulated := filepath.Join(t.TempDir(), "cases")
	require.NoError(t, overlay.Build(t.Context(), overlay.Target{Package: casesPackage, Output: simulated}))

	names := strings.Split(runCases(t, plain, "list"), "\n")
	differences := intendedDifferences(t)
	for name := range differences {
		require.Contains(t, names, name, "each intended difference needs a case")
	}
	untried := supportedSyscalls(t)
	passed := 0
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			want, differs := differences[name]
			if !differs {
				want = runCases(t, plain, "run", name)
			}
			if testing.Verbose() {
				t.Log(want)
			}
			require.NotEmpty(t, want, "a case must print what it observes")
			syscalls := filepath.Join(t.TempDir(), "syscalls")
			for _, seed := range []string{"1", "2"} {
				require.Equal(t, want, runCases(t, simulated, "simulate", name, seed, syscalls), "seed %s", seed)
			}
			text, err := os.ReadFile(syscalls)
			require.NoError(t, err)
			made := strings.Fields(string(text))
			untried = slices.DeleteFunc(untried, func(call string) bool { return slices.Contains(made, call) })
			passed++
		})
	}
	if passed == len(names) {
		require.Empty(t, untried, "each supported system call needs a case that makes it")
	}
}

// runCases runs a build of testdata/cases in an empty directory, and returns its output.
func runCases(t *testing.T, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"TZ=UTC", "TMPDIR=" + t.TempDir(), "HOME=" + t.TempDir()}
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s:\n%s", args[0], output)
	return strings.TrimSpace(string(output))
}

var differenceRow = regexp.MustCompile("(?m)^\\| ([^|]+) \\| `([^`]+)` \\|")

// intendedDifferences returns the outputs in the table of README.md, by the names of their cases.
func intendedDifferences(t *testing.T) map[string]string {
	text, err := os.ReadFile("README.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "\n## Intended differences\n")
	section, _, _ = strings.Cut(section, "\n## ")
	outputs := map[string]string{}
	for _, row := range differenceRow.FindAllStringSubmatch(section, -1) {
		outputs[row[1]] = row[2]
	}
	return outputs
}
