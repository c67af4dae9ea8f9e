package verdicttext

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestALongPathTakesNoWordsFromAVerdict(t *testing.T) {
	printWithReport := func(path string) string {
		v := New(checker.Valid, "VALID", "the history is linearizable")
		v.Add(RankFigure, "Faults: 2 kills")
		v.AddCode(RankLink, "Report", path)

		var out strings.Builder
		v.Print(&out, false)
		return strings.Replace(out.String(), path, "PATH", 1)
	}

	short := printWithReport("/report.html")
	require.Contains(t, short, "Faults: 2 kills")
	require.Equal(t, short, printWithReport(strings.Repeat("/folder", 60)+"/report.html"))
}

func TestALongQuotationDoesNotHideTheLineThatSettlesARun(t *testing.T) {
	reason := `n2 logged "` + strings.Repeat("at cut (log.js:7) ", 50) + `". If that is harmless, put ` + "`logs: {allow: [cut]}`"
	checks := checker.Verdict{Summary: checker.SummaryUnknown, Reason: reason}
	v := New(checks.Status, "UNKNOWN", checks.Summary)
	v.addExplanation(checks)
	v.AddCode(RankLink, "Report", "report.html")
	v.Add(RankEssential, "Faults: 2 kills")

	var out strings.Builder
	v.Print(&out, false)
	require.Contains(t, out.String(), reason)
	require.Contains(t, out.String(), "Faults: 2 kills")
}
