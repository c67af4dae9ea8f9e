package runner

import (
	"context"
	"errors"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/nemesis"
)

// This file tells a node that exited once from one that cannot start again, by starting it. That is the last step of a
// run, so that these restarts neither change the history nor cure a failure that it would have shown.

const (
	// suspectUptimeMin is how long a node that has failed before must stay up, for its start to count.
	suspectUptimeMin = 5 * time.Second
	// startTimeout bounds one attempt to start a node. If it is only slow, the next attempt goes on waiting.
	startTimeout = 10 * time.Second
)

const phaseRestarting = "restarting"

// downNodes returns the nodes that should be up, but have exited or have not answered since their restart.
func (r *run) downNodes() (down []history.NodeID) {
	if r.inspector == nil || !r.test.MustRecover() {
		return nil
	}
	for _, n := range r.test.Nodes {
		if _, silent := r.outcome.Unresponsive[n]; silent || r.inspector.hasExited(n) {
			down = append(down, n)
		}
	}
	return down
}

func (r *run) hasDownNodes() bool { return len(r.downNodes()) > 0 }

// checkNodesStayUp records the nodes that are down after the faults, and whether they can be started.
func (r *run) checkNodesStayUp(ctx context.Context) error {
	killer, err := cluster.As[cluster.Killer](r.cluster)
	if err != nil || r.inspector == nil || !r.test.MustRecover() {
		return nil
	}
	calmSince, _ := r.injector.Stalled()
	if err := r.inspectNow(ctx); err != nil {
		return err
	}
	down := r.downNodes()
	r.upInTheEnd = slices.DeleteFunc(withoutNodes(r.test.Nodes, down), r.inspector.isHalted)
	r.outcome.Recovery.Down = make([]recovery.DownNode, len(down))
	var trials []*startTrial
	for i, n := range down {
		t := &startTrial{DownNode: &r.outcome.Recovery.Down[i], failingSince: r.cluster.Now(), runningSince: calmSince}
		t.Node = n
		if _, restarting, _ := r.injector.Restarting(n); restarting {
			t.failingSince = calmSince
		}
		trials = append(trials, t)
	}
	if len(trials) == 0 || r.outcome.Healed == 0 || r.test.Crash == record.CrashStop {
		return nil
	}
	r.inspector.expectsChanges = true
	for len(trials) > 0 {
		if err := r.tryStarts(ctx, killer, trials); err != nil {
			return err
		}
		trials = slices.DeleteFunc(trials, func(t *startTrial) bool { return t.over })
	}
	return nil
}

// startTrial tracks the attempts to start one node.
type startTrial struct {
	*recovery.DownNode
	failingSince time.Duration // since when it has failed to start, with no fault in force
	runningSince time.Duration // since when its current processes have run, with no fault in force
	exits        int
	err          error // of the latest attempt
	over         bool
}

// isHeldBack reports whether the latest attempt did not start the node, because a role that it needs was down.
func (t *startTrial) isHeldBack() bool { return errors.Is(t.err, cluster.ErrHeldBack) }

// tryStarts starts the nodes together, since they may need each other, and watches whether they stay up.
func (r *run) tryStarts(ctx context.Context, killer cluster.Killer, trials []*startTrial) error {
	began := r.cluster.Now()
	open := len(trials)
	for _, t := range trials {
		if r.inspector.hasExited(t.Node) {
			t.runningSince = began
		}
		t.err = context.DeadlineExceeded // unless the runtime answers
		r.cluster.Act(&cluster.Action{
			Name: "start " + string(t.Node), Timeout: startTimeout,
			Do: func(ctx context.Context) error { return killer.Restart(ctx, t.Node) },
			Done: func(err error) error {
				t.err = err
				open--
				return nil
			},
		})
	}
	if err := r.drive(ctx, phaseRestarting, began+healTimeout, func() bool { return open == 0 }); err != nil {
		return err
	}
	if err := r.inspectNow(ctx); err != nil {
		return err
	}
	isUp := func(t *startTrial) bool { return t.err == nil && !r.inspector.hasExited(t.Node) }
	allFailed := func() bool { return r.cluster.Now() >= began+time.Second && !slices.ContainsFunc(trials, isUp) }
	if err := r.drive(ctx, phaseRestarting, r.cluster.Now()+suspectUptimeMin, allFailed); err != nil {
		return err
	}
	peerReturned := slices.ContainsFunc(trials, isUp)
	isStarting := func(t *startTrial) bool {
		return errors.Is(t.err, cluster.ErrSilent) && !t.isHeldBack() && !r.inspector.hasExited(t.Node)
	}
	peerIsStarting := slices.ContainsFunc(trials, func(t *startTrial) bool { return isStarting(t) && t.exits == 0 })
	anyWasStarted := slices.ContainsFunc(trials, func(t *startTrial) bool { return !t.isHeldBack() })
	for _, t := range trials {
		if t.isHeldBack() { // t is not to blame, and is tried for as long as the role that it needs may come back
			t.failingSince, t.runningSince = r.cluster.Now(), r.cluster.Now()
			t.over = !anyWasStarted
			continue
		}
		if peerIsStarting && !isStarting(t) { // t may exit only because that peer is not there yet
			t.failingSince = r.cluster.Now()
		}
		if peerReturned { // t may have been waiting for it
			t.failingSince, t.runningSince = began, began
		}
		r.updateTrial(t)
	}
	return nil
}

// updateTrial takes in the latest attempt, and ends the trial if its result is clear.
func (r *run) updateTrial(t *startTrial) {
	exiting, silent := r.injector.StartTimeouts()
	ran := t.err == nil || errors.Is(t.err, cluster.ErrSilent)
	switch {
	case errors.Is(t.err, cluster.ErrExited), ran && r.inspector.hasExited(t.Node):
		t.exits++
		if t.exits < recovery.FailuresMin || !r.isOverdue(t.failingSince+exiting) {
			return
		}
		t.Start = recovery.KeepsExiting
	case errors.Is(t.err, cluster.ErrSilent) && r.successes.byNode[t.Node] > t.runningSince:
		r.notef(record.ProblemNote, "%s serves clients, but the description's ready does not say so", t.Node)
	case errors.Is(t.err, cluster.ErrSilent):
		if !r.isOverdue(t.runningSince + silent) {
			return
		}
		t.Start = recovery.Hangs
	case t.err == nil:
		t.Start = recovery.Started
		r.upInTheEnd = append(r.upInTheEnd, t.Node)
	default:
		r.noteError(t.err)
	}
	t.Tried = r.cluster.Now() - t.failingSince
	t.over = true
}

// inspectNow waits until the inspector knows the present state of every node.
func (r *run) inspectNow(ctx context.Context) error {
	i := r.inspector
	wanted := i.rounds + exitedInspectionsMin
	if i.inspecting {
		wanted++
	}
	i.urgentUntil = wanted
	return r.drive(ctx, phaseRestarting, r.cluster.Now()+healTimeout, func() bool { return i.rounds >= wanted })
}

// recordRecovery completes Outcome.Recovery, however the run has ended. closeErr is the error of Cluster.Close.
func (r *run) recordRecovery(closeErr error) {
	if !r.test.MustRecover() {
		return
	}
	record := &r.outcome.Recovery
	record.AddExits(closeErr)
	for _, n := range r.upInTheEnd {
		if slices.ContainsFunc(record.Exits, func(e cluster.ExitError) bool { return e.Node == n }) {
			record.Restarted = append(record.Restarted, n)
		}
	}

	if r.inspector != nil {
		record.Downtimes = r.inspector.downtimes
	}
	for _, s := range r.injector.Attempted() {
		record.Faults++
		if !nemesis.Survivable(s.Fault) && record.Unsurvivable == "" {
			record.Unsurvivable = s.Fault.String()
		}
	}
	if len(record.Down) > 0 {
		return
	}
	for _, n := range r.test.Nodes {
		_, _, err := r.injector.Restarting(n)
		failed := errors.Is(err, cluster.ErrExited) || errors.Is(err, cluster.ErrSilent)
		if failed && r.poller.mayBeSilent(n) {
			record.Down = append(record.Down, recovery.DownNode{Node: n})
		}
	}
}
