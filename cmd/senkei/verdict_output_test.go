package main

import (
	"html"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/cmd/senkei/internal/campaigncmd"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/runcommand"
)

// shownLines returns the lines of the last verdict in output as a terminal of 100 columns shows them, without the
// warnings and omissions. A path or a command counts as one line, since its length depends on the machine.
func shownLines(output string) (shown []string) {
	verdict := output[strings.LastIndex("\n"+output, "\n\n")+1:]
	for line := range strings.SplitSeq(strings.TrimSpace(verdict), "\n") {
		if strings.HasPrefix(line, "Warning: ") || strings.HasPrefix(line, "note: ") || strings.HasPrefix(line, "Not tested: ") {
			continue
		}
		if codeLabel.MatchString(line) {
			shown = append(shown, line)
			continue
		}
		for part := range strings.SplitSeq(terminal.WrapLine(line, 100), "\n") {
			for row := range slices.Chunk([]rune(part), 100) {
				shown = append(shown, string(row))
			}
		}
	}
	return shown
}

var codeLabel = regexp.MustCompile(`^(Report|Reproduce|Diagnose|Signature|Result|Try more|For a report): `)

// requireShortVerdict requires that output ends in a short verdict that agrees with the exit code.
func requireShortVerdict(t *testing.T, code int, output string) {
	t.Helper()
	shown := shownLines(output)
	require.Regexp(t, "^"+[]string{"VALID", "INVALID", "UNKNOWN"}[code], shown[0], output)

	// A pass lists its faults even if its other lines use up the limit.
	limit := []int{5, 12, 12}[code]
	if code == 0 && strings.Contains(output, "\nFaults: ") {
		limit++
	}
	require.LessOrEqual(t, len(shown), limit, output)

	require.NotContains(t, output, "…")
	if code == cli.ExitInvalid {
		require.Regexp(t, `(?m)^(Reproduce|For a report): senkei `, output)
	}
}

// requireDetailsInReport requires that the report has the texts that a short verdict may omit.
func requireDetailsInReport(t *testing.T, dir harness.Dir) {
	r, err := dir.ReadResult()
	require.NoError(t, err)
	test, err := dir.ReadTest()
	require.NoError(t, err)
	details := slices.Concat(r.Notes, r.Checks.Because(), []string{test.PromiseText})
	if a := checker.AvailabilityOf(r.Checks); a != nil {
		details = append(details, a.Sentences...)
	}
	if r.Consistency != nil {
		details = append(details, r.Consistency.Strongest())
	}
	if r.Checks.Status == checker.Valid {
		details = append(details, r.Replay)
	}
	for _, part := range r.Checks.Parts {
		if part.Kind == checker.Measurement {
			details = append(details, part.Reason)
		}
	}
	page, err := os.ReadFile(dir.Report())
	require.NoError(t, err)
	text := html.UnescapeString(string(page))
	for _, detail := range details {
		require.True(t, strings.Contains(text, detail), "the report of %s lacks %q", dir, detail)
	}
}

func TestFilesAndBatchesHaveShortVerdicts(t *testing.T) {
	unpackFirstRelease(t)
	for command, code := range map[string]int{
		"check histories/stale.jsonl":            1,
		"check runs/invalid/history.jsonl":       1,
		"check runs/valid/history.jsonl":         0,
		"campaign show campaign/out/result.json": 1,
		"sim --seeds 1 --jobs 1":                 0,
		"replay plans/sequence-stale.json":       0,
	} {
		requireShortVerdict(t, code, requireExit(t, code, strings.Fields(command)...))
	}
}

func TestTheSuggestedCommandWritesAReport(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("h.csv", []byte("who,f,value,start,end\n1,write,1,1,2\n2,read,2,3,4\n"), 0o644))
	output := requireExit(t, cli.ExitInvalid, "check", "h.csv", "--columns", "client=who")
	_, command, _ := strings.Cut(output, "For a report: senkei ")
	requireExit(t, cli.ExitInvalid, strings.Fields(command)...)
	require.FileExists(t, "report.html")
}

func printShort(v *verdicttext.Text) string {
	var out strings.Builder
	v.Print(&out, false)
	return out.String()
}

func TestAMatrixEndsInItsVerdict(t *testing.T) {
	for status, headline := range map[matrix.Status]string{
		matrix.Valid: "VALID", matrix.Violation: "INVALID", matrix.Unknown: "UNKNOWN", matrix.Failed: "UNKNOWN",
	} {
		all := []matrix.Outcome{{Status: matrix.Valid}, {Status: status}}
		whole, err := matrix.Conclude(t.Context(), all, nil)
		require.NoError(t, err)
		require.Regexp(t, "^\n"+headline+": ", printShort(campaigncmd.MatrixText("m", all, whole)))
	}
	all := []matrix.Outcome{{Status: matrix.Violation, Reason: "a write is lost", Run: "runs/1"}}
	interrupted := matrix.Tally(all)
	interrupted.AddGap("interrupted")
	requireShortVerdict(t, cli.ExitInvalid, printShort(campaigncmd.MatrixText("m", all, interrupted)))
}

func TestALongVerdictKeepsItsEssentialsAndWholeSentences(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	prose := func(subject string) string {
		var sentences []string
		for range 1 + rng.IntN(5) {
			sentences = append(sentences, subject+strings.Repeat(" word", rng.IntN(35))+" ends.")
		}
		return strings.Join(sentences, " ")
	}
	for range 50 {
		core := &checker.Core{Sentences: []string{prose("Cause")}, Faults: []history.FaultInterval{{Text: "kill n1"}}}
		for range rng.IntN(15) {
			core.Sentences = append(core.Sentences, prose("Detail"))
		}
		core.Sentences = append(core.Sentences, prose("The fault kill n1"))
		warning, remark := prose("Doubt"), prose("Aside")
		v := verdicttext.OfResult(runcommand.Checked{Result: harness.Result{
			Verdict: "invalid", Checks: checker.Verdict{Status: checker.Invalid, Summary: "it is broken", Evidence: core},
			Notes: []string{warning, remark}, Remarks: []string{remark},
			Report: strings.Repeat("dir/", rng.IntN(40)) + "report.html", Replay: "senkei replay run",
		}})

		short := printShort(v)
		requireShortVerdict(t, cli.ExitInvalid, short)
		for _, essential := range []string{"Cause", "kill n1", "report.html", "Warning: Doubt"} {
			require.Contains(t, short, essential)
		}
		require.NotContains(t, short, "Aside")
		require.NotRegexp(t, `word\.?\n`, short)
		for _, sentence := range append(core.Sentences, warning, remark) {
			require.Contains(t, v.String(), sentence)
		}
	}
}

func TestACauseWithoutAnEndPointsToVerbose(t *testing.T) {
	v := verdicttext.New(checker.Unknown, "UNKNOWN", checker.SummaryUnknown)
	v.Add(verdicttext.RankEssential, "  n1 logged%s", strings.Repeat(" word", 290))
	require.Contains(t, printShort(v), "--verbose")
	requireShortVerdict(t, cli.ExitUnknown, printShort(v))
}

func TestACauseThatIsCutToItsLabelPointsToVerbose(t *testing.T) {
	for words, want := range map[int]string{
		2:   "  Lost for good: word word.\n",
		290: "  Lost for good: --verbose prints the details.\n",
	} {
		v := verdicttext.New(checker.Invalid, "INVALID", "a write is lost")
		v.Add(verdicttext.RankEssential, "  Lost for good:%s.", strings.Repeat(" word", words))
		require.Contains(t, printShort(v), want)
	}
}

func TestEveryVerdictCommandTakesVerbose(t *testing.T) {
	for _, name := range cli.VerdictCommands {
		cmd, _, err := newRoot().Find(strings.Fields(name))
		require.NoError(t, err)
		require.NotNil(t, cmd.Flag("verbose"), name)
	}
}
