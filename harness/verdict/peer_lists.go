package verdict

import (
	"slices"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/assertions"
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

// exemptPeerLists returns the verdict on a run whose trial has blamed the lists of peers. The store may have a bug as
// well, so the run is unknown, unless a node has failed.
func exemptPeerLists(t record.Record, run checker.Verdict) (_ checker.Verdict, isExempt bool) {
	if t.PeerListTrial != record.PeerListsBlamed || !MayStemFromPeerLists(run) {
		return run, false
	}

	unknown := unproved("the store failed with the different lists of peers that network faults need on local processes, " +
		"but passed with one list (use `--runtime docker`, or no network faults, as with `--nemesis kill,pause`)")
	unknown.Property = "lists of peers"
	return replaceParts(run, isClusterViolation, unknown), true
}

// peerListHint returns a note that advises confirming a violation on another runtime, unless a trial has made that
// needless.
func peerListHint(t record.Record, v checker.Verdict) []string {
	if !t.PeerListsDiffer || t.PeerListTrial != record.PeerListsUntried || v.Status != checker.Invalid {
		return nil
	}
	return []string{"Each node listened on its own entry in the list of peers, where the others had the address of its " +
		"proxy. If the store identifies its nodes by their addresses, confirm this with --runtime sim or docker, or " +
		"without network faults."}
}
