package harness

import (
	"path/filepath"
	"slices"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/harness/traits"
)

// descriptionHint returns a note that advises checking the user's description, or nothing. A mistake in a description
// can look just like a violation, but needs no fault. So the hint is given if v has a violation before the first fault.
func (t Test) descriptionHint(v checker.Verdict, faults []history.Span) []string {
	command := t.checkCommand()
	if command == "" || !isViolatedWithoutFaults(v, faults) {
		return nil
	}
	if len(asPendingKills(t.Deviations)) > 0 { // a fault may have been needed after all
		return nil
	}
	return []string{"No fault was needed for this, so it is a bug in the store's normal operation, or a mistake in the " +
		"description. To test the description, run: " + command}
}

// checkCommand returns the command line that checks the user's description as t has used it, or "" if t has none.
func (t Test) checkCommand() string {
	isFile := slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(t.System))
	if !isFile || !t.isDescribed() {
		return ""
	}

	command := cmdline.Senkei("system check", t.System)
	for _, variable := range t.Set {
		command = command.Flag("set", variable)
	}

	// A mistake, such as a wrong address, may show on only one runtime.
	if t.traits().StartsDescribedStores {
		command = command.Flag("runtime", cmdline.RuntimeName(t.Runtime))
	}
	return command.String()
}

// isViolatedWithoutFaults reports whether v, or a part of it, blames an operation that ended before all faults.
func isViolatedWithoutFaults(v checker.Verdict, faults []history.Span) bool {
	if v.Status != checker.Invalid {
		return false
	}
	if core := checker.CoreOf(v.Evidence); core != nil && (len(faults) == 0 || core.Culprit.Complete < faults[0].From) {
		return true
	}
	return slices.ContainsFunc(v.Parts, func(part checker.Verdict) bool { return isViolatedWithoutFaults(part, faults) })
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
		"proxy. If the store identifies its nodes by their addresses, confirm this with --runtime sim or docker."}
}
