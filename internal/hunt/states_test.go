package hunt

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnAttackNeverGoesBack(t *testing.T) {
	a := &Attack{Status: NotReached}
	a.becomeUndecided("n1 exited")
	require.Panics(t, a.becomeSkipped)
	a.becomeImpossible("needs root")
	require.Panics(t, func() { a.becomeUndecided("") })
	a.becomePlayed()
	require.Empty(t, a.Reason)
	require.Panics(t, func() { a.becomeImpossible("") })
	require.Panics(t, (&Attack{Status: Skipped}).becomePlayed)
}

func TestATryIsSettledOnce(t *testing.T) {
	a := &Attack{}
	try := a.beginTry()
	require.Equal(t, 1, a.turnsUsed())
	try.becomeReturned()
	require.Zero(t, a.turnsUsed())
	require.Panics(t, try.becomeCounted)
}

func TestAnAttackIsForgivenOnce(t *testing.T) {
	a := &Attack{}
	a.beginTry().becomeForgiven()
	require.Panics(t, a.beginTry().becomeForgiven)
}

func TestRunsThatMustTakeTurnsNeverShareTheMachine(t *testing.T) {
	h := &liveHunt{laneMode: exclusive}
	require.Panics(t, h.becomeCrowded)
	require.Panics(t, h.becomeSideBySide)
}

func TestAHuntThatHasFoundAViolationDoesNotSearchAgain(t *testing.T) {
	h := &Hunt{}
	h.becomeFound()
	require.Panics(t, h.becomeSearchingOnJournal)
}
