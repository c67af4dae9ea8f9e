package systemcheck

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/history"
)

// This file holds the parts of a Validation in which the other nodes carry on without the one that was killed. Under
// the promise crash-stop, that node stays down. If a store promises more and a restart goes wrong, the validation names
// that promise.

// survivingClusterMin is the smallest number of nodes of which one is a minority.
const survivingClusterMin = 3

// isCrashStop reports whether a node that was killed must never be started again.
func (v *Validation) isCrashStop() bool { return v.d.Promise.Crash.String() == "crash-stop" }

// checkSurvivors finds out whether the other nodes accept writes while v.lost is down. If they do not, that is a problem
// only if the store has promised it. If v.lost never returns, they must also have the data.
func (v *Validation) checkSurvivors(ctx context.Context, roles cluster.Roles) {
	isMinority := len(roles.ClientNodes()) >= survivingClusterMin
	if v.isCrashStop() && !isMinority {
		v.logf("  NOTE: %s is no minority. Under crash-stop, a run needs %d nodes to kill one", v.lost, survivingClusterMin)
	}
	if !isMinority {
		return
	}

	v.logHeading("The other nodes, without %s:", v.lost)
	isPromised := v.isCrashStop() || v.d.MajorityServes()
	within := v.recoveryTime()
	if !isPromised {
		within = min(within, healthyTimeout)
	}

	switch {
	case v.probes == 0 || !v.hasChanged:
		v.logResult("no write to try", "")
	case !isPromised && len(v.problems) > 0:
		v.logResult("not tried, because of the problems above", "")
	case v.awaitSurvivors(ctx, within) || isPromised && v.findServer(ctx, healthyTimeout) != "":
		v.logResult("writes succeed", "")
	case isPromised:
		v.reportSuspicion("no write succeeded after the loss of %s%s, although the promise needs that. %s, or %s",
			v.lost, v.quoteFinalExchange(), v.unlessSlow(), v.guessSurvivorsMistake())
		return
	default:
		v.logRemark("NOTE: no write succeeded within %v%s. If the store should have failed over by then, check whether %s",
			within, v.quoteFinalExchange(), v.guessSurvivorsMistake())
	}

	if v.isCrashStop() {
		v.at = v.inner().Node(v.otherNodes()[0])
		v.checkRecovery(ctx, roles)
	}
}

// guessSurvivorsMistake names the mistake in the description that would explain why the other nodes have not served.
func (v *Validation) guessSurvivorsMistake() string {
	last := v.finalExchange()
	wasNeverSent := last.Unanswered && last.Is == "fail"
	if (wasNeverSent || last.IsGarbled) && last.Node != v.lost {
		return "the other nodes are asked on the wrong port"
	}
	return "the nodes' arguments make the quorum too large, as when a node is listed among its own peers"
}

// awaitSurvivors reports whether a node other than v.at accepts a change within the given time. Each attempt is short,
// because a request that was passed on to the dead node may hang long after the failover. It leaves the exchanges of
// the last attempt that had its whole time.
func (v *Validation) awaitSurvivors(ctx context.Context, within time.Duration) bool {
	deadline := time.Now().Add(within)
	ctx, cancel := context.WithDeadline(ctx, deadline) // a client program may wait for a leader as it starts
	defer cancel()
	timeout := max(defaultOpTimeout, v.d.Times.OpTimeout.Duration)

	var last []declared.Exchange
	isServed := v.poll(ctx, within, func() bool {
		server := v.findServer(ctx, timeout)
		// A connection has its own timer for the deadline, and may fail just before the context is done.
		if ctx.Err() == nil && time.Now().Before(deadline) {
			last = v.exchanges
		}
		return server != ""
	})
	v.exchanges = last
	return isServed
}

// survivors returns the given nodes, except for one that is down.
func (v *Validation) survivors(nodes []history.NodeID) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return n == v.lost })
}

// crashName names what the store is recovering from, after the word "before" or "after". article is "a" or "the".
func (v *Validation) crashName(article string) string {
	if v.lost != "" {
		return fmt.Sprint("the loss of ", v.lost)
	}
	return article + " restart"
}

// reportNoRecovery is like [Validation.reportSuspicion], for a symptom that a store without a disk is bound to show after a
// restart. The first such report names the promise that fits that store.
func (v *Validation) reportNoRecovery(format string, args ...any) {
	text := fmt.Sprintf(format, args...) + mayBeBug
	if remedy := v.disklessRemedy(); remedy != "" && !v.reported["diskless"] {
		v.reported["diskless"] = true
		if len(v.d.FormValues()) > 0 && !v.d.RepeatsSteps() {
			text += ". If a node must be unsealed or logged in to again, add to that step of form: after: each-start"
		}
		text += ". " + remedy
	}
	v.recordSuspicion(text)
}

// disklessRemedy returns a sentence on the promise that a store needs if it cannot take a node back, or "" if no node
// was restarted, or the description has that promise already.
func (v *Validation) disklessRemedy() string {
	const condition = "If it is meant to keep its state only in memory, add to promise: "
	switch {
	case !v.hasCrashed || v.isCrashStop():
		return ""
	case len(v.cluster.Nodes()) >= survivingClusterMin:
		return condition + "crash: crash-stop. Senkei then kills only a minority, and restarts no node"
	case v.d.Promise.Crash.String() != "keeps-nothing":
		return condition + "crash: keeps-nothing"
	}
	return ""
}

// hasForgotten reports whether a read found its object as empty as it was before the first operation.
func (o *triedObject) hasForgotten(read history.Op) bool { return o.newOracle().accept(read) == "" }
