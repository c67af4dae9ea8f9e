package systemcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/history"
)

// This file tries the replicas section of a description. A hash that does not fit its index would look like a bug in
// the store, and one that never changes would hide every bug.

// checkReplicas waits until all replicas stand at one index, and compares their hashes. It then makes a change, and
// checks that both the index and the hash follow.
func (v *Validation) checkReplicas(ctx context.Context) {
	if !v.d.HasReplicas() || v.stopped || v.reported["replicas"] {
		return
	}
	v.logTopic("The replicas:")
	problems := len(v.problems)
	defer func() { v.reported["replicas"] = len(v.problems) > problems }()
	before, ok := v.awaitOneState(ctx)
	if !ok || v.hasCrashed || v.probes == 0 || v.tryChange(ctx, v.at) != nil {
		return
	}
	var after cluster.ReplicaState
	var err error
	changed := v.poll(ctx, briefTimeout, func() bool {
		after, err = v.replicaState(ctx, v.at.ID)
		return err == nil && after.Index != before.Index && after.Hash != before.Hash
	})
	switch {
	case changed || err != nil:
	case after.Index == before.Index:
		v.reportProblem("replicas: after a change, the index at %s is still %d: it has to grow with every change",
			v.d.Replicas.Index, after.Index)
	default:
		v.reportProblem("replicas: after a change, the hash at %s is still %s: it has to cover the stored data",
			v.d.Replicas.Hash, after.Hash)
	}
}

func (v *Validation) replicaState(ctx context.Context, n history.NodeID) (cluster.ReplicaState, error) {
	ctx, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	return v.inner().ReplicaState(ctx, v.inner().Node(n))
}

// awaitOneState returns the state on which all replicas agree. If there is none, it reports why.
func (v *Validation) awaitOneState(ctx context.Context) (_ cluster.ReplicaState, agreed bool) {
	var states []cluster.ReplicaState
	var reports []string
	var failure error
	within := briefTimeout
	if v.hasCrashed {
		within = v.recoveryTime()
	}
	hasOtherIndex := func(s cluster.ReplicaState) bool { return s.Index != states[0].Index }
	agreed = v.poll(ctx, within, func() bool {
		states, reports, failure = nil, nil, nil
		for _, n := range v.survivors(cluster.RolesOf(v.cluster).ClientNodes()) {
			state, err := v.replicaState(ctx, n)
			if err != nil {
				failure = fmt.Errorf("%s: %w", n, err)
				return errors.Is(err, declared.ErrNotComparable)
			}
			states = append(states, state)
			reports = append(reports, fmt.Sprintf("%s has the hash %s at index %d", n, state.Hash, state.Index))
		}
		return !slices.ContainsFunc(states, func(s cluster.ReplicaState) bool { return s != states[0] })
	})
	switch answers := strings.Join(reports, "; "); {
	case errors.Is(failure, declared.ErrNotComparable):
		v.logf("  NOTE: a run may compare nothing: %v", failure)
	case failure != nil && v.hasCrashed:
		v.reportSuspicion("the replicas reported their state before %s, but not after it: %v. %s",
			v.crashName("the"), failure, v.unlessSlow())
	case failure != nil:
		v.reportProblem("replicas: %v", failure)
	case agreed:
		v.logResult("equal hashes", answers)
		return states[0], true
	case slices.ContainsFunc(states, hasOtherIndex):
		v.logf("  NOTE: the replicas were never seen at one index, so a run may compare little: %s", answers)
	default:
		v.reportSuspicion("the replicas differ at one index: %s. Unless the hash covers something in which nodes "+
			"may differ, such as their names or the order of a map", answers)
	}
	return cluster.ReplicaState{}, false
}
