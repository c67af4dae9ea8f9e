package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file tries the replicas section of a description. A hash that does not fit its index would look like a bug in
// the store, and one that never changes would hide every bug.

// checkReplicas waits until all replicas stand at one index, and compares their hashes. It then makes a change, and
// checks that both the index and the hash follow.
func (t *Trial) checkReplicas(ctx context.Context) {
	if !t.d.hasReplicas() || t.stopped || t.reported["replicas"] {
		return
	}
	t.logTopic("The replicas:")
	problems := len(t.problems)
	defer func() { t.reported["replicas"] = len(t.problems) > problems }()
	before, ok := t.awaitOneState(ctx)
	if !ok || t.hasCrashed || t.probes == 0 || t.tryChange(ctx, t.at) != nil {
		return
	}
	var after cluster.ReplicaState
	var err error
	changed := t.poll(ctx, briefTimeout, func() bool {
		after, err = t.replicaState(ctx, t.at.ID)
		return err == nil && after.Index != before.Index && after.Hash != before.Hash
	})
	switch {
	case changed || err != nil:
	case after.Index == before.Index:
		t.reportProblem("replicas: after a change, the index at %s is still %d: it has to grow with every change",
			t.d.Replicas.Index, after.Index)
	default:
		t.reportProblem("replicas: after a change, the hash at %s is still %s: it has to cover the stored data",
			t.d.Replicas.Hash, after.Hash)
	}
}

func (t *Trial) replicaState(ctx context.Context, n history.NodeID) (cluster.ReplicaState, error) {
	ctx, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	return t.inner().ReplicaState(ctx, t.inner().node(n))
}

// awaitOneState returns the state on which all replicas agree. If there is none, it reports why.
func (t *Trial) awaitOneState(ctx context.Context) (_ cluster.ReplicaState, agreed bool) {
	var states []cluster.ReplicaState
	var reports []string
	var failure error
	within := briefTimeout
	if t.hasCrashed {
		within = t.recoveryTime()
	}
	hasOtherIndex := func(s cluster.ReplicaState) bool { return s.Index != states[0].Index }
	agreed = t.poll(ctx, within, func() bool {
		states, reports, failure = nil, nil, nil
		for _, n := range t.survivors(cluster.RolesOf(t.cluster).ClientNodes()) {
			state, err := t.replicaState(ctx, n)
			if err != nil {
				failure = fmt.Errorf("%s: %w", n, err)
				return errors.Is(err, errNotComparable)
			}
			states = append(states, state)
			reports = append(reports, fmt.Sprintf("%s has the hash %s at index %d", n, state.Hash, state.Index))
		}
		return !slices.ContainsFunc(states, func(s cluster.ReplicaState) bool { return s != states[0] })
	})
	switch answers := strings.Join(reports, "; "); {
	case errors.Is(failure, errNotComparable):
		t.logf("  NOTE: a run may compare nothing: %v", failure)
	case failure != nil && t.hasCrashed:
		t.reportSuspicion("the replicas reported their state before %s, but not after it: %v. %s",
			t.crashName("the"), failure, t.unlessSlow())
	case failure != nil:
		t.reportProblem("replicas: %v", failure)
	case agreed:
		t.logResult("equal hashes", answers)
		return states[0], true
	case slices.ContainsFunc(states, hasOtherIndex):
		t.logf("  NOTE: the replicas were never seen at one index, so a run may compare little: %s", answers)
	default:
		t.reportSuspicion("the replicas differ at one index: %s. Unless the hash covers something in which nodes "+
			"may differ, such as their names or the order of a map", answers)
	}
	return cluster.ReplicaState{}, false
}
