package harness

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/verdict/assertions"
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

// PeerListTrial is the result of the control runs that follow a violation among nodes with different lists of peers. A
// correct store may fail with such lists, for example if it hashes the addresses to place its keys.
type PeerListTrial string

// The results of a trial. They are stored in test.json.
const (
	PeerListsUntried PeerListTrial = ""        // there was no control run, or it was undecided
	PeerListsBlamed  PeerListTrial = "blamed"  // without faults, the store fails with different lists, and passes with one
	PeerListsCleared PeerListTrial = "cleared" // without faults, it passes with different lists, or fails with one too
)

// peerFreeViolations lists the kinds of violation that a node commits whatever it knows of its peers.
var peerFreeViolations = slices.Concat(nodeFailures, []checker.Kind{assertions.Failed})

// MayStemFromPeerLists reports whether the verdict on a run has a violation that different lists of peers could explain.
func MayStemFromPeerLists(run checker.Verdict) bool {
	return slices.ContainsFunc(run.Parts, isClusterViolation)
}

func isClusterViolation(v checker.Verdict) bool {
	return v.Status == checker.Invalid && !slices.Contains(peerFreeViolations, v.Kind)
}

// excusePeerLists returns the verdict on a run whose trial has blamed the lists of peers. The store may have a bug as
// well, so the run is unknown, unless a node has failed.
func (t Test) excusePeerLists(run checker.Verdict) (_ checker.Verdict, isExcused bool) {
	if t.PeerListTrial != PeerListsBlamed || !MayStemFromPeerLists(run) {
		return run, false
	}

	unknown := unproved("the store failed with the different lists of peers that network faults need on local processes, " +
		"but passed with one list (use `--runtime docker`, or no network faults, as with `--nemesis kill,pause`)")
	unknown.Property = "lists of peers"
	return replaceParts(run, isClusterViolation, unknown), true
}

// peerListHint returns a note that advises confirming a violation on another runtime, unless a trial has made that
// needless.
func (t Test) peerListHint(v checker.Verdict) []string {
	if !t.PeerListsDiffer || t.PeerListTrial != PeerListsUntried || v.Status != checker.Invalid {
		return nil
	}
	return []string{"Each node listened on its own entry in the list of peers, where the others had the address of its " +
		"proxy. If the store identifies its nodes by their addresses, confirm this with --runtime sim or docker, or " +
		"without network faults."}
}
