package declared

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the parts of a Trial in which the other nodes carry on without the one that was killed. Under the promise
// crash-stop, that node stays down. If a store promises more and a restart goes wrong, the trial names that promise.

// survivingClusterMin is the smallest number of nodes of which one is a minority.
const survivingClusterMin = 3

// isCrashStop reports whether a node that was killed must never be started again.
func (t *Trial) isCrashStop() bool { return t.d.Promise.Crash.text == "crash-stop" }

// checkSurvivors finds out whether the other nodes accept writes while t.lost is down. If they do not, that is a problem
// only if the store has promised it. If t.lost never returns, they must also have the data.
func (t *Trial) checkSurvivors(ctx context.Context, roles cluster.Roles) {
	isMinority := len(roles.ClientNodes()) >= survivingClusterMin
	if t.isCrashStop() && !isMinority {
		t.logf("  NOTE: %s is no minority. Under crash-stop, a run needs %d nodes to kill one", t.lost, survivingClusterMin)
	}
	if !isMinority {
		return
	}

	t.logHeading("The other nodes, without %s:", t.lost)
	isPromised := t.isCrashStop() || t.d.MajorityServes()
	within := t.recoveryTime()
	if !isPromised {
		within = min(within, healthyTimeout)
	}

	switch {
	case t.probes == 0 || !t.hasChanged:
		t.logResult("no write to try", "")
	case !isPromised && len(t.problems) > 0:
		t.logResult("not tried, because of the problems above", "")
	case t.awaitSurvivors(ctx, within) || isPromised && t.findServer(ctx, healthyTimeout) != "":
		t.logResult("writes succeed", "")
	case isPromised:
		t.reportSuspicion("no write succeeded after the loss of %s%s, although the promise needs that. %s, or %s",
			t.lost, t.quoteFinalExchange(), t.unlessSlow(), t.guessSurvivorsMistake())
		return
	default:
		t.logRemark("NOTE: no write succeeded within %v%s. If the store should have failed over by then, check whether %s",
			within, t.quoteFinalExchange(), t.guessSurvivorsMistake())
	}

	if t.isCrashStop() {
		t.at = t.inner().node(t.otherNodes()[0])
		t.checkRecovery(ctx, roles)
	}
}

// guessSurvivorsMistake names the mistake in the description that would explain why the other nodes have not served.
func (t *Trial) guessSurvivorsMistake() string {
	last := t.finalExchange()
	wasNeverSent := last.unanswered && last.Is == outcomeNames[history.Failed]
	if (wasNeverSent || last.isGarbled) && last.Node != t.lost {
		return "the other nodes are asked on the wrong port"
	}
	return "the nodes' arguments make the quorum too large, as when a node is listed among its own peers"
}

// awaitSurvivors reports whether a node other than t.at accepts a change within the given time. Each attempt is short,
// because a request that was passed on to the dead node may hang long after the failover. It leaves the exchanges of
// the last attempt that had its whole time.
func (t *Trial) awaitSurvivors(ctx context.Context, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, within) // a client program may wait for a leader as it starts
	defer cancel()
	timeout := max(defaultOpTimeout, t.d.Times.OpTimeout.Duration)

	var last []Exchange
	isServed := t.poll(ctx, within, func() bool {
		server := t.findServer(ctx, timeout)
		if ctx.Err() == nil {
			last = t.exchanges
		}
		return server != ""
	})
	t.exchanges = last
	return isServed
}

// survivors returns the given nodes, except for one that is down.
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
