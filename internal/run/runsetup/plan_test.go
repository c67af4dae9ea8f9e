package runsetup

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/workloads"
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
		schedule, _, err := plan(Options{hasDefaultNemesis: true}, profile)
		require.NoError(t, err)
		require.NotContains(t, schedule.Kinds(), "pause")
	}

	_, _, err := plan(Options{}, "")
	require.ErrorContains(t, err, "there are no cgroups")
}

func TestOnlyTheDefaultWorkloadTestsEmptyKeys(t *testing.T) {
	sys, err := systems.Find(systems.Reference)
	require.NoError(t, err)
	plan := func(isDefault bool, test harness.Test) harness.Test {
		o := Options{HasDefaultWorkload: isDefault}
		o.planRequests(&test, sys, workloads.Register())
		return test
	}

	require.Equal(t, harness.Test{With: []history.Func{history.CAS, history.Delete}}, plan(true, harness.Test{}))
	require.Equal(t, harness.Test{}, plan(false, harness.Test{}))
	for _, unchanged := range []harness.Test{{PromisedModel: "causal"}, {Runtime: record.MachineSim}} {
		require.Equal(t, unchanged, plan(true, unchanged))
	}
}
