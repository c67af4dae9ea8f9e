package signature_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record/signature"
)

func TestALineForAnUnorderedPowerCutHidesNoOrdinaryOne(t *testing.T) {
	ordinary := signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites, Fault: signature.PowerCut}
	unordered := ordinary
	unordered.Fault = signature.UnorderedPowerCut

	require.True(t, signature.Known{"durability: missing writes, across a power cut"}.Has(unordered))
	require.True(t, signature.Known{unordered.String()}.Has(unordered))
	require.False(t, signature.Known{unordered.String()}.Has(ordinary))
}

func panicAfter(fault signature.Fault, detail string) signature.Signature {
	return signature.Signature{Property: signature.Node, Symptom: signature.Panic, Place: "main.open", Fault: fault, Detail: detail}
}

// The lines are those that release 079ccbc7 printed.
func TestReleasedLinesMatchWhatTheyMatched(t *testing.T) {
	missed := func(subject string) signature.Signature {
		s, _ := signature.OfKind(checker.Verdict{Kind: "missed-expectation", Subject: subject})
		return s
	}
	const expectation = "recovers-within: 300ms, step 2 (kill n3): an expectation was not met"

	for line, signatures := range map[string][]signature.Signature{
		"node: panic: main.open": {
			panicAfter(signature.NoCrash, ""), panicAfter(signature.UnorderedPowerCut, "which undid the rename to db"),
		},
		"linearizability: stale read": {
			{Property: signature.Linearizability, Symptom: signature.StaleRead, Detail: "of keys that vanished"},
		},
		expectation: {missed("recovers-within: 300ms (kill)")},
	} {
		for _, s := range signatures {
			require.True(t, signature.Known{line}.Has(s), s)
			require.False(t, signature.Known{line + ", beside another failure"}.Has(s), s)
			require.True(t, signature.Known{line + ", beside another failure"}.Covers(signature.Failure{Signature: s, Secondary: true}), s)
		}
	}
	require.False(t, signature.Known{expectation}.Has(missed("recovers-within: 3s (kill)")))
}

func TestALineOfTodayHidesNoOtherCause(t *testing.T) {
	all := []signature.Signature{
		panicAfter(signature.NoCrash, ""),
		panicAfter(signature.Kill, ""),
		panicAfter(signature.PowerCut, ""),
		panicAfter(signature.PowerCut, "which undid the rename to db"),
		panicAfter(signature.PowerCut, "which undid the rename to manifest"),
		panicAfter(signature.DiskLoss, ""),
	}
	for _, listed := range all {
		for _, s := range all {
			require.Equal(t, s == listed, signature.Known{listed.String()}.Has(s), "%v and %v", listed, s)
		}
	}
}

func TestAFailureRecursAfterAMilderCrashUnlessThatIsKnown(t *testing.T) {
	recorded := panicAfter(signature.PowerCut, "which undid the rename to db")
	recurs := func(known signature.Known, s signature.Signature) bool {
		_, found := known.Recurrence(signature.Failures{{Signature: s}}, recorded.String())
		return found
	}

	afterKill := panicAfter(signature.Kill, "")
	require.True(t, recurs(signature.Known{recorded.String()}, recorded))
	require.True(t, recurs(nil, panicAfter(signature.PowerCut, "")))
	require.True(t, recurs(nil, afterKill))
	require.False(t, recurs(signature.Known{afterKill.String()}, afterKill))
	require.False(t, recurs(nil, panicAfter(signature.PowerCut, "which undid the rename to manifest")))
	require.False(t, recurs(nil, panicAfter(signature.UnorderedPowerCut, recorded.Detail)))
	require.False(t, recurs(nil, panicAfter(signature.DiskLoss, "")))
}
