package nemesis

import "senkei/harness/cluster"

// addressScenes lists the scenes in which nodes return at each other's addresses. Only the nodes of a compose file can,
// so no general profile has these scenes.
var addressScenes = []scene{
	swapScene("swap-all-addresses", "all nodes restart at each other's addresses", All, 2),
	swapScene("swap-leader-address", "the leader and a follower restart at each other's addresses", LeaderAndFollower, 3),
}

func swapScene(name, summary string, targets Spec, nodesMin int) scene {
	return scene{
		name:     name,
		summary:  summary,
		kinds:    []string{"kill", "restart"},
		needs:    []cluster.Capability{cluster.CanSwapAddresses},
		nodesMin: nodesMin,
		restarts: true,
		steps: func(_ *Draws, startDelay Event, _ int) Schedule {
			// A node owes only the service that it has given before, so the clients first get time to ask each one.
			f := Restart{Targets: Targets{Spec: targets}, Addresses: SwapAddresses}
			return Schedule{{After: Events{startDelay, Write, "2s"}, Fault: f}}
		},
	}
}
