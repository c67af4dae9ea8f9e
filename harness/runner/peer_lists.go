package runner

import (
	"context"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
)

// startContext tells the runtime if no planned fault hits a link. It then needs no proxies, and can give all nodes the
// same list of peers. Each fault of a link needs the test that confirms it. A power cut hits links too: it silences the
// connections of its targets.
func startContext(ctx context.Context, p Parts) context.Context {
	needs := p.Schedule.Needs()
	if p.Proxies || slices.Contains(needs, cluster.CanTestLinks) || slices.Contains(needs, cluster.CanCutPower) {
		return ctx
	}
	return traits.WithoutLinkFaults(ctx)
}

// peerListsDiffer reports whether the runtime has given the nodes of c different addresses for the same node.
func peerListsDiffer(c cluster.Cluster) bool {
	lists, err := cluster.As[traits.PeerListReporter](c)
	return err == nil && lists.PeerListsDiffer()
}
