package hunt

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/nemesis"
)

func TestNoRunExceedsTheUsersRate(t *testing.T) {
	for _, f := range []*fakeHunt{newSideBySideHunt(t, behaves), newSimulatedHunt(t, 40, behaves)} {
		f.RateMax = 15
		require.Equal(t, checker.Valid, f.run(t).Status)

		for _, r := range f.runs {
			require.Positive(t, r.test.Rate, "0 is full speed")
			require.LessOrEqual(t, r.test.Rate, f.RateMax)
			for _, step := range r.schedule {
				require.NotEqual(t, nemesis.Flood, step.Load)
			}
		}
	}
}

func TestTheUsersRateRaisesNoLowerOne(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.RateMax = 500
	f.run(t)
	require.EqualValues(t, firstRate, f.runs[0].test.Rate)
	require.EqualValues(t, 500, f.runs[1].test.Rate, "in place of full speed")
}

func TestEveryRunHasTheUsersClients(t *testing.T) {
	for _, clients := range []int{1, 4} {
		f := newFakeHunt(t, behaves)
		f.Setup.Clients = clients
		f.run(t)
		for _, r := range f.runs {
			require.Equal(t, clients, r.test.Clients)
		}
	}
}
