package record

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/signature"
	"senkei/history"
)

func TestOnlyACutWithoutOrdinaryLossesIsUnordered(t *testing.T) {
	rename := diskloss.Loss{Kind: diskloss.Rename, Path: "state", Bytes: 9, CommittedBy: "wal"}
	spare := diskloss.Loss{Kind: diskloss.Creation, Path: "spare", Bytes: 1 << 20, Blank: true, CommittedBy: "wal"}
	tail := diskloss.Loss{Kind: diskloss.Data, Path: "wal", Bytes: 9}
	textLog := diskloss.Loss{Kind: diskloss.Data, Path: "server.log", Bytes: 9}

	for name, c := range map[string]struct {
		n1, n2  []diskloss.Loss
		want    signature.Fault
		isMinor bool
	}{
		"a committed rename":        {n1: []diskloss.Loss{rename, spare, textLog}, want: signature.UnorderedPowerCut},
		"and an ordinary loss":      {n1: []diskloss.Loss{rename, tail}, want: signature.PowerCut},
		"and one on another node":   {n1: []diskloss.Loss{rename}, n2: []diskloss.Loss{tail}, want: signature.PowerCut},
		"only a spare file and log": {n1: []diskloss.Loss{spare, textLog}, want: signature.PowerCut, isMinor: true},
	} {
		crashes := []signature.Crash{
			{Fault: signature.PowerCut, From: time.Second, To: 2 * time.Second, Nodes: []history.NodeID{"n1", "n2"}},
		}
		classifyPowerCuts(crashes, []diskloss.Cut{
			{At: time.Second, Node: "n1", Losses: c.n1}, {At: time.Second, Node: "n2", Losses: c.n2},
			{At: time.Minute, Node: "n1", Losses: []diskloss.Loss{rename, tail}},
		})
		require.Equal(t, c.want, crashes[0].Fault, name)
		require.Equal(t, c.isMinor, crashes[0].IsMinor, name)
	}
}

func TestATrialMarksOnlyTheFirstFailureWithASymptom(t *testing.T) {
	ordinary := signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites, Fault: signature.PowerCut}
	unordered := ordinary
	unordered.Fault = signature.UnorderedPowerCut
	explains, refutes := &OrderTrial{Explained: []signature.Signature{ordinary}}, &OrderTrial{}

	require.Equal(t, signature.Failures{{Signature: unordered}}, explains.correct(signature.Failures{{Signature: ordinary}}))
	require.Equal(t, signature.Failures{{Signature: ordinary}}, refutes.correct(signature.Failures{{Signature: unordered}}))
	both := signature.Failures{{Signature: unordered}, {Signature: ordinary}}
	require.Equal(t, both, explains.correct(both))
	require.Equal(t, signature.Failures{{Signature: ordinary}}, refutes.correct(signature.Failures{{Signature: ordinary}, {Signature: unordered}}))
}

func TestAMarkedOutageIsStillCoveredByItsPlainLine(t *testing.T) {
	plain := signature.Signature{Property: "service", Symptom: signature.NoService}
	marked := (&OrderTrial{Explained: []signature.Signature{plain}}).correct(signature.Failures{{Signature: plain}}).First()

	require.Equal(t, signature.UnorderedPowerCut, marked.Fault)
	require.True(t, signature.Known{plain.String()}.Has(marked))
	require.False(t, signature.Known{marked.String()}.Has(plain))
}
