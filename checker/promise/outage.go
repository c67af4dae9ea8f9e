package promise

import (
	"context"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/specs"
	"senkei/history"
)

// Outage is a period in which all nodes were down. A store whose promise is KeepsNothing may lose its data in
// an outage.
//
// The exact moment at which the last node stopped is unknown, so the period starts when Senkei began to stop
// that node. It ends when the first node is restarted.
type Outage struct {
	From, To time.Duration
}

// perPeriodProperty wraps a property, such as linearizability, so that it tolerates data loss at the times when
// all nodes were down. It splits a key's history at those times, and checks each period separately. Within a
// period, a write from an earlier period may be either visible or lost.
type perPeriodProperty struct {
	checker.Keyed
	outages []Outage
}

// CheckKey implements checker.Keyed.
func (p perPeriodProperty) CheckKey(
	ctx context.Context, key string, h history.History, lim checker.Limits,
) checker.Verdict {
	lim.Orders = false // no single order covers the whole history
	var parts []checker.Verdict
	for i := range len(p.outages) + 1 {
		check := func(ops []history.Op) checker.Verdict {
			return p.Keyed.CheckKey(ctx, key, history.History{Ops: ops, Faults: h.Faults}, lim)
		}
		parts = append(parts, checkPeriod(opsOfPeriod(h.Ops, p.outages, i), p.acknowledgedBefore(h.Ops, i), check))
	}
	v := checker.Merge(p.Name(), parts...)
	v.Key, v.Parts = key, nil
	return v
}

// acknowledgedBefore returns the updates that succeeded before the given period began.
func (p perPeriodProperty) acknowledgedBefore(ops []history.Op, period int) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		if period == 0 || op.Outcome != history.OK || op.WasReadOnly() {
			return true
		}
		reachesNextOutage := period < len(p.outages) && op.End >= p.outages[period].From // outages may overlap
		return op.End > p.outages[period-1].To || reachesNextOutage
	})
}

// opsOfPeriod returns the operations to check for one period between outages, which are the times when all
// nodes were down. Period 0 lasts until the first outage, period 1 lies between the first and the second, and
// so on.
func opsOfPeriod(ops []history.Op, outages []Outage, period int) []history.Op {
	began, ends := time.Duration(-1), time.Duration(math.MaxInt64)
	if period > 0 {
		began = outages[period-1].To
	}
	if period < len(outages) {
		ends = outages[period].From
	}
	var left []history.Op
	for _, op := range ops {
		if op.Start > ends {
			continue
		}
		endsInside := op.Complete == history.Never || op.End < ends
		// An outage can erase data, so we can rely only on operations that lie wholly between the two outages,
		// from began to ends. Of the other operations, we drop the reads. We keep the writes but mark their
		// outcome as unknown, so that the checker accepts both finding them and missing them. A failed write stays
		// as it is, because an explanation must name it if its value is read.
		if op.Start <= began || !endsInside {
			if op.WasReadOnly() {
				continue
			}
			if op.Outcome != history.Failed {
				op = withUnknownOutcome(op)
			}
		}
		left = append(left, op)
	}
	return left
}

// checkWithOutages checks the workload's property p for a run in which all nodes were down at some point (see
// Outage).
//
// It first checks the whole history. Data lost in an outage can make that check fail, although the store's
// promise permits the loss. So each key that fails is checked again, with its history split at the outages
// (see perPeriodProperty).
func (c Checker) checkWithOutages(ctx context.Context, p checker.Property, lim checker.Limits) checker.Verdict {
	verdict := c.Check(ctx, p, lim)
	if verdict.Status != checker.Invalid {
		return verdict
	}
	if isSessions(p) { // a loss breaks the session guarantees, so judge the registers instead
		return c.checkWithOutages(ctx, specs.Register.Property, lim)
	}
	keyed, ok := p.(checker.Keyed)
	if !ok {
		return checker.Verdict{
			Property: verdict.Property, Summary: checker.SummaryUnknown,
			Reason: "all nodes were down at the same time, and whether that explains what the store lost is not known: " + verdict.Reason,
		}
	}
	if c.MayReadStale() {
		keyed = consistency.StaleReads(keyed)
	}
	verdict = c.recheck(ctx, perPeriodProperty{keyed, c.Outages}, verdict, lim, c.Lookup())
	if verdict.Status == checker.Valid {
		verdict.Summary = "the store kept its promise: it lost changes only when all nodes were down"
	}
	return verdict
}
