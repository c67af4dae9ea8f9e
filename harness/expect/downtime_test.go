package expect

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestDowntimesNeverMakeALossCertain(t *testing.T) {
	roles := cluster.Roles{}.For([]history.NodeID{"n1", "n2", "n3"})
	downtimes := []Downtime{{"n1", 1 * time.Second, 4 * time.Second}, {"n2", 2 * time.Second, 9 * time.Second}}

	require.Equal(t, []Period{
		{0, 2 * time.Second, Healthy},
		{2 * time.Second, 4 * time.Second, ProbablyLost},
		{4 * time.Second, 5 * time.Second, Healthy},
	}, PeriodsWithDowntimes(nil, downtimes, roles, 5*time.Second))
}
