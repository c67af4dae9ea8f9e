package tally

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record/signature"
)

var (
	loss       = signature.Failure{Signature: signature.Signature{Property: "durability", Fault: signature.PowerCut}}
	outage     = signature.Failure{Signature: signature.Signature{Property: "service"}}
	aftermath  = signature.Failure{Signature: outage.Signature, Secondary: true}
	exit       = signature.Failure{Signature: signature.Signature{Property: signature.Node, Symptom: signature.Exit}}
	unfinished = signature.Failure{Signature: signature.Unchecked, Secondary: true}
)

func TestAKnownFailureHidesNoOther(t *testing.T) {
	known := signature.Known{loss.Entry(), aftermath.Entry(), unfinished.Entry()}
	for _, c := range []struct {
		failures signature.Failures
		want     Outcome
		exitCode int
	}{
		{signature.Failures{loss}, Known, 0},
		{signature.Failures{loss, aftermath}, Known, 0},
		{signature.Failures{loss, outage}, Violated, 1},
		{signature.Failures{outage}, Violated, 1},
		{signature.Failures{loss, exit}, Undecided, 2},
		{signature.Failures{loss, unfinished}, Undecided, 2},
		{nil, Violated, 1},
	} {
		all := Tally{Known: known}
		require.Equal(t, c.want, all.AddRun(Run{Outcome: Violated, Failures: c.failures}), c.failures)
		require.Equal(t, c.want, all.Groups()[0].Outcome, c.failures)
		report := all.Summarize(all.Groups())
		require.Equal(t, c.exitCode, report.ExitCode, c.failures)
		require.Equal(t, checker.Invalid, report.Status, c.failures)
	}
}

func TestTheEntriesOfTheGroupsMakeAllRunsKnown(t *testing.T) {
	count := func(known signature.Known) *Tally {
		all := &Tally{Known: known}
		all.AddRun(Run{Outcome: Violated, Seed: 2, Failures: signature.Failures{loss, aftermath}, Dir: "kept"})
		all.AddRun(Run{Outcome: Violated, Seed: 1, Failures: signature.Failures{loss}})
		all.AddRun(Run{Outcome: Undecided, Seed: 3, Failures: signature.Failures{exit}})
		return all
	}
	groups := count(nil).Groups()
	require.Len(t, groups, 2)
	require.Equal(t, 2, groups[0].Runs)
	require.Equal(t, "kept", groups[0].Example.Dir)

	entries := append(groups[0].Entries, groups[1].Entries[0], "mended")
	known, err := signature.ReadKnown(strings.NewReader("\ufeff" + strings.Join(entries, "  # why\r\n  ")))
	require.NoError(t, err)
	require.Equal(t, Counts{Runs: 3, Known: 3}, count(known).Total())
	require.Equal(t, []string{"mended"}, count(known).Unmatched())
}

func TestAMissingRuleIsNotOfferedAsAKnownFailure(t *testing.T) {
	missing := signature.Failure{Signature: signature.Signature{Property: "rules for answers", Symptom: signature.Undecided}, Secondary: true}
	run := Run{Outcome: Violated, Failures: signature.Failures{loss, missing}}

	var all Tally
	all.AddRun(run)
	require.Equal(t, []string{loss.Entry()}, all.Groups()[0].Entries)

	listed := Tally{Known: signature.Known{loss.Entry(), missing.Entry()}}
	require.Equal(t, Known, listed.AddRun(run), "a file that has the line still works")
}

func TestEveryGroupGetsAnExample(t *testing.T) {
	var e Examples
	require.True(t, e.Admit(nil, signature.Failures{loss}, 1))
	require.False(t, e.Admit(nil, signature.Failures{loss, aftermath}, 1))
	require.True(t, e.Admit(nil, signature.Failures{loss, outage}, 1))
	require.True(t, e.Admit(nil, signature.Failures{outage}, 1), "its report explains the outage")
	require.False(t, e.Admit(nil, signature.Failures{exit}, 0))
}
