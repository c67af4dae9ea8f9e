package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/internal/sim"
)

// brokenBy returns the test of a simulated run with the finding f.
func brokenBy(f sim.Finding) record.Record {
	return record.Record{Outcome: record.Outcome{
		Broken: f.String(), DesignOnly: f.IsDesign(), BrokenRule: f.Rule(), BrokenMessage: f.Text, BrokenAt: record.Duration(f.At),
	}}
}

func TestTheHeadlineOfABrokenRuleSaysWhatWentWrongAndWhere(t *testing.T) {
	for _, c := range []struct{ class, text, headline, reason string }{
		{
			"I1 election safety", "n1 and n2 both led term 2",
			"n1 and n2 both led term 2", "Invariant violated at 2.500 s: election safety.",
		},
		{
			"liveness", "n1 and n2 did not agree: no node leads",
			"n1 and n2 did not agree", "No node leads. Invariant violated at 2.500 s: liveness.",
		},
		{
			"I13 true replies", `n1 answered "a: b" with {Code: done}`,
			`n1 answered "a: b" with {Code: done}`, "Invariant violated at 2.500 s: true replies.",
		},
		{"panic", "n3 panicked: raft: torn", "n3 panicked", "It went down at 2.500 s: raft: torn."},
		{"panic", "n3: raft.py ended with exit code 1", "n3 failed", "It went down at 2.500 s: raft.py ended with exit code 1."},
	} {
		v := explainBrokenRule(brokenBy(sim.Finding{Class: c.class, Text: c.text, At: 2500 * time.Millisecond}))
		require.Equal(t, checker.Verdict{Status: checker.Invalid, Kind: record.BrokenInvariant, Summary: c.headline, Reason: c.reason}, v)
	}
}

func TestNoDesignFindingDeniesHarmOrNamesASourceFile(t *testing.T) {
	for _, rule := range sim.Rules() {
		if rule.Class != sim.Design {
			continue
		}

		v := explainBrokenRule(brokenBy(sim.Finding{Class: rule.Key(), Text: "n2 erred", At: time.Second}))
		require.Equal(t, checker.DesignDiffers, v.Kind)
		require.Equal(t, "n2 erred", v.Summary)
		require.Contains(t, v.Reason, rule.Name+".")
		require.NotRegexp(t, `harm|\.go`, v.Reason)
	}
}

func TestABrokenRuleOfAnEarlierReleaseKeepsItsTime(t *testing.T) {
	v := explainBrokenRule(migrate(t, `"broken": "leader completeness (I3): n2 lacks entry 7 (at 2s)"`))
	require.Equal(t, "n2 lacks entry 7 (at 2s)", v.Summary)
	require.Equal(t, "Invariant violated: leader completeness.", v.Reason)
}

func TestUnderABrokenRuleTheCheckersSpeakOfTheClientsHistory(t *testing.T) {
	o := &record.SecondOpinion{Keys: 1, Accepted: 1}
	new(runChecker).summarize(o, checker.Invalid)
	require.Equal(t, "Porcupine and Senkei's checker found no anomaly in the clients' history", o.Summary)
}
