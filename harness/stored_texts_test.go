package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/check/signature"
)

func TestABrokenRuleIsSignedAlikeFromItsFieldsAndFromAnOldText(t *testing.T) {
	old := Test{Broken: "no node panics: entry 7: torn (at 2.5s)"}
	reworded := Test{
		Broken:     "reworded",
		BrokenRule: signature.NoPanics, BrokenMessage: "entry 7: torn", BrokenAt: Duration(2500 * time.Millisecond),
	}

	failures := signature.OfRule(reworded.brokenRule(), nil)
	require.Equal(t, "no node panics: entry N: torn", failures.First().String())
	require.Equal(t, failures, signature.OfRule(old.brokenRule(), nil))
}

func TestTheRepliesOfADescribedStoreAreCheckedWithOrWithoutAPromise(t *testing.T) {
	for _, test := range []Test{{Described: true}, {Promise: "from an earlier release"}} {
		property, err := repliesParsed(Recorded{Test: test})
		require.NoError(t, err)
		require.NotNil(t, property)
	}

	property, err := repliesParsed(Recorded{})
	require.NoError(t, err)
	require.Nil(t, property)
}
