package declared

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the parts of a Trial that crash a node, and then check that the store recovers and still has its data.

// checkClientNode pauses, kills and restarts the node that receives the requests, and tries the operations in each of
// these states.
func (t *Trial) checkClientNode(ctx context.Context, c cluster.Cluster, roles cluster.Roles) error {
	id := t.at.ID
	if p, err := cluster.As[cluster.Pauser](c); err == nil {
		t.logHeading("A paused node (every answer is late):")
		if err := p.Pause(ctx, id); err != nil {
			return err
		}
		t.invokeAll(ctx, t.checkPaused)
		if err := p.Resume(ctx, id); err != nil {
			return err
		}
	}
	k, err := cluster.As[cluster.Killer](c)
	if err != nil {
		t.logHeading("No node was paused or killed, since Senkei did not start them.")
		return nil
	}
	t.logHeading("A node that is down (nobody listens):")
	if err := k.Kill(ctx, id); err != nil {
		return err
	}
	t.invokeAll(ctx, t.checkKilled)

	t.lost = id
	t.checkSurvivors(ctx, roles)
	if t.isCrashStop() || t.stopped {
		return nil
	}
	t.lost = ""

	t.logHeading("The killed node, started again with its data:")
	if t.restart(ctx, k, id) {
		t.logResult("ready", "")
		t.checkRecovery(ctx, roles)
	}
	return nil
}

// restart starts a node that was killed, and reports whether it became ready.
func (t *Trial) restart(ctx context.Context, k cluster.Killer, n history.NodeID) bool {
	t.hasCrashed = true
	err := k.Restart(ctx, n)
	if err != nil {
		t.reportNoRecovery("%s does not serve again after it was killed: %v. Unless its arguments suit only a first start",
			n, err)
	}
	return err == nil
}

// checkRecovery checks that the store serves again after the crash of a node, and still has its data.
func (t *Trial) checkRecovery(ctx context.Context, roles cluster.Roles) {
	t.hasCrashed, t.waitedInVain = true, false
	t.checkLeader(ctx, t.survivors(roles.LeaderNodes()))
	t.awaitService(ctx)
	t.checkDurability(ctx)
	t.checkReplicas(ctx)
}

// checkDurability checks that the data written before the crash is still there.
func (t *Trial) checkDurability(ctx context.Context) {
	for i := 0; i < len(t.tried) && !t.stopped; i++ {
		o := &t.tried[i]
		look := o.readBackStep()
		if look.F == "" || !slices.Contains(t.sys.Functions(o.object), look.F) {
			continue
		}
		if o.firstWrongFunc != "" {
			t.logf("  %s %s", o.object, look.F)
			t.logf("    not tried, as %s is wrong already: whether the data is still there is not known",
				o.firstWrongFunc)
			continue
		}
		look.Key = o.key
		op, err := t.readBack(ctx, o.object, look.Input)
		client := t.sys.Open(t.at, o.object)
		t.judgeReadBack(ctx, client, o, op, err)
		_ = client.Close() // no request is in flight
	}
}

// judgeReadBack reports any problem with op, which read an object after a crash and ended with err. The same
// request has worked before, so the store is the first suspect.
func (t *Trial) judgeReadBack(ctx context.Context, client cluster.Client, o *triedObject, op history.Op, err error) {
	what := fmt.Sprintf("%s %s after %s", o.object, op.In.F, t.crashName("a"))
	if op.Outcome != history.OK {
		t.reportNoRecovery("%s keeps failing: %v. %s", what, err, t.unlessSlow())
		return
	}

	const missing = "%s: %s: what was acknowledged before the node was killed is missing. Unless "
	const otherData = "the node is started with an empty or a different data directory"
	keepsNothing := t.d.Promise.Crash.text == "keeps-nothing"
	switch why := o.accept(op); {
	case why == "":
	case keepsNothing && len(t.otherNodes()) > 0 && t.d.Promise.Consistency.text != "none":
		if !t.catchesUp(ctx, client, o, op.In, healthyTimeout) {
			t.logRemark("NOTE: %s. A run reports that, as keeps-nothing lets a store lose data only while all nodes are "+
				"down. If a node cannot get its state back from the others, write crash: crash-stop", why)
		}
	case keepsNothing || t.d.Promise.Consistency.text == "none":
		t.logRemark("lost      %s (the store promises nothing else)", why)
	case t.catchesUp(ctx, client, o, op.In, healthyTimeout):
		t.reportStale(what, why)
	case t.lost != "":
		t.reportSuspicion(missing+"the nodes' arguments do not join them into one cluster", what, why)
	case o.hasForgotten(op):
		t.reportNoRecovery(missing+otherData, what, why)
	default:
		t.reportSuspicion(missing+otherData, what, why)
	}
}
