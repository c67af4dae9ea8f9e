package promise

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/consistency"
	"senkei/checker/durability"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
)

// suspectsMax bounds the number of keys that are checked for lost writes, if the run is invalid in any case.
const suspectsMax = 100

// CheckDurability checks that no acknowledged write was permanently lost. verdict is the result of checking
// the workload's property p.
//
// If p is checked key by key, a lost write violates it, so only the keys that violate p are examined, and those
// that a healthy node called gone. Session guarantees and most isolation levels let a write stay invisible for
// good, so then every key is examined.
func (c Checker) CheckDurability(
	ctx context.Context, p checker.Property, verdict checker.Verdict, lim checker.Limits,
) checker.Verdict {
	if _, isKeyed := p.(checker.Keyed); !isKeyed {
		if c.Lag > 0 && (verdict.Status != checker.Invalid || !IsTransactional(p)) {
			return c.findLossesEverywhere(ctx, p, lim)
		}
		p, verdict.Parts = nil, nil // these parts do not correspond to keys
	}
	if c.Model == consistency.Eventual && convergentModel(p) != nil && len(c.Outages) == 0 {
		verdict.Parts = nil // CheckConvergence finds the losses
	}
	suspects, left := c.suspects(verdict)
	replicas := durability.Replicas{Nodes: c.Nodes, Lag: c.Lag, Unordered: c.IsWeak() && p != nil}
	return c.findLosses(ctx, replicas, lossModel(p), suspects, c.Lookup(), left, lim)
}

// findLossesEverywhere checks every key for lost writes.
func (c Checker) findLossesEverywhere(ctx context.Context, p checker.Property, lim checker.Limits) checker.Verdict {
	_, isKeyed := p.(checker.Keyed)
	replicas := durability.Replicas{Nodes: c.Nodes, Lag: c.Lag, Unordered: c.IsWeak() || !isKeyed}
	if !IsTransactional(p) {
		return c.findLosses(ctx, replicas, lossModel(p), c.Keys(), c.Lookup(), 0, lim)
	}
	byKey := splitTransactions(c.Ops)
	operations := func(key string) ([]history.Op, error) { return byKey[key], nil }
	if c.Later != nil {
		c.laterSteps = splitTransactions(c.Later("")) // a transaction has no key of its own
	}
	v := c.findLosses(ctx, replicas, nil, slices.Sorted(maps.Keys(byKey)), operations, 0, lim)
	v.Parts = slices.DeleteFunc(v.Parts, func(part checker.Verdict) bool { return part.Status == checker.Valid })
	for _, part := range v.Parts {
		if core := checker.CoreOf(part.Evidence); core != nil {
			core.Key = ""
			core.Each(func(op *history.Op) { *op = c.Ops[op.ID] }) // show the whole transactions
			focusOnKey(core, part.Key)
		}
	}
	return v
}

// focusOnKey reduces the transactions in the picture of a loss to their steps on key. A final read of all keys would not
// fit.
func focusOnKey(core *checker.Core, key string) {
	picture := violation.Shown(core).Picture
	for i, op := range picture.Ops {
		picture.Ops[i], _ = op.Within([]string{key})
	}
	core.Picture = picture
	core.Sentences = append(core.Sentences, fmt.Sprintf("Only the transactions' steps on %s are shown.", history.ShowKey(key)))
}

// lossModel returns the model with which to look for the lost writes of p's objects, or nil if p has none. Revisions
// and watches tell nothing more about a loss, and make the search for it much longer.
func lossModel(p checker.Property) checker.Keyed {
	keyed, _ := p.(checker.Keyed)
	_, hasDeletes := p.(changes.Registers)
	if keyed != nil && holdsRegisters(p) && !hasDeletes && keyed.Model() != specs.Register.ID {
		return specs.Register.Property
	}
	return keyed
}

// findLosses checks the given keys for lost writes. left is the number of further keys that may have lost some.
func (c Checker) findLosses(
	ctx context.Context, replicas durability.Replicas, model checker.Keyed, keys []string, operations parallel.Lookup,
	left int, lim checker.Limits,
) checker.Verdict {
	if len(keys) == 0 {
		return checker.Verdict{Property: "durability", Status: checker.Valid}
	}
	lim.Orders = false
	tasks := make([]parallel.Task, len(keys))
	for n, key := range keys {
		tasks[n] = parallel.Task{
			Stuck: checker.Verdict{
				Property: "durability", Key: key, Summary: checker.SummaryUnknown,
				Reason: "it took longer than the time given",
			},
		}
		tasks[n].Check = func(ctx context.Context, lim checker.Limits) checker.Verdict {
			ops, err := operations(key)
			if err != nil {
				return checker.Verdict{
					Property: "durability", Key: key, Summary: checker.SummaryUnknown, Reason: err.Error(),
				}
			}
			// An outage may or may not have erased the writes before it.
			ops = opsOfPeriod(ops, c.Outages, len(c.Outages))
			ops = slices.DeleteFunc(ops, func(op history.Op) bool { return op.In.F == history.Watch && !op.IsGone() })
			h := history.History{Ops: ops, Faults: c.Faults, Leaders: c.Leaders}
			replicas := replicas
			replicas.RefusesUpdates = c.RefusesUpdates
			if c.Later != nil {
				replicas.Later = c.Later(key)
			}
			v := c.tolerateLag(replicas.Check(ctx, model, key, h, lim))

			// The verdict is settled. What follows only keeps it from calling a write lost that may have survived.
			if later := c.laterSteps[key]; v.Kind == checker.LostForGood && len(later) > 0 && c.Lag > 0 {
				replicas.Later = later
				v = replicas.Check(ctx, model, key, h, lim)
			}
			if core := checker.CoreOf(v.Evidence); core != nil && core.Loss != nil && core.Loss.MayHaveSurvived {
				v.Kind = checker.MissingAtEnd
			}
			return v
		}
	}
	verdicts := parallel.Run(parallel.WithoutGauge(ctx), lim, tasks)
	slices.SortStableFunc(verdicts, func(a, b checker.Verdict) int {
		return cmp.Or(cmp.Compare(readsFirstRank(a), readsFirstRank(b)), violation.Compare(a, b, c.Faults))
	})
	v := checker.Merge("durability", verdicts...)
	if v.Status == checker.Invalid {
		v.Summary = summarizeLosses(v, left)
	}
	return v
}

// tolerateLag makes the verdict on one key Unknown if its missing write may merely be late, or on another replica.
func (c Checker) tolerateLag(v checker.Verdict) checker.Verdict {
	if c.Lag == 0 || v.Kind != checker.MissingAtEnd {
		return v
	}
	return checker.Verdict{
		Property: v.Property, Key: v.Key, Summary: checker.SummaryUnknown,
		Reason: strings.Join(checker.CoreOf(v.Evidence).Sentences[:2], " "),
	}
}

// HasCaughtUp reports whether the last reads in h show all that they must show once the replicas have had their time.
// If so, there is no need to give them that time. p is the workload's property.
func (pr Promise) HasCaughtUp(ctx context.Context, p checker.Property, h history.History) bool {
	c := Checker{History: parallel.Hold(h), Promise: pr}
	if converges := pr.Convergence(p, pr.Lag); converges != nil {
		if c.Check(ctx, converges, checker.Limits{}).Status != checker.Valid {
			return false
		}
	}
	if p == (changes.Registers{Watched: true}) && !changes.ShowsBatches(h) {
		return false
	}
	return c.findLossesEverywhere(ctx, p, checker.Limits{}).Status == checker.Valid
}

// readsFirstRank returns a sort key for a verdict on durability: 0 if a read revealed a loss, 1 if a compare-and-set did,
// and 2 for writes that only conflict. Reads come first because they are easier to explain to the user.
func readsFirstRank(v checker.Verdict) int {
	switch e := checker.CoreOf(v.Evidence); {
	case isConflict(v):
		return 2
	case e != nil && e.Culprit.In.F == history.CAS:
		return 1
	default:
		return 0
	}
}

// isConflict reports whether a verdict on one key shows that its writes contradict each other, but not that one is lost.
func isConflict(v checker.Verdict) bool {
	e := checker.CoreOf(v.Evidence)
	return e != nil && e.Loss == nil
}

// suspects returns keys that may have lost writes, and how many more such keys there are. If the replicas may lag, it
// returns all, because the verdict depends on each.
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
	if c.Lag == 0 {
		left = max(0, len(keys)-suspectsMax)
	}
	return keys[:len(keys)-left], left
}

// summarizeLosses returns one line that lists the keys whose acknowledged writes were not found. It calls the
// writes "lost" if they are all gone for good, and "missing" if a node may still have some, or got them late.
// "left" is the number of suspect keys that went unchecked. It lists the keys whose writes only conflict if there are
// no others.
func summarizeLosses(v checker.Verdict, left int) string {
	predicate := "are lost for good"
	if slices.ContainsFunc(v.Parts, func(part checker.Verdict) bool { return part.Kind == checker.MissingAtEnd }) {
		predicate = "are missing from the final reads"
	}
	if isConflict(v) {
		predicate = "contradict each other"
	} else {
		v.Parts = slices.DeleteFunc(slices.Clone(v.Parts), isConflict)
	}

	keys := checker.BrokenKeys(v)
	count := fmt.Sprintf("%d keys", len(keys))
	switch {
	case left > 0:
		count = "at least " + count
	case len(keys) == 1:
		count = "one key"
	}
	return fmt.Sprintf("acknowledged writes of %s %s: %s", count, predicate, checker.ListKeys(keys))
}
