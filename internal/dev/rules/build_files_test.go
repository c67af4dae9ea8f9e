//go:build unix

package rules

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// dryMake returns the output of "make -n", as if the user had typed it.
func dryMake(t *testing.T, args string) (string, error) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("needs make")
	}

	cmd := exec.Command("make", strings.Fields("-n "+args)...)
	cmd.Env = append(os.Environ(), "MAKELEVEL=0", "MAKEFLAGS=", "SCHEDULE=", "WORKLOAD=")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestMakeWarnsOfIgnoredVariables(t *testing.T) {
	warning := regexp.MustCompile(`warning: (\w+) has no effect`)
	for args, want := range map[string][]string{
		"test-linearizable BUGS=a SEEDS=1 NEMESIS=kill":    {"BUGS", "SEEDS"},
		"test-linearizable SCHEDULE=a NEMESIS=kill TIME=1": {"NEMESIS"},
		"test-all COUNT=1 RAPID_SEED=0":                    nil,
	} {
		out, err := dryMake(t, args)
		require.NoError(t, err, out)

		var ignored []string
		for _, match := range warning.FindAllStringSubmatch(out, -1) {
			ignored = append(ignored, match[1])
		}
		require.Equal(t, want, ignored, args)
	}
}

func TestMakeLeavesTheWorkloadToTheBug(t *testing.T) {
	out, err := dryMake(t, "test-linearizable BUG=failed-compare-takes-then")
	require.NoError(t, err, out)
	require.NotContains(t, out, "--workload")
}

func TestMakeNamesAGoThatIsTooOld(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\necho go version go1.19.8 linux/amd64\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))

	out, err := dryMake(t, "build")
	require.Error(t, err)
	require.Contains(t, out, "go1.19 is too old")
}

func TestDockersBuildContextHoldsTheSourceOfTheNode(t *testing.T) {
	text, err := os.ReadFile(".dockerignore")
	require.NoError(t, err)

	graph := importsOf(sources(t))
	isMissing := func(pkg string) bool {
		includes := func(line string) bool { return strings.HasPrefix("!"+pkg+"/", line+"/") }
		return graph.isOwn(pkg) && !slices.ContainsFunc(strings.Split(string(text), "\n"), includes)
	}
	require.Empty(t, graph.shortestChain("cmd/senkei-node", isMissing))
}
