package systemcheck

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the parts of a Validation that crash a node, and then check that the store recovers and still has its
// data.

// checkClientNode pauses, kills and restarts the node that receives the requests, and tries the operations in each of
// these states.
func (v *Validation) checkClientNode(ctx context.Context, c cluster.Cluster, roles cluster.Roles) error {
	id := v.at.ID
	if p, err := cluster.As[cluster.Pauser](c); err == nil {
		v.logHeading("A paused node (every answer is late):")
		if err := p.Pause(ctx, id); err != nil {
			return err
		}

		// Each operation takes its whole timeout, so they overlap. Those of a client program do not: it may turn to
		// another node, where they would conflict, and it may need much of that time for its own work.
		v.invokeAll(ctx, silentTimeout, v.d.Program == nil, v.checkPaused)
		if err := p.Resume(ctx, id); err != nil {
			return err
		}
	}
	k, err := cluster.As[cluster.Killer](c)
	if err != nil {
		v.logHeading("No node was paused or killed, since Senkei did not start them.")
		return nil
	}
	v.logHeading("A node that is down (nobody listens):")
	if err := k.Kill(ctx, id); err != nil {
		return err
	}
	v.invokeAll(ctx, silentTimeout, false, v.checkKilled)

	v.lost = id
	v.checkSurvivors(ctx, roles)
	if v.isCrashStop() || v.stopped {
		return nil
	}
	v.lost = ""

	v.logHeading("The killed node, started again with its data:")
	if v.restart(ctx, k, id) {
		v.logResult("ready", "")
		v.checkRecovery(ctx, roles)
	}
	return nil
}

// restart starts a node that was killed, and reports whether it became ready.
func (v *Validation) restart(ctx context.Context, k cluster.Killer, n history.NodeID) bool {
	v.hasCrashed = true
	err := k.Restart(ctx, n)
	if err != nil {
		v.reportNoRecovery("%s does not serve again after it was killed: %v. Unless its arguments suit only a first start",
			n, err)
	}
	return err == nil
}

// checkRecovery checks that the store serves again after the crash of a node, and still has its data.
func (v *Validation) checkRecovery(ctx context.Context, roles cluster.Roles) {
	v.hasCrashed, v.waitedInVain = true, false
	v.checkLeader(ctx, v.survivors(roles.LeaderNodes()))
	v.awaitService(ctx)
	v.checkDurability(ctx)
	v.checkReplicas(ctx)
}

// checkDurability checks that the data written before the crash is still there.
func (v *Validation) checkDurability(ctx context.Context) {
	for i := 0; i < len(v.tried) && !v.stopped; i++ {
		o := &v.tried[i]
		look := o.readBackStep()
		if look.F == "" || !slices.Contains(v.sys.Functions(o.object), look.F) {
			continue
		}
		if o.firstWrongFunc != "" {
			v.logf("  %s %s", o.object, look.F)
			v.logf("    not tried, as %s is wrong already: whether the data is still there is not known",
				o.firstWrongFunc)
			continue
		}
		look.Key = o.key
		op, err := v.readBack(ctx, o.object, look.Input)
		client := v.sys.Open(v.at, o.object)
		v.judgeReadBack(ctx, client, o, op, err)
		_ = client.Close() // no request is in flight
	}
}

// judgeReadBack reports any problem with op, which read an object after a crash and ended with err. The same
// request has worked before, so the store is the first suspect.
func (v *Validation) judgeReadBack(ctx context.Context, client cluster.Client, o *triedObject, op history.Op, err error) {
	what := fmt.Sprintf("%s %s after %s", o.object, op.In.F, v.crashName("a"))
	if op.Outcome != history.OK {
		v.reportNoRecovery("%s keeps failing: %v. %s", what, err, v.unlessSlow())
		return
	}

	const missing = "%s: %s: what was acknowledged before the node was killed is missing. Unless "
	const otherData = "the node is started with an empty or a different data directory"
	keepsNothing := v.d.Promise.Crash.String() == "keeps-nothing"
	switch why := o.accept(op); {
	case why == "":
	case keepsNothing && len(v.otherNodes()) > 0 && v.d.Promise.Consistency.String() != "none":
		if !v.catchesUp(ctx, client, o, op.In, healthyTimeout) {
			v.logRemark("NOTE: %s. A run reports that, as keeps-nothing lets a store lose data only while all nodes are "+
				"down. If a node cannot get its state back from the others, write crash: crash-stop", why)
		}
	case keepsNothing || v.d.Promise.Consistency.String() == "none":
		v.logRemark("lost      %s (the store promises nothing else)", why)
	case v.catchesUp(ctx, client, o, op.In, healthyTimeout):
		v.reportStale(what, why)
	case v.lost != "":
		v.reportSuspicion(missing+"the nodes' arguments do not join them into one cluster", what, why)
	case o.hasForgotten(op):
		v.reportNoRecovery(missing+otherData, what, why)
	default:
		v.reportSuspicion(missing+otherData, what, why)
	}
}
