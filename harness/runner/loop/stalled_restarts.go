package loop

import (
	"context"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file restarts the nodes that crashed while their disks were stalled; see [nemesis.Disk.Crashable].
//
// Such a node may be unable to start before its stall ends. The crash's healing must not wait for that, or it would hold
// its other targets too. So it hands the node over to the stall. The node is still restarted on time, but nothing waits for
// it, and it may fail without blame. If it does, the stall's healing restarts it again, under the usual rules.

// stalledRestarts is the state of the nodes that crashes have handed over to a stall.
type stalledRestarts struct {
	down    []history.NodeID // not yet seen serving again, so no fault may target them
	running int              // the number of restarts in progress
}

// healingAction returns the action that heals the fault of s, after handing over the targets whose disks are stalled.
func (lc *lifecycle) healingAction(s *step) action {
	a := s.attempt
	lc.handOverStalledNodes(a)
	if len(a.handedOver) > 0 {
		return restartAction(without(a.targets, a.handedOver))
	}

	heal := healAndConfirm(lc.stacked(s))
	if !a.hasNodesToRestart() {
		return heal
	}

	restart := restartAction(slices.Clone(a.restarts.down))
	return func(ctx context.Context, c cluster.Cluster) (string, error) {
		saw, err := heal(ctx, c)
		if err == nil {
			_, err = restart(ctx, c)
		}
		return saw, err
	}
}

// hasNodesToRestart reports whether the healing of a stall must restart the nodes that were handed over to it. It leaves
// them alone while an earlier restart is in progress, because that may succeed once the disk works.
func (a *attempt) hasNodesToRestart() bool {
	return len(a.restarts.down) > 0 && a.restarts.running == 0
}

// awaitsRestarts reports whether a stall has ended, but an earlier restart of its nodes is still in progress.
func (a *attempt) awaitsRestarts() bool { return a.healBegan != never && a.restarts.running > 0 }

// handOverStalledNodes passes the targets of a crash to the stalls that are in force on them, and begins their restarts.
// It does nothing for other faults.
func (lc *lifecycle) handOverStalledNodes(crash *attempt) {
	if !nemesis.EndsProcesses(crash.fault) {
		return
	}

	for _, stall := range lc.steps {
		disk, _ := stall.currentFault().(nemesis.Disk)
		if !stall.isInjected() || !disk.Crashable {
			continue
		}

		for _, n := range without(crash.targets, crash.handedOver) {
			if stall.hasTarget(n) {
				crash.handedOver = append(crash.handedOver, n)
				lc.restartStalledNode(stall, n)
			}
		}
	}
}

// restartStalledNode tries once to restart node n, whose disk the given step has stalled.
func (lc *lifecycle) restartStalledNode(stall *step, n history.NodeID) {
	restarts, node := &stall.attempt.restarts, []history.NodeID{n}
	restarts.down = append(restarts.down, n)
	restarts.running++

	lc.act("restart under", stall, restartAction(node), func(_ string, failure error) error {
		restarts.running--
		if failure == nil {
			restarts.down = without(restarts.down, node)
		}
		return nil
	})
}

// restartAction returns the action that restarts the nodes, if there are any, and confirms that they run.
func restartAction(nodes []history.NodeID) action {
	if len(nodes) == 0 {
		return func(context.Context, cluster.Cluster) (string, error) { return "", nil }
	}
	return healAndConfirm(nemesis.Kill{Targets: nemesis.Targets{Names: nodes}})
}

func without(nodes, omitted []history.NodeID) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return slices.Contains(omitted, n) })
}
