package runsetup

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

func TestOnlyDefaultFaultsGoWithoutMissingPauses(t *testing.T) {
	offers := cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks)
	offers[cluster.CanPause] = errors.New("there are no cgroups")
	plan := func(o Options, profile string) (nemesis.Schedule, []string, error) {
		test := harness.Test{
			Nodes: []history.NodeID{"n1", "n2", "n3"}, Time: harness.Duration(time.Minute),
			Profile: profile, Nemesis: []string{"kill", "pause"},
		}
		return o.planFaults(&test, nemesis.Kinds(), offers)
	}

	for _, profile := range []string{"", nemesis.DefaultMix} {
		schedule, notes, err := plan(Options{hasDefaultNemesis: true}, profile)
		require.NoError(t, err)
		require.NotContains(t, schedule.Kinds(), "pause")
		require.Equal(t, []string{"This run goes without pauses, because there are no cgroups"}, notes)
	}

	_, _, err := plan(Options{}, "")
	require.ErrorContains(t, err, "there are no cgroups")
}
