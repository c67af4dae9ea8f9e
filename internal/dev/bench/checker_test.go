package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
)

func trialOf(w row, checker string) trial {
	return trial{Row: w, Checker: checker, Limit: 20 * time.Second, MemoryBytes: 1 << 30}
}

func TestATrialReportsVerdictTimeAndMemory(t *testing.T) {
	for _, w := range []row{{uniqueRegister, 4, 500, 0, false}, {uniqueRegister, 4, 500, 0, true}} {
		for _, name := range []string{senkeiChecker, porcupineChecker} {
			o, err := trialOf(w, name).runInChild(t.Context())
			require.NoError(t, err)
			require.Equal(t, w.wantVerdict(), o.Verdict, "%s of %s", name, w)
			require.Positive(t, o.Seconds)
			require.Less(t, o.Seconds, 20.0)
			require.Less(t, o.PeakB, int64(1<<30))
			require.Empty(t, o.Beyond)
		}
	}
}

// Porcupine stores a bit set of all operations for each step that it tries.
func TestPeakMemoryIsThatOfTheCheck(t *testing.T) {
	o, err := trialOf(row{uniqueRegister, 4, 8000, 0, false}, porcupineChecker).runInChild(t.Context())
	require.NoError(t, err)
	require.Greater(t, o.PeakB, int64(8000*8000/8))
}

func TestTrialStopsAtItsLimits(t *testing.T) {
	hopeless := row{repeatingRegister, 32, 100_000, 0, true}
	short := trialOf(hopeless, porcupineChecker)
	short.Limit = 200 * time.Millisecond
	o, err := short.runInChild(t.Context())
	require.NoError(t, err)
	require.Equal(t, none, o.Verdict)
	require.Equal(t, timeLimit, o.Beyond)
	require.GreaterOrEqual(t, o.Seconds, 0.2)

	small := trialOf(hopeless, porcupineChecker)
	small.MemoryBytes = 40 << 20
	o, err = small.runInChild(t.Context())
	require.NoError(t, err)
	require.Equal(t, none, o.Verdict)
	require.Equal(t, memoryLimit, o.Beyond)
	require.Greater(t, o.PeakB, small.MemoryBytes)
}

func TestInvalidTrialReportsError(t *testing.T) {
	_, err := trialOf(row{"set", 1, 5, 0, true}, senkeiChecker).runInChild(t.Context())
	golden.Says(t, err)
	_, err = trialOf(row{"stack", 1, 5, 0, true}, senkeiChecker).runInChild(t.Context())
	golden.Says(t, err)
	_, err = trialOf(row{"set", 1, 5, 0, false}, "knossos").runInChild(t.Context())
	golden.Says(t, err)
	require.Equal(t, 1, exitCode(trialCommand, runTrial(nil)))
}

func TestEachRoundMeasuresBothCheckers(t *testing.T) {
	c := checkerBench{rounds: 3, limit: 20 * time.Second, memoryMiB: 1 << 10}
	r, err := c.run(t.Context(), []row{{"set", 3, 60, 1, false}, {uniqueRegister, 3, 60, 1, true}}, io.Discard)
	require.NoError(t, err)
	require.NoError(t, r.checkVerdicts())
	require.Len(t, r.Matches, 2)
	for _, m := range r.Matches {
		for _, s := range []checkerSummary{m.Senkei, m.Porcupine} {
			require.Equal(t, m.Row.wantVerdict(), s.Verdict)
			require.Len(t, s.SecondsByRound, 3)
		}
	}
	require.Equal(t, "v1.3.1", r.Porcupine)
}

func TestACheckOfManySecondsIsDoneOnce(t *testing.T) {
	c := checkerBench{limit: 20 * time.Second, memoryMiB: 3 << 10}
	s := c.summarize("x", []outcome{{Verdict: valid, Seconds: 2, PeakB: 10},
		{Verdict: none, Beyond: timeLimit, Seconds: 20, PeakB: 40}})
	require.Equal(t, checkerSummary{Checker: "x", Verdict: none, Bound: "20 s", Seconds: spread{2, 11, 20}, PeakB: 25,
		SecondsByRound: []float64{2, 20}}, s)
	s = c.summarize("x", []outcome{{Verdict: none, Beyond: memoryLimit, Seconds: 4}})
	require.Equal(t, "none in 3 GiB", s.time())
}

func TestBadCheckerFlagsAreRejected(t *testing.T) {
	for _, args := range [][]string{
		{"--rounds", "0"}, {"--limit", "0s"}, {"--memory-cap", "0"}, {"--only", "("}, {"--only", "no such row"},
		{"surplus"},
	} {
		cmd := command()
		cmd.SetOut(io.Discard)
		cmd.SetArgs(append([]string{"checker"}, args...))
		require.Error(t, cmd.ExecuteContext(t.Context()), "%v", args)
	}
}

func TestRowsHaveDifferentTexts(t *testing.T) {
	seen := map[string]bool{}
	for _, w := range rows() {
		require.False(t, seen[w.String()], w)
		seen[w.String()] = true
	}
	require.Contains(t, seen, "register, unique values; 8 clients; 10,000,000 operations; 1 % unknown; invalid")
	chosen, err := checkerBench{only: "^set; 8 clients; 1,000 op", rounds: 1, limit: time.Second,
		memoryMiB: 1}.selectRows()
	require.NoError(t, err)
	require.Len(t, chosen, 4)
}

func summaryOf(v verdict, seconds float64, bytes int64, bound string) checkerSummary {
	return checkerSummary{Verdict: v, Bound: bound, Seconds: spread{Median: seconds}, PeakB: bytes}
}

func sample() *checkerReport {
	all := []rowResult{
		{row{uniqueRegister, 8, 10_000, 0, false}, summaryOf(valid, 0.0013, 900_000, ""),
			summaryOf(valid, 2.6, 461_000_000, "")},
		{row{uniqueRegister, 8, 10_000, 1, true}, summaryOf(invalid, 0.02, 1_500_000, ""),
			summaryOf(none, 12, 3_300_000_000, "3 GiB")},
		{row{uniqueRegister, 32, 1_000_000, 1, false}, summaryOf(valid, 0.5, 200_000_000, ""),
			summaryOf(none, 20, 3_000_000_000, "20 s")},
		{row{repeatingRegister, 8, 1_000, 0, false}, summaryOf(none, 20, 0, "20 s"), summaryOf(none, 20, 0, "20 s")},
		{row{"set", 8, 1_000, 0, false}, summaryOf(valid, 3, 0, ""), summaryOf(valid, 1, 0, "")},
		{row{"set", 8, 1_000, 1, false}, summaryOf(none, 20, 0, "20 s"), summaryOf(valid, 0.5, 0, "")},
	}
	for i := range all {
		all[i].Senkei.Checker, all[i].Porcupine.Checker = senkeiChecker, porcupineChecker
	}
	return &checkerReport{
		CPUs: 2, Go: "go1", Porcupine: "v1", Rounds: 3, LimitS: 20, MemoryMiB: 3 << 10, Matches: all,
		Targets: targetsOf(all),
	}
}

func TestCheckerTableShowsBoundsAndTargets(t *testing.T) {
	var out bytes.Buffer
	sample().print(&out)
	golden.Equal(t, "table", out.String())
}

func TestAPageGetsTheTableBetweenItsTwoComments(t *testing.T) {
	const begins, ends = "<!-- bench-checker: begin -->\n", "<!-- bench-checker: end -->\n"
	c := checkerBench{markdown: filepath.Join(t.TempDir(), "page.md")}
	golden.Says(t, c.publish(sample()))

	require.NoError(t, os.WriteFile(c.markdown, []byte("# Page\n"), 0o644))
	golden.Says(t, c.publish(sample()))

	require.NoError(t, os.WriteFile(c.markdown, []byte("# Page\n\n"+begins+"old\n"+ends+"\nEnd.\n"), 0o644))
	for range 2 {
		require.NoError(t, c.publish(sample()))
		page, err := os.ReadFile(c.markdown)
		require.NoError(t, err)
		require.Equal(t, "# Page\n\n"+begins+sample().markdown()+ends+"\nEnd.\n", string(page))
	}
	golden.Equal(t, "page", sample().markdown())
}

func TestAWrongVerdictIsAnErrorAndNotPublished(t *testing.T) {
	r := sample()
	require.NoError(t, r.checkVerdicts())
	r.Matches[0].Porcupine.Verdict = invalid
	r.Matches[1].Senkei.Verdict = valid
	golden.Says(t, r.checkVerdicts())
	require.NoError(t, checkerBench{markdown: "/none"}.publish(r))
}

func TestCheckerReportJSONRoundTrip(t *testing.T) {
	text, err := json.Marshal(sample())
	require.NoError(t, err)
	var again checkerReport
	require.NoError(t, json.Unmarshal(text, &again))
	require.Equal(t, sample(), &again)
}
