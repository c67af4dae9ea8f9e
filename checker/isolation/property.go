package isolation

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

// This file adapts the isolation checker to checker.Property, the interface that other checks implement too.

// Property returns a checker.Property for the isolation level l. It checks histories of transactions on
// registers or lists.
func Property(l Level) checker.Property { return property{l} }

// LevelOf returns the level that p checks. It returns false if p was not created by [Property].
func LevelOf(p checker.Property) (Level, bool) {
	is, ok := p.(property)
	return is.level, ok
}

// anomalyFound is the kind of a violation. Its subject is the weakest broken level and the name of the anomaly.
const anomalyFound checker.Kind = "isolation-anomaly"

type property struct{ level Level }

func (p property) Name() string { return p.level.Words() }

// Check checks the transactions in h against p's level. The evidence of a violation is a small set of
// transactions that shows it.
func (p property) Check(ctx context.Context, h history.History, _ checker.Limits) checker.Verdict {
	v := checker.Verdict{Property: p.Name(), Summary: checker.SummaryUnknown}
	transactions, err := txn.Of(h)
	if err != nil {
		v.Reason = err.Error()
		return v
	}
	if len(transactions.Txns) == 0 {
		v.Reason = "the history holds no transaction"
		return v
	}
	ids := txn.OpIDs(h)
	return Examine(transactions).Report(ctx, p.level).ToVerdict(func(i int32) history.Op { return h.Ops[ids[i]] })
}

// ToVerdict converts r to a checker.Verdict. If the verdict is a violation, ToVerdict calls op to build the evidence:
// op(i) must return the operation in the history that corresponds to transaction i.
func (r Report) ToVerdict(op func(i int32) history.Op) checker.Verdict {
	v := checker.Verdict{Property: r.Level.Words(), Status: r.Verdict, Summary: checker.SummaryUnknown}
	switch r.Verdict {
	case checker.Valid:
		v.Summary = "the history has " + r.Level.Words()
	case checker.Unknown:
		v.Reason = r.Levels[slices.IndexFunc(r.Levels, func(a Answer) bool { return a.Level == r.Level })].Reason
	case checker.Invalid:
		why := r.Why[0]
		v.Kind = anomalyFound
		v.Subject = r.Weakest[0].Words() + ": " + why.Name
		v.Summary = "the history violates " + v.Subject
		v.Reason = strings.Join(why.Sentences, " ")
		v.Evidence = toEvidence(op, why)
	}
	return v
}

// toEvidence converts an explanation to a checker.Core.
func toEvidence(op func(i int32) history.Op, why Explanation) *checker.Core {
	c := &checker.Core{Sentences: slices.Clone(why.Sentences)}
	for _, role := range why.Cast {
		is := op(role.Txn)
		c.Ops = append(c.Ops, is)
		c.Sentences = append(c.Sentences, role.Name+" is "+is.ClientName()+"'s transaction: "+role.Did+".")
		c.Cast = append(c.Cast, checker.Role{ID: is.ID, Name: role.Name, Did: role.Did})
	}
	for _, cause := range why.Cycle {
		c.Cycle = append(c.Cycle, checker.Precedence{Before: c.Cast[cause.Before].ID, After: c.Cast[cause.After].ID,
			Why: cause.Why})
	}
	c.Culprit = slices.MaxFunc(c.Ops, func(a, b history.Op) int { return cmp.Compare(a.Complete, b.Complete) })
	slices.SortFunc(c.Ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	c.Named = slices.Clone(c.Ops)
	return c
}
