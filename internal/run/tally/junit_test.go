package tally

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/signature"
)

func TestTheWholeGetsACaseUnlessAGroupAccountsForItsVerdict(t *testing.T) {
	loss := signature.Failures{{Signature: signature.Signature{Property: "loss"}}}
	names := func(known signature.Known) (names []string) {
		all := Tally{Known: known}
		all.AddRun(Run{Outcome: Violated, Failures: loss})
		explain := func(Group) (string, string) { return "", "" }
		for _, c := range GroupCases(&all, all.Groups(), all.Case("", "sweep", ""), explain) {
			names = append(names, c.Name)
		}
		return names
	}

	require.Equal(t, []string{"sweep: loss"}, names(nil))
	require.Equal(t, []string{"sweep: loss", "sweep"}, names(signature.Known{"loss"}))
}
