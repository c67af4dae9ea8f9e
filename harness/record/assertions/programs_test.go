package assertions

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func newTestTally() *Tally {
	return &Tally{
		FailPattern: regexp.MustCompile(`Error$`).FindString,
		IsAllowed:   regexp.MustCompile(`harmless`).MatchString,
		Mask:        strings.NewReplacer("hunter2", "***").Replace,
	}
}

func reportLine(kind string, condition bool, message string) string {
	const format = `{"antithesis_assert":{"assert_type":%q,"hit":true,"must_hit":true,"condition":%t,"message":%q}}` + "\n"
	return fmt.Sprintf(format, kind, condition, message)
}

// checksOfOutput returns the checks of a workload program that prints text, a byte at a time.
func checksOfOutput(t *testing.T, text string) cluster.ProgramChecks {
	tally := newTestTally()
	reporter := tally.NewReporter(false, io.Discard)
	_, err := io.Copy(reporter.NewStream(), iotest.OneByteReader(strings.NewReader(text)))
	require.NoError(t, err)
	reporter.Close()
	return tally.Checks()
}

func TestAProgramsFirstFailureCounts(t *testing.T) {
	failed := reportLine("always", false, "a")
	for text, want := range map[string]cluster.FailedCheck{
		failed + reportLine("always", false, "b"):            {Message: "a"},
		reportLine("always", true, "a") + failed + "Error\n": {Message: "a"},
		"an Error\r\n" + failed:                              {Message: "an Error", Pattern: "Error"},
		"\ufeff" + strings.TrimSpace(failed):                 {Message: "a"},
		reportLine("always", false, "is hunter2"):            {Message: "is ***"},
	} {
		require.Equal(t, &want, checksOfOutput(t, text).Failure, text)
	}
}

func TestAProgramsAssertionsThatHeldAreListed(t *testing.T) {
	text := reportLine("always", true, "a") + "noise\n" + reportLine("sometimes", false, "b") +
		reportLine("sometimes", true, "c") + reportLine("sometimes", false, "c")
	require.Equal(t, cluster.ProgramChecks{Held: []string{"a", "c"}, NeverHeld: []string{"b"}}, checksOfOutput(t, text))
}

func TestAProgramsUnclearReportIsADoubt(t *testing.T) {
	for _, text := range []string{
		"12:00 " + reportLine("always", false, "a"),
		reportLine("Always", false, "a"),
		`{"antithesis_assert":{"assert_type":"always","condition":false}}`,
		`{"antithesis_assert":{"assert_type":"always","hit":true,"holds":true}}`,
		`{"antithesis_assert":{"assert_type":"reachability","hit":true}}`,
		`{"antithesis_assert":{"assert_type":"always","hit":true,"condition":False}}`,
		"Exception in thread Thread-1:\n",
		"Process Process-1:\nTraceback (most recent call last):\n",
		"SyntaxError: an Error\n",
		`{"antithesis_assert":{"assert_type":"always","hit":true,"condition":"false"}}`,
		"Traceback (most recent call last):\nKeyError\n",
	} {
		checks := checksOfOutput(t, text)
		require.Nil(t, checks.Failure, text)
		require.NotEmpty(t, checks.Doubt, text)
	}
}

func TestAClientProgramRaisesADoubtIfItDiesOfAnythingButANetworkError(t *testing.T) {
	const inThread = "Exception in thread Thread-1:\n"
	const trace = "Traceback (most recent call last):\n  File \"client.py\", line 9, in parse\n"
	const inScript = "Traceback (most recent call last):\n  File \"client.py\", line 9, in <module>\n"
	const corrupt = inScript + "json.decoder.JSONDecodeError: Extra data: line 1 column 3 (char 2)\n"
	const refused = inScript + "ConnectionRefusedError: [Errno 111] Connection refused\n"

	for _, c := range []struct {
		output           string
		exits, isDoubted bool
	}{
		{output: inThread + trace + "KeyError: 'value'\n", isDoubted: true},
		{output: inScript + "KeyError: 'value'\n", exits: true, isDoubted: true},
		{output: corrupt, exits: true, isDoubted: true},
		{output: "panic: runtime error: index out of range [1] with length 1\n", exits: true, isDoubted: true},
		{output: "panic: invalid character 'x' after top-level value\n", exits: true, isDoubted: true},
		{output: inScript + "KeyError: 'value'\n", isDoubted: true}, // a thread keeps the process alive
		{output: corrupt + "could not close the session\n" + trace + "BrokenPipeError: [Errno 32] Broken pipe\n", exits: true, isDoubted: true},
		{output: trace + "KeyError: 'value'\n"},
		{output: corrupt},
		{output: refused, exits: true},
		{output: corrupt + "trying again\n" + refused, exits: true},
		{output: "panic: dial tcp 127.0.0.1:1: connect: connection refused\n", exits: true},
	} {
		tally := newTestTally()
		reporter := tally.NewReporter(true, io.Discard)
		_, err := io.WriteString(reporter.NewStream(), c.output)
		require.NoError(t, err)
		reporter.Close()
		if c.exits {
			reporter.NoteExit()
		}

		require.Equal(t, c.isDoubted, strings.Contains(tally.Checks().Doubt, "perhaps at a corrupt answer"), c.output)
	}
}

func TestAProgramsFileIsFollowed(t *testing.T) {
	tally, path := newTestTally(), filepath.Join(t.TempDir(), "assertions")
	reporter := tally.NewReporter(true, io.Discard)
	reporter.Follow(path)
	checksAfter := func(text string) cluster.ProgramChecks {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		return tally.Checks()
	}
	require.Zero(t, tally.Checks())

	text := reportLine("always", true, "a") + reportLine("always", false, "b")
	require.Zero(t, checksAfter(text[:len(text)-5]), "a client's checks are not the workload's")
	require.Equal(t, cluster.ProgramChecks{Failure: &cluster.FailedCheck{ByClient: true, Message: "b"}}, checksAfter(text))
	require.Contains(t, checksAfter("").Doubt, "only append")

	reporter.Close()
	require.NoFileExists(t, path)
}

func TestACountAtTheLimitIsALowerBound(t *testing.T) {
	require.Equal(t, "2 assertions", CountHeld(make([]string, 2), nil))
	require.Equal(t, "at least 999 assertions", CountHeld(make([]string, messagesMax-1), make([]string, 1)))
}
