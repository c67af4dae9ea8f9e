package reproduce

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/sim/simulation"
)

// tenFaults returns a run of ten faults and six clients on two keys, with a violation on x after
// the seventh fault.
func tenFaults() Recorded {
	r := Recorded{Test: harness.Test{Clients: 6, Time: harness.Duration(20 * time.Second)}}
	for i := range 10 {
		r.Faults = append(r.Faults, kill(time.Duration(1+2*i)*time.Second, "n1", "n1"))
	}
	for i := range 2000 {
		in := history.Input{F: history.Read, Key: []string{"x", "y"}[i%2]}
		r.Operations = append(r.Operations, simulation.Operation{At: time.Duration(i) * 10 * time.Millisecond, Client: i % 6, Input: in})
	}
	r.Violation = Violation{Key: "x", At: 13500 * time.Millisecond, Clients: []int{4, 2}}
	return r
}

// clientsOf returns the clients that have operations.
func clientsOf(r Recorded) (all []int) {
	for _, op := range r.Operations {
		all = append(all, op.Client)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestShrinkKeepsOnlyNecessaryParts(t *testing.T) {
	small, err := Shrink(tenFaults(), func(r Recorded) (bool, error) {
		// The violation recurs if a node is killed while clients 2 and 4 operate on x.
		at := clientsOf(r)
		return len(r.Faults) > 0 && slices.Contains(at, 2) && slices.Contains(at, 4), nil
	})
	require.NoError(t, err)
	require.Len(t, small.Faults, 1)
	require.Equal(t, warmUp, small.Faults[0].At, "clients are at work before it")
	require.Equal(t, []int{2, 4}, clientsOf(small))
	for _, op := range small.Operations {
		require.Equal(t, "x", op.Key)
		require.Less(t, op.At, time.Duration(small.Test.Time))
	}
	require.Equal(t, harness.Duration(warmUp+500*time.Millisecond+coolDown), small.Test.Time)
}

func TestShrinkKeepsMinimalRun(t *testing.T) {
	small, err := Shrink(tenFaults(), func(Recorded) (bool, error) { return false, nil })
	require.NoError(t, err)
	require.Equal(t, tenFaults(), small)
}

func TestShrinkReturnsBestOnError(t *testing.T) {
	over, tries := errors.New("over"), 0
	small, err := Shrink(tenFaults(), func(Recorded) (bool, error) {
		tries++
		if tries == 2 {
			return false, over
		}
		return true, nil
	})
	require.ErrorIs(t, err, over)
	require.Equal(t, 2, tries)
	require.Len(t, small.Faults, 1)
}

func TestShrinkKeepsTheFaultThatNamesAGuessedLeader(t *testing.T) {
	r := tenFaults()
	r.Faults[1].Guess, r.Faults[4].Guess = "n1", "n2"
	kept := r.keepLastFaults(1).Faults
	require.Len(t, kept, 3)
	require.EqualValues(t, "n2", kept[0].Guess)
}
