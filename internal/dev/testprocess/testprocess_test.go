package testprocess

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/testscope"
)

// endingVariable turns this binary into the package under test, and says how its TestSecondSample ends.
const endingVariable = "SENKEI_SAMPLE_ENDING"

func TestMain(m *testing.M) {
	if os.Getenv(endingVariable) != "" {
		os.Exit(Run(m))
	}
	os.Exit(m.Run())
}

func TestFirstSample(t *testing.T) { fmt.Println("scope:", testscope.Current()) }

func TestSecondSample(t *testing.T) {
	fmt.Println("scope:", testscope.Current())
	switch os.Getenv(endingVariable) {
	case "fail":
		t.Fail()
	case "exit":
		os.Exit(3)
	}
}

// runSamples runs the samples through [Run], and returns their output and how many scopes they had.
func runSamples(ending string, flags ...string) (output string, scopes int, err error) {
	cmd := exec.Command(os.Args[0], append(flags, "-test.v", "-test.skip=^TestRun")...)
	cmd.Env = append(os.Environ(), endingVariable+"="+ending)
	text, err := cmd.CombinedOutput()

	lines := regexp.MustCompile(`scope: .+`).FindAllString(string(text), -1)
	return string(text), len(slices.Compact(lines)), err
}

func TestRunGivesEachTestItsOwnScope(t *testing.T) {
	output, scopes, err := runSamples("pass")
	require.NoError(t, err, output)
	require.Equal(t, 2, scopes, output)
	require.Contains(t, output, "--- PASS: TestFirstSample")
	require.Contains(t, output, "--- PASS: TestSecondSample")
}

func TestRunFailsIfAnyProcessFails(t *testing.T) {
	for _, ending := range []string{"fail", "exit"} {
		output, _, err := runSamples(ending)
		require.Error(t, err, output)
		require.Contains(t, output, "the process of TestSecondSample failed")
	}
}

func TestRunKeepsChosenTestsInOneProcess(t *testing.T) {
	output, scopes, err := runSamples("pass", "-test.run=Sample")
	require.NoError(t, err, output)
	require.Equal(t, 1, scopes, output)
}
