package scenes

import (
	"senkei/harness/cluster"
	"senkei/nemesis"
)

// addressScenes lists the scenes in which nodes return at each other's addresses. Only the nodes of a compose file can,
// so no general profile has these scenes.
var addressScenes = []scene{
	swapScene("swap-all-addresses", "all nodes restart at each other's addresses", nemesis.All, 2),
	swapScene("swap-leader-address", "the leader and a follower restart at each other's addresses", nemesis.LeaderAndFollower, 3),
}

func swapScene(name, summary string, targets nemesis.Spec, nodesMin int) scene {
	return scene{
		name:     name,
		summary:  summary,
		kinds:    []string{"kill", "restart"},
		needs:    []cluster.Capability{cluster.CanSwapAddresses},
		nodesMin: nodesMin,
		restarts: true,
		steps: func(_ *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
			// A node owes only the service that it has given before, so the clients first get time to ask each one.
			f := nemesis.Restart{Targets: nemesis.Targets{Spec: targets}, Addresses: nemesis.SwapAddresses}
			return nemesis.Schedule{{After: nemesis.Events{startDelay, nemesis.Write, "2s"}, Fault: f}}
		},
	}
}
