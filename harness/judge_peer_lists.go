package harness

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/internal/harness/traits"
	"senkei/nemesis"
)

// startContext tells the runtime if no planned fault hits a link. It then needs no proxies, and can give all nodes the
// same list of peers. Each fault of a link needs the test that confirms it.
func startContext(ctx context.Context, planned nemesis.Schedule) context.Context {
	if slices.Contains(planned.Needs(), cluster.CanTestLinks) {
		return ctx
	}
	return traits.WithoutLinkFaults(ctx)
}

// peerListsDiffer reports whether the runtime has given the nodes of c different addresses for the same node.
func peerListsDiffer(c cluster.Cluster) bool {
	lists, err := cluster.As[traits.PeerListReporter](c)
	return err == nil && lists.PeerListsDiffer()
}

// peerListHint returns a note that advises confirming a violation on another runtime, or nothing. A correct store may
// fail if its nodes disagree on each other's addresses, for example if it hashes them to place its keys.
func (t Test) peerListHint(v checker.Verdict) []string {
	if !t.PeerListsDiffer || v.Status != checker.Invalid {
		return nil
	}
	return []string{"Each node listened on its own entry in the list of peers, where the others had the address of its " +
		"proxy. If the store identifies its nodes by their addresses, confirm this with --runtime sim or docker, or " +
		"without network faults."}
}
