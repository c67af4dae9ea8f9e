package promise

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/history"
	"senkei/internal/judge"
	"senkei/internal/violation"
)

// suspectsMax bounds the number of keys that are checked for lost writes.
const suspectsMax = 100

// CheckDurability checks that no acknowledged write was permanently lost. `verdict` is the result of checking
// the workload's property p.
//
// It examines only the keys that may have lost a write:
//
//   - The keys that violate p, because a lost write shows up as a violation of p. The clearest violations are
//     examined first.
//   - The keys for which a healthy node answered that the data no longer exists.
func (c Checker) CheckDurability(
	ctx context.Context, p checker.Property, verdict checker.Verdict, lim checker.Limits,
) checker.Verdict {
	keyed, ok := p.(checker.Keyed)
	if !ok {
		verdict.Parts = nil // these parts do not correspond to keys
	}
	suspects, left := c.suspects(verdict)
	operations := c.lookupSinceOutage()
	lim.Orders = false
	tasks := make([]judge.Task, len(suspects))
	for n, key := range suspects {
		tasks[n] = judge.Task{
			Stuck: checker.Verdict{
				Property: "durability", Key: key, Summary: checker.NothingProved,
				Reason: "it took longer than the time given",
			},
		}
		tasks[n].Judge = func(ctx context.Context, lim checker.Limits) checker.Verdict {
			ops, err := operations(key)
			if err != nil {
				return checker.Verdict{
					Property: "durability", Key: key, Summary: checker.NothingProved, Reason: err.Error(),
				}
			}
			return durability.Check(ctx, keyed, key, history.History{Ops: ops, Faults: c.Faults, Leaders: c.Leaders},
				c.Nodes, lim)
		}
	}
	if len(tasks) == 0 {
		return checker.Verdict{Property: "durability", Status: checker.Valid}
	}
	verdicts := judge.Run(judge.WithoutGauge(ctx), lim, tasks)
	slices.SortStableFunc(verdicts, func(a, b checker.Verdict) int {
		return cmp.Or(cmp.Compare(readsFirstRank(a), readsFirstRank(b)), violation.Compare(a, b, c.Faults))
	})
	v := checker.Merge("durability", verdicts...)
	if v.Status == checker.Invalid {
		v.Summary = summarizeLosses(v, left)
	}
	return v
}

// readsFirstRank returns a sort key for a verdict on a lost write: 0 if a read revealed the loss, and 1 if a
// compare-and-set did. Reads come first because they are easier to explain to the user.
func readsFirstRank(v checker.Verdict) int {
	if e := checker.CoreOf(v.Evidence); e != nil && e.Culprit.In.F == history.CAS {
		return 1
	}
	return 0
}

// suspects returns up to suspectsMax keys that may have lost writes. It also returns how many more such keys
// there are.
func (c Checker) suspects(verdict checker.Verdict) (keys []string, left int) {
	for _, part := range verdict.Parts {
		if part.Status == checker.Invalid {
			keys = append(keys, part.Key)
		}
	}
	for _, key := range c.Keys() {
		if c.Gone(key) && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	left = max(0, len(keys)-suspectsMax)
	return keys[:len(keys)-left], left
}

// summarizeLosses returns one line that lists the keys whose acknowledged writes were not found. It calls the
// writes "lost" if they are all gone for good, and "missing" if a node may still have some. `left` is the
// number of suspect keys that went unchecked.
func summarizeLosses(v checker.Verdict, left int) string {
	keys, are := checker.BrokenKeys(v), "lost for good"
	if slices.ContainsFunc(v.Parts, func(part checker.Verdict) bool { return part.Summary == durability.Missing }) {
		are = "missing at the end"
	}
	count := fmt.Sprintf("%d keys", len(keys))
	switch {
	case left > 0:
		count = "at least " + count
	case len(keys) == 1:
		count = "one key"
	}
	return fmt.Sprintf("acknowledged writes of %s are %s: %s", count, are, checker.ListKeys(keys))
}
