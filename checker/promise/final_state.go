package promise

import (
	"context"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
)

// The search for lost writes compares the final reads with the acknowledged writes alone. But other answers may show
// that the store had got further. Say that writes of 1 and 2 overlap, and a read finds 1 before the second begins. A store
// that ends with 1 has then lost the 2, or its replicas still lag. The run has not waited for them, so that is unknown.

// CheckFinalStates returns an Unknown verdict if reads may be stale, and the last reads of some key are stale on every
// node. strict is the verdict on the workload's property p.
func (c Checker) CheckFinalStates(
	ctx context.Context, p checker.Property, strict checker.Verdict, lim checker.Limits,
) checker.Verdict {
	keys := checker.BrokenKeys(strict)
	if isSessions(p) && strict.Status == checker.Invalid {
		p, keys = specs.Register.Property, c.Keys()
	}
	keyed, ok := p.(checker.Keyed)
	if !ok || !c.MayReadStale() || len(keys) == 0 || len(c.Outages) > 0 || c.mayHaveRolledBack() {
		return checker.Verdict{Status: checker.Valid}
	}
	return parallel.CheckKeys(parallel.WithoutGauge(ctx), finalStateProperty{keyed}, lim, keys, c.Lookup(), nil)
}

// finalStateProperty asks that the last read of some node can follow all other operations.
type finalStateProperty struct{ checker.Keyed }

// CheckKey implements checker.Keyed.
func (p finalStateProperty) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	v := checker.Verdict{Property: "durability", Key: key, Status: checker.Valid}
	isTried := map[history.NodeID]bool{}
	for _, op := range slices.Backward(h.Ops) {
		if op.Changed() {
			break
		}
		if op.Outcome != history.OK || isTried[op.Node] {
			continue
		}
		isTried[op.Node] = true
		if consistency.StaleReads(endingWith{p.Keyed, op}).CheckKey(ctx, key, h, lim).Status == checker.Valid {
			return v
		}
	}

	if len(isTried) > 0 {
		v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
		v.Reason = fmt.Sprintf("no node's last read of %s was shown to be as new as the earlier answers: a write may be lost",
			history.ShowKey(key))
	}
	return v
}

// endingWith wraps a property so that the read must follow all other operations.
type endingWith struct {
	checker.Keyed
	read history.Op
}

// CheckKey implements checker.Keyed.
func (p endingWith) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	end := 0
	for _, op := range h.Ops {
		end = max(end, op.Invoke)
		if op.Complete != history.Never {
			end = max(end, op.Complete)
		}
	}

	p.read.Invoke, p.read.Complete = end+1, end+2
	h.Ops = append(erase(h.Ops, p.read), p.read)
	return p.Keyed.CheckKey(ctx, key, h, lim)
}
