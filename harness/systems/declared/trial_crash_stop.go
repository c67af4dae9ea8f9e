package declared

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the parts of a Trial for a store without a disk. If it promises crash-stop, the node that was killed
// stays down, and the others must carry on. If it promises more and a restart goes wrong, the trial names that promise.

// survivingClusterMin is the smallest number of nodes of which one is a minority.
const survivingClusterMin = 3

// isCrashStop reports whether a node that was killed must never be started again.
func (t *Trial) isCrashStop() bool { return t.d.Promise.Crash.text == "crash-stop" }

// checkSurvivors checks that the other nodes serve, and have the data, after t.at was killed for good.
func (t *Trial) checkSurvivors(ctx context.Context, roles cluster.Roles) {
	t.lost = t.at.ID
	t.logHeading("The other nodes, without %s (the promise crash-stop allows no restart):", t.lost)
	if len(roles.ClientNodes()) < survivingClusterMin {
		t.logf("  NOTE: not tried, as %s is no minority. A run needs %d nodes to kill one", t.lost, survivingClusterMin)
		return
	}

	t.at = t.inner().node(t.otherNodes()[0])
	t.checkRecovery(ctx, roles)
}

// survivors returns the given nodes, except for one that was killed for good.
func (t *Trial) survivors(nodes []history.NodeID) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return n == t.lost })
}

// crashName names what the store is recovering from, after the word "before" or "after". article is "a" or "the".
func (t *Trial) crashName(article string) string {
	if t.lost != "" {
		return fmt.Sprint("the loss of ", t.lost)
	}
	return article + " restart"
}

// reportNoRecovery is like [Trial.reportSuspicion], for a symptom that a store without a disk is bound to show after a
// restart. The first such report names the promise that fits that store.
func (t *Trial) reportNoRecovery(format string, args ...any) {
	text := fmt.Sprintf(format, args...) + mayBeBug
	if remedy := t.disklessRemedy(); remedy != "" && !t.reported["diskless"] {
		t.reported["diskless"] = true
		text += ". " + remedy
	}
	t.recordSuspicion(text)
}

// disklessRemedy returns a sentence on the promise that a store needs if it cannot take a node back, or "" if no node
// was restarted, or the description has that promise already.
func (t *Trial) disklessRemedy() string {
	const condition = "If it is meant to keep its state only in memory, add to promise: "
	switch {
	case !t.hasCrashed || t.isCrashStop():
		return ""
	case len(t.cluster.Nodes()) >= survivingClusterMin:
		return condition + "crash: crash-stop. Senkei then kills only a minority, and restarts no node"
	case t.d.Promise.Crash.text != "keeps-nothing":
		return condition + "crash: keeps-nothing"
	}
	return ""
}

// hasForgotten reports whether a read found its object as empty as it was before the first operation.
func (o *triedObject) hasForgotten(read history.Op) bool { return o.newOracle().accept(read) == "" }
