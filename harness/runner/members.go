package runner

import (
	"context"
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// settleRemovals asks the leader whether a removal is still in force, perhaps because its request arrived late. The store
// has then done as it was told, and is not to blame for the missing member. settleRemovals reports whether the cluster is
// whole, as far as the leader tells.
func (r *run) settleRemovals(ctx context.Context) (isWhole bool, _ error) {
	reporter, err := cluster.As[cluster.MemberReporter](r.cluster)
	if err != nil || len(reporter.UnsettledNodes()) == 0 {
		return true, nil
	}

	var leader cluster.Status
	isAsking, isAnswered := true, false
	r.cluster.Act(&cluster.Action{
		Name: "ask for the members", Timeout: inspectTimeout,
		Do: func(ctx context.Context) (err error) {
			leader, err = reporter.LeaderStatus(ctx)
			return err
		},
		Done: func(failure error) error {
			isAsking, isAnswered = false, failure == nil
			return nil
		},
	})
	if err := r.drive(ctx, phaseRecovering, r.cluster.Now()+2*inspectTimeout, func() bool { return !isAsking }); err != nil {
		return false, err
	}

	// A removal leaves the others a majority, so it does not explain a cluster without a leader.
	if !isAnswered {
		return true, nil
	}
	r.lateRemovals = slices.DeleteFunc(reporter.UnsettledNodes(), func(n history.NodeID) bool {
		return slices.Contains(leader.Members, cluster.Member{Node: n, Voter: true})
	})
	if len(r.lateRemovals) > 0 {
		r.notef(record.ProblemNote, "%s did not vote in the end: a removal was not undone, or took effect after the addition",
			textfmt.Enumerate(r.lateRemovals))
	}
	return len(r.lateRemovals) == 0, nil
}

// exemptRemovedNodes returns closeErr, the error of Cluster.Close, without the last exit of each node that a late request
// has removed. Many stores stop such a node.
func (r *run) exemptRemovedNodes(closeErr error) error {
	if len(r.lateRemovals) == 0 {
		return closeErr
	}

	all := record.Unjoin(closeErr)
	for _, n := range r.lateRemovals {
		for i, err := range slices.Backward(all) {
			if exit, ok := errors.AsType[cluster.ExitError](err); ok && exit.Node == n {
				all = slices.Delete(all, i, i+1)
				break
			}
		}
	}
	return errors.Join(all...)
}

// countMemberChanges returns the number of changes that the cluster has seen through, or 0 if it does not tell.
func countMemberChanges(c cluster.Cluster) int {
	reporter, err := cluster.As[cluster.MemberReporter](c)
	if err != nil {
		return 0
	}
	return reporter.ChangeCount()
}
