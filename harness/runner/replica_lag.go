package runner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
)

// A replica that lags looks just like one that has lost a write, until its time to catch up is over. That time is a
// minute by default, and most stores need far less. So the run reads at once, and waits only if something is missing.

const (
	// lagOpsMax bounds the operations that a lagWatcher holds. After more, the run always waits.
	lagOpsMax = 1 << 18
	// lagCheckTimeout bounds the check of whether the replicas have caught up.
	lagCheckTimeout = 5 * time.Second
)

// lagWatcher keeps the run's changes, and the reads that follow the last of them.
type lagWatcher struct {
	property   checker.Property // the workload's
	keepsReads bool
	ops        []history.Op
	latest     map[string]map[history.NodeID]history.Value // the latest final read of each key on each node
}

func (w *lagWatcher) add(op history.Op) {
	if w.keepsReads && op.In.F == history.Read && op.Outcome == history.OK {
		if w.latest[op.In.Key] == nil {
			w.latest[op.In.Key] = map[history.NodeID]history.Value{}
		}
		w.latest[op.In.Key][op.Node] = op.Out.Value
	}
	isRead := op.In.ReadOnly() || op.WasReadOnly()
	if len(w.ops) < lagOpsMax && op.Outcome != history.Failed && (w.keepsReads || !isRead) {
		w.ops = append(w.ops, op)
	}
}

// readReplicas repeats the final reads on each node, and until every key has been read. If the replicas may lag, it
// repeats them until the replicas have caught up and agree, or until the deadline.
func (r *run) readReplicas(ctx context.Context, deadline time.Duration) error {
	if err := r.readFromEachNode(ctx); err != nil {
		return err
	}
	if err := r.readRemainingKeys(ctx, deadline); err != nil {
		return err
	}
	if r.lag == nil {
		return nil
	}

	// Only a read after the deadline can prove a write lost, so there is no use in reading before.
	if !r.hasCaughtUp(ctx) {
		if err := r.rereadAt(ctx, deadline); err != nil {
			return err
		}
	}
	if !r.test.MustRecover() {
		return nil
	}

	for pause := time.Second; r.lag.describeDifference() != "" && r.cluster.Now() < deadline; pause *= 4 {
		at := min(r.cluster.Now()+pause, deadline)
		if err := r.rereadAt(ctx, at); err != nil {
			return err
		}

		// The replicas may have come to agree by losing a write.
		if at < deadline && !r.hasCaughtUp(ctx) {
			if err := r.rereadAt(ctx, deadline); err != nil {
				return err
			}
		}
	}
	if difference := r.lag.describeDifference(); difference != "" {
		r.notef(record.SymptomNote, "a replica may be stuck: %s, %v after the last fault", difference, r.test.RecoveryTime())
	}
	return nil
}

func (r *run) rereadAt(ctx context.Context, at time.Duration) error {
	if err := r.wait(ctx, phaseRecovering, at); err != nil {
		return err
	}
	return r.readFromEachNode(ctx)
}

// describeDifference names two nodes whose latest final reads of one key differ, or returns "".
func (w *lagWatcher) describeDifference() string {
	for _, key := range slices.Sorted(maps.Keys(w.latest)) {
		values := w.latest[key]
		nodes := slices.Sorted(maps.Keys(values))
		for _, n := range nodes[1:] {
			a, b := values[nodes[0]], values[n]
			mayBeReordered := a.IsList() && len(a) == len(b) // as the elements of a set may be
			if a != b && !mayBeReordered {
				return fmt.Sprintf("%s and %s still returned different values of %s", nodes[0], n, key)
			}
		}
	}
	return ""
}

func (r *run) hasCaughtUp(ctx context.Context) bool {
	ops := r.lag.ops
	if len(ops) == lagOpsMax {
		return false
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })
	for i := range ops {
		ops[i].ID = i
	}
	ctx, cancel := context.WithTimeout(ctx, lagCheckTimeout)
	defer cancel()

	promised := r.test.PromiseFor(r.lag.property)
	promised.Crashed = r.outcome.Crashed
	return promised.HasCaughtUp(ctx, r.lag.property, history.History{Ops: slices.Clone(ops)})
}
