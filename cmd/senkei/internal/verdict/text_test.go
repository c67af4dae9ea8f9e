package verdict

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
