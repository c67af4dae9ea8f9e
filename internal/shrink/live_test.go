package shrink

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record/signature"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/reproduce"
	"senkei/internal/sim/simulation"
)

// shrinkLive shrinks a run of two clients and three kills, which has the given failure.
func shrinkLive(t *testing.T, loop *experiment.Loop, failure signature.Signature, tries ...experimenttest.Outcome) (Result, error) {
	const end = 40 * time.Second
	recorded := &experiment.Run{Result: experimenttest.Fails(failure).Result, Spec: experiment.Repeating(reproduce.Recorded{
		Test:       harness.Test{Runtime: "local", Verbatim: true, Time: harness.Duration(end)},
		Faults:     kills(3),
		Operations: []simulation.Operation{{At: end - time.Second, Client: 0}, {At: end - time.Second, Client: 1}},
	})}

	// The runs take turns among the given outcomes.
	played := 0
	loop.Runner = &experimenttest.Runner{Store: func(experiment.Spec) experimenttest.Outcome {
		played++
		return tries[(played-1)%len(tries)]
	}}
	return Live(t.Context(), loop, recorded, reproduce.Violation{At: end}, 0, quiet)
}

func TestARealRunIsAcceptedIfThreeOfFiveTriesFail(t *testing.T) {
	pass, fail := experimenttest.Passes(), experimenttest.Fails(lostWrite)

	r, err := shrinkLive(t, &experiment.Loop{}, lostWrite, pass, fail, pass, fail, fail)
	require.NoError(t, err)
	require.Empty(t, r.Best.Spec.Faults)
	require.Len(t, r.Best.Spec.Operations, 1)

	r, err = shrinkLive(t, &experiment.Loop{}, lostWrite, fail, pass, pass, fail, pass)
	require.NoError(t, err)
	require.Nil(t, r.Best)
	require.Contains(t, r.ExplainNone(), "none failed alike in 3 of 5 tries")
}

func TestARealPowerCutMayBreakAJournalsOrderByChance(t *testing.T) {
	unordered := lostWrite
	unordered.Fault = signature.UnorderedPowerCut

	r, err := shrinkLive(t, &experiment.Loop{}, lostWrite, experimenttest.Fails(unordered))
	require.NoError(t, err)
	require.NotNil(t, r.Best)
	require.Equal(t, lostWrite, r.Target)
}

func TestAnotherFailureOnRealNodesIsNamedButNotFollowed(t *testing.T) {
	r, err := shrinkLive(t, &experiment.Loop{}, lostWrite, experimenttest.Fails(crash))
	require.NoError(t, err)
	require.Nil(t, r.Best)
	require.Equal(t, signature.Failures{{Signature: crash}}, r.Others)
}

func TestAMissedExpectationIsNotShrunkOnRealNodes(t *testing.T) {
	_, err := shrinkLive(t, &experiment.Loop{}, noLeader, experimenttest.Fails(noLeader))
	require.ErrorContains(t, err, "need not hold under fewer faults")
}

func TestShrinkingStartsNoRunThatItCannotConfirm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := shrinkLive(t, &experiment.Loop{Deadline: time.Now().Add(30 * time.Second)}, lostWrite, experimenttest.Fails(lostWrite))
		require.NoError(t, err)
		require.Zero(t, r.Runs)
		require.Contains(t, r.ExplainNone(), "The time is too short")
	})
}
