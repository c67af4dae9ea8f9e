package isolation

import (
	"context"
	"slices"
	"strings"

	"senkei/history/txn"
)

// This file explains why a history violates an isolation level, after the check has found that it does. It
// prefers the simplest explanation that it can find:
//
//  1. One impossible read, such as a read of an aborted write.
//  2. One dependency cycle.
//  3. Several cycles, one for each possible order of some writes; see cases.go.
//
// The last kind is expensive, so we look for it only in a small set of transactions that violates the level by
// itself, called a core. The function Part copies the core into a history of its own, with new indices. The
// result must be translated back to the indices of the whole history.

// Refutation shows why a history violates an isolation level. Normally one of three fields holds the reason:
//
//   - The field Flaw holds an anomaly that no order of the transactions can explain, such as a read of an
//     aborted write.
//   - The field Cycle holds a cycle of dependencies between transactions.
//   - The field Either holds two cases, depending on which of two transactions wrote a key first. Both lead to
//     a violation.
//
// All three are nil if no reason was found, or if the reason depends on which of several writes of the same
// value a read saw. [Analysis.Describe] puts any Refutation into words, including these.
type Refutation struct {
	// Core holds the transactions that take part in the violation, as ascending indices in History.Txns.
	Core   []int32
	Flaw   *Flaw
	Cycle  *Cycle
	Either []Case // the two cases of a split, or nil

	writeOrders  [][2]keyVersion // the pairs {older, newer} of versions whose order its steps depend on
	sources      []sourceCase    // for an ambiguous read: one case for each of its likeliest writers
	otherSources int             // the number of possible writers that have no case in sources
	traced       *txn.History    // if set, Flaw and Cycle refer to this copy, with reads matched to writes
}

// Case is one branch of a case split. It assumes that the transaction First preceded the transaction
// Second. The field Then holds the violation that follows from this assumption.
type Case struct {
	First, Second int32
	Then          Refutation // its Core is not set
}

// caseDepthMax limits the recursion depth of refuteByCases, which builds the case analysis for a violation.
const caseDepthMax = 12

// Explain works out why the verdict v is Invalid. The result shows an impossible read (such as a read of an
// aborted write), a dependency cycle, or a few cases that each end in a cycle.
//
// Explain may fail to find any of these. The result then only lists, in its Core field, some transactions that
// cannot be put in a valid order.
func (an *Analysis) Explain(ctx context.Context, v Verdict) Refutation {
	switch {
	case v.Flaw != nil:
		return an.r.explainFlaw(v.Flaw)
	case v.sources != nil:
		return newSourceSearch(ctx, an.r.h, v.Broken).explain(v.sources, writersShownMax)
	case v.fromSourceSearch:
		return newSourceSearch(ctx, an.r.h, v.Broken).explain(nil, 0)
	}
	if f := an.findDirectCycle(ctx, v.Broken); f != nil {
		return *f
	}
	return an.explainSuspects(ctx, v)
}

func (r *record) explainFlaw(f *Flaw) Refutation {
	core := []int32{f.Txn}
	if f.Other != none {
		core = append(core, f.Other)
	}
	if f.Anomaly == Misordered {
		core = append(core, r.h.TxnOf(misorderedRead(r.h, *f)))
	}
	return Refutation{Core: sortUnique(core), Flaw: f}
}

// misorderedRead returns the read that saw a transaction's appends in the wrong order, as an index in
// History.Ops. The anomaly of f must be Misordered.
func misorderedRead(h *txn.History, f Flaw) int32 {
	key := h.Versions[f.Versions[1]].Key
	return firstRead(h, key, slices.Index(h.Orders[key], f.Versions[1]))
}

// explainSuspects explains a violation with as few transactions as it can. It starts from v.Suspects, the
// transactions that the check blamed when it found the violation.
func (an *Analysis) explainSuspects(ctx context.Context, v Verdict) Refutation {
	if ctx.Err() != nil && len(v.Suspects) <= smallCoreSize {
		// The time is up, perhaps because the search for another isolation level took all of it. Explaining a
		// handful of transactions takes almost no time, so do it anyway, with a context that is not cancelled.
		late, few := context.WithoutCancel(ctx), withSources(an.r.h, v.Suspects...)
		if len(few) <= 2*smallCoreSize && an.r.isViolatedBy(late, v.Broken, few, boundedSearch) {
			return an.r.explainCore(late, v.Broken, few)
		}
	}
	return an.r.explainCore(ctx, v.Broken, an.r.growSuspects(ctx, v.Broken, v.Suspects))
}

// findDirectCycle tries to explain a violation of the isolation level l with a single dependency cycle, without
// making any assumption about the order of writes. It prefers a short cycle, but the result may be of any
// length. It returns nil if it finds none.
func (an *Analysis) findDirectCycle(ctx context.Context, l Level) *Refutation {
	best := an.r.missedAppend(l)
	if lostAppend(an.r.h, best) == none {
		found, _ := an.findCycles(ctx)
		for n := range found {
			c := &found[n]
			isShorter := best == nil || len(c.Steps) < len(best.Steps)
			if isShorter && l.forbidsCycle(*c) {
				best = c
			}
		}
	}
	if best == nil {
		return nil
	}
	f := an.r.explainCycle(best)
	// At the weak isolation levels, a cycle that looks forbidden may in fact be allowed, because the rules also
	// depend on details such as what a transaction had read earlier. So confirm the violation. Take the
	// transactions on the cycle, add those that they read from, and check the level on this small history.
	needsCheck := l.isRegistersOnly() || l == ReadUncommitted
	if needsCheck && !an.r.isViolatedBy(ctx, l, withSources(an.r.h, f.Core...), boundedSearch) {
		return nil
	}
	return f
}

func (r *record) explainCycle(c *Cycle) *Refutation {
	f := &Refutation{Cycle: &Cycle{c.Anomaly, slices.Clone(c.Steps)}}
	f.Core = r.addWitnesses(f.Cycle)
	for _, s := range c.Steps {
		f.Core = append(f.Core, s.From)
	}
	f.Core = sortUnique(f.Core)
	return f
}

// findCycles returns one example of each kind of cycle in the history, such as G1c or G-single. The example is
// the shortest cycle of its kind. The map says, for each kind, how many strongly connected components contain
// such a cycle. The result is cached.
func (an *Analysis) findCycles(ctx context.Context) ([]Cycle, map[Anomaly]int) {
	if an.cycleCounts == nil {
		// All isolation levels share this cache, so compute it without assuming that a read-modify-write is
		// atomic. The levels below snapshot isolation do not promise that.
		an.cycleCache, an.cycleCounts = an.r.withoutAtomicUpdates().findCycles(ctx)
	}
	return an.cycleCache, an.cycleCounts
}

// ExplainAmong explains why the given transactions violate l. It returns false if it finds no
// violation.
func (an *Analysis) ExplainAmong(ctx context.Context, l Level, txns []int32) (Refutation, bool) {
	txns = sortUnique(slices.Clone(txns))
	if !an.r.isViolatedBy(ctx, l, txns, exhaustiveSearch) {
		return Refutation{}, false
	}
	return an.r.explainCore(ctx, l, txns), true
}

// txnsAfterDeadlineMax limits the work that is done after the context has ended. A violation with at most this
// many transactions is quick to explain and to prove, so we do that even though the time is up. For a larger
// violation, we skip that work.
const txnsAfterDeadlineMax = 1000

// explainCore explains why the transactions in txns violate the isolation level l. To keep the explanation
// short, it first drops as many of them as it can without losing the violation.
func (r *record) explainCore(ctx context.Context, l Level, txns []int32) Refutation {
	core := r.shrinkToCore(ctx, l, txns)
	if ctx.Err() != nil && len(core) > txnsAfterDeadlineMax {
		return Refutation{Core: core}
	}
	small := newRecord(Part(r.h, core))
	if flaw := small.forbiddenFlaw(l); flaw != nil {
		flaw.Txn = core[flaw.Txn]
		if flaw.Other != none {
			flaw.Other = core[flaw.Other]
		}
		flaw.Versions = translateVersions(r.h, small.h, flaw.Versions)
		return r.explainFlaw(flaw)
	}
	found := small.refuteByCases(ctx, l, caseDepthMax)
	if found == nil && r.h.Lists {
		// The order of two appends may be known only from a read by a transaction that was dropped above. The
		// explanation has to cite that read, so bring back the transactions that read the appends, and try
		// again.
		core = withReaders(r.h, core)
		small = newRecord(Part(r.h, core))
		found = small.refuteByCases(ctx, l, caseDepthMax)
	}
	if found == nil {
		found = &Refutation{}
	}
	witnesses := found.translateToWhole(r, small.h, core)
	found.Core = sortUnique(slices.Concat(core, witnesses))
	return *found
}

// withReaders returns txns plus the transactions that observed their appends, in ascending order. For each
// appended element, it adds only the first transaction that read the element.
func withReaders(h *txn.History, txns []int32) []int32 {
	all := slices.Clone(txns)
	for _, i := range txns {
		for _, op := range h.OpsOf(i) {
			if op.Kind() != txn.Write {
				continue
			}
			position := slices.Index(h.Orders[op.Key()], op.Version)
			if position < 0 {
				continue
			}
			if read := firstRead(h, op.Key(), position); read != none {
				all = append(all, h.TxnOf(read))
			}
		}
	}
	return sortUnique(all)
}

// forbidsCycle reports whether level l forbids the anomaly that the cycle c shows.
func (l Level) forbidsCycle(c Cycle) bool {
	base, process := strings.CutSuffix(string(c.Anomaly), string(sessionSuffix))
	base, time := strings.CutSuffix(base, string(realTimeSuffix))
	if l == ReadUncommitted {
		return c.Anomaly == G0
	}
	if l.isRegistersOnly() { // these levels constrain a read only by the writes that its transaction has observed
		writes := slices.ContainsFunc(c.Steps, func(s Step) bool { return s.Kind == WriteWrite })
		switch Anomaly(base) {
		case G0, G1c:
			return !time
		case GSingle:
			return !time && !writes
		default:
			return false
		}
	}
	s := shapes[l]
	switch Anomaly(base) {
	case G0, G1c:
	case G2Item:
		if s.snapshots || l == PL2 {
			return false
		}
	default:
		if l == PL2 {
			return false
		}
	}
	if process && s.order == anyOrder {
		return false
	}
	return !time || s.order == byTime
}

// translateVersions converts version numbers from a smaller history to the whole history h. "part" is the
// smaller history, which the Part function built from h. The inputs are indices into part.Versions, and the
// results are indices into h.Versions.
func translateVersions(h, part *txn.History, versions []int32) (same []int32) {
	for _, v := range versions {
		is := part.Versions[v]
		same = append(same, int32(slices.IndexFunc(h.Versions, func(other txn.Version) bool {
			return other.Value == is.Value && h.Keys[other.Key] == part.Keys[is.Key]
		})))
	}
	return same
}

// translateToWhole is for an explanation refutation that was found in "part", an excerpt of the history r.h. It rewrites
// the indices in refutation so that they refer to r.h. Transaction i of "part" is transaction txns[i] of r.h.
//
// If refutation claims that one append came before another, translateToWhole also looks in r.h for a transaction that
// read them in that order. It returns these transactions, so that the caller can show them too.
func (refutation *Refutation) translateToWhole(r *record, part *txn.History, txns []int32) (witnesses []int32) {
	h := r.h
	op := func(i, n int32) int32 {
		if n == none {
			return none
		}
		return n - int32(part.Txns[i].First) + int32(h.Txns[txns[i]].First)
	}
	if refutation.Cycle != nil {
		for n, s := range refutation.Cycle.Steps {
			s.FromOp, s.ToOp = op(s.From, s.FromOp), op(s.To, s.ToOp)
			s.From, s.To = txns[s.From], txns[s.To]
			if s.Key != none {
				s.Key = h.Ops[s.FromOp].Key()
			}
			refutation.Cycle.Steps[n] = s
		}
		// The read that shows the order of two appends may lie outside "part", so look for it in the whole
		// history.
		witnesses = r.addWitnesses(refutation.Cycle)
	}
	for n := range refutation.Either {
		c := &refutation.Either[n]
		c.First, c.Second = txns[c.First], txns[c.Second]
		witnesses = append(witnesses, c.Then.translateToWhole(r, part, txns)...)
	}
	return witnesses
}
