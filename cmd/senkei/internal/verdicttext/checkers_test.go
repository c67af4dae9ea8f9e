package verdicttext

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/run/runcommand"
)

func TestPorcupineTakesNoLineFromAValidVerdict(t *testing.T) {
	finished := &record.SecondOpinion{Summary: "Porcupine and Senkei's checker agree on all 38 keys", Keys: 38, Accepted: 38}
	unfinished := &record.SecondOpinion{
		Summary: "Porcupine and Senkei's checker agree on 36 of 38 keys; Senkei's checker alone decided 2 more",
		Keys:    38, Accepted: 36, Unfinished: []string{"k1", "k2"},
	}

	for _, c := range []struct {
		summary string
		opinion *record.SecondOpinion
		want    string
	}{
		{"the history is linearizable", finished, "linearizable; " + finished.Summary},
		{"the history is linearizable", unfinished, "linearizable; Porcupine rechecked 36 of 38 keys"},
		{"the history is linearizable, and the replicas agree", finished, "agree; Porcupine agrees on every key"},
		{"the history is linearizable: no lost or repeated element was found", unfinished, "unknown; Porcupine rechecked 36 of 38 keys"},
	} {
		v := OfResult(runcommand.Checked{Result: harness.Result{
			Verdict: "valid", Checks: checker.Verdict{Status: checker.Valid, Summary: c.summary}, Porcupine: c.opinion,
			Counts: history.Counts{OK: 29_195, Failed: 1430, Unknown: 72}, Duration: harness.Duration(61600 * time.Millisecond),
			Faults: map[string]int{"kill": 7}, Report: "report.html",
		}})
		v.AddCode(RankLink, "Try more", "senkei hunt")

		var out strings.Builder
		v.Print(&out, false)
		require.Contains(t, out.String(), c.want+"\n")
		require.Contains(t, out.String(), "Faults: 7 kill")
		require.Contains(t, v.String(), c.opinion.Summary, "--verbose has the whole sentence")
	}
}

func TestAValidVerdictListsItsFaultsEvenIfPorcupineNeedsALine(t *testing.T) {
	v := OfResult(runcommand.Checked{Result: harness.Result{
		Verdict: "valid",
		Checks: checker.Verdict{
			Status: checker.Valid, Summary: "the history is linearizable, the replicas agree, and every expectation was met",
		},
		Porcupine: &record.SecondOpinion{
			Summary: "Porcupine and Senkei's checker agree on 2,236 of 2,238 keys", Keys: 2238, Accepted: 2236,
			Unfinished: []string{"k1", "k2"},
		},
		Counts: history.Counts{OK: 929_195, Failed: 11_430, Unknown: 1072}, Duration: harness.Duration(10 * time.Minute),
		Faults: map[string]int{"kill": 7}, Report: "report.html",
	}})
	v.AddCode(RankLink, "Try more", "senkei hunt")

	var out strings.Builder
	v.Print(&out, false)
	require.Contains(t, out.String(), "\nPorcupine and Senkei's checker agree")
	require.Contains(t, out.String(), "\nFaults: 7 kill")
}

func TestAViolationThatPorcupineCouldNotConfirmSaysSo(t *testing.T) {
	const summary = "only Senkei's checker decided: Porcupine ran out of time or memory on 1 key"
	v := OfResult(runcommand.Checked{Result: harness.Result{
		Verdict: "invalid", Checks: checker.Verdict{Status: checker.Invalid, Summary: "the history is not linearizable"},
		BrokenKeys: []string{"k1"}, Porcupine: &record.SecondOpinion{Summary: summary, Keys: 1, Unfinished: []string{"k1"}},
	}})

	var out strings.Builder
	v.Print(&out, false)
	require.Contains(t, out.String(), summary[1:])
}
