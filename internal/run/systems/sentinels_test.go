package systems

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/compose/services"
)

func TestAServerIsReadyWithoutItsSentinelApart(t *testing.T) {
	set := []string{"port=7000"}
	known, err := Find("redis-sentinel", set...)
	require.NoError(t, err)
	on := func(names ...string) System {
		project := &services.Project{}
		for _, name := range names {
			project.Services = append(project.Services, &services.Service{Name: name, Image: "redis:7"})
		}
		sys, err := known.OnLayout(&services.Layout{Project: project}, "redis-sentinel", set)
		require.NoError(t, err)
		require.NotNil(t, sys.Layout)
		return sys
	}

	require.Same(t, known.Description, on("node1", "node2").Description)

	apart := on("master", "replica", "sentinel1", "sentinel2")
	require.Equal(t, known.Name, apart.Name)
	require.Equal(t, 7000, apart.Description.Ports[0].Value)
	require.Len(t, apart.Description.Ready, 1)
}
