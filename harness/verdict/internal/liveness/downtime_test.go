package liveness

import (
	"testing"
	"time"

	"senkei/harness/record/recovery"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestDowntimesNeverMakeALossCertain(t *testing.T) {
	roles := cluster.Roles{}.For([]history.NodeID{"n1", "n2", "n3"})
	downtimes := []recovery.Downtime{{Node: "n1", From: 1 * time.Second, To: 4 * time.Second}, {Node: "n2", From: 2 * time.Second, To: 9 * time.Second}}

	require.Equal(t, []Period{
		{0, 2 * time.Second, Healthy},
		{2 * time.Second, 4 * time.Second, Unclear},
		{4 * time.Second, 5 * time.Second, Healthy},
	}, PeriodsWithDowntimes(nil, downtimes, roles, 5*time.Second))

	a := Availability{Nodes: roles.Nodes(), ClientsEnd: 5 * time.Second}.WithPeriods(downtimes)
	require.Equal(t, probablyLost, a.Periods[1].Health)
}
