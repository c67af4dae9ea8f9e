package isolation

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/history/txn"
)

// Report summarizes which isolation levels a history satisfies, and explains its violations.
//
// "senkei check --json" prints a Report, so the JSON names in this file must not change.
type Report struct {
	// Verdict is the overall result: whether the history satisfies the isolation level in the field Level.
	// That level is the requested one or, by default, the strongest one that applies to the history.
	Verdict checker.Status `json:"verdict"`
	Level   Level          `json:"level"`

	Transactions int           `json:"transactions"`
	Levels       []Answer      `json:"levels"`
	Strongest    []Level       `json:"strongest,omitempty"` // the strongest levels that hold
	Weakest      []Level       `json:"weakest,omitempty"`   // the weakest levels that are violated
	Why          []Explanation `json:"why,omitempty"`       // explanations for Weakest
	Anomalies    []Finding     `json:"anomalies,omitempty"`
	Notes        []string      `json:"notes,omitempty"` // assumptions made while reading or checking the history

	// Decisive lists the verdicts that a certificate must record, because the verdicts on all other isolation
	// levels follow from them. They are the verdicts on the strongest satisfied levels, the weakest violated
	// levels, and the undecided levels.
	Decisive []Verdict `json:"-"`
}

// Answer is the verdict on one level.
type Answer struct {
	Level   Level          `json:"level"`
	Verdict checker.Status `json:"verdict"`
	Reason  string         `json:"reason,omitempty"` // why it is unknown
}

// A Finding says how many times one kind of anomaly occurs in the history.
//
// Dependency cycles overlap a lot, so they are not counted singly: all cycles of one kind within a strongly
// connected component count as one occurrence. For other anomalies, each [Flaw] counts as one.
type Finding struct {
	Anomaly Anomaly `json:"anomaly"`
	Times   int     `json:"times"`
}

// Report checks the requested level and explains its violations. If no level is requested, it checks all levels that
// apply to the history.
func (an *Analysis) Report(ctx context.Context, asked Level) Report {
	levels := levelsToCheck(an.r.h, asked)
	report := Report{Level: levels[len(levels)-1], Transactions: len(an.r.h.Txns), Notes: slices.Clip(an.r.h.Notes)}
	// First check the levels with a limited search, and explain any violations that it finds. If the
	// exhaustive search ran first, one hard level could use up all the time and leave none for explanations.
	verdicts := an.checkLevels(ctx, levels, boundedSearch)
	an.announce(verdicts[len(verdicts)-1])
	why := an.explainWeakest(ctx, verdicts, nil)
	verdicts = an.checkLevels(ctx, levels, exhaustiveSearch)
	an.announce(verdicts[len(verdicts)-1])
	why = an.explainWeakest(ctx, verdicts, why)

	holds := levelsWith(verdicts, checker.Valid)
	report.Strongest = slices.DeleteFunc(slices.Clone(holds), func(l Level) bool {
		return slices.ContainsFunc(holds, func(other Level) bool { return other != l && other.Implies(l) })
	})
	report.Weakest = weakestViolated(verdicts)
	for _, v := range verdicts {
		report.Levels = append(report.Levels, Answer{v.Level, v.Status, v.Reason})
		report.Verdict = v.Status
		if v.Status == checker.Unknown || slices.Contains(report.Strongest, v.Level) ||
			slices.Contains(report.Weakest, v.Level) {
			report.Decisive = append(report.Decisive, v)
		}
	}
	if len(report.Weakest) > 0 {
		an.addExplanations(ctx, &report, why)
	}
	if asked == ReadCommitted && !an.r.h.Lists {
		outcome := map[checker.Status]string{checker.Valid: "holds", checker.Invalid: "is violated",
			checker.Unknown: "is undecided"}
		report.Notes = append(report.Notes, "on registers, read committed also forbids a read older than "+
			"one before it; "+
			"Elle's read-committed is the weaker --level pl-2, which "+outcome[an.checkExhaustively(ctx, PL2).Status])
	}
	if asked == ReadAtomic && report.Verdict == checker.Invalid {
		report.Notes = append(report.Notes, "read atomic also requires a session to see its earlier writes; "+
			"Elle's read-atomic does not, so Elle may accept this history")
	}
	return report
}

// announce passes v to Options.OnVerdict, unless v is Unknown or a verdict has already been announced.
func (an *Analysis) announce(v Verdict) {
	if an.onVerdict != nil && v.Status != checker.Unknown {
		an.onVerdict(Answer{Level: v.Level, Verdict: v.Status})
		an.onVerdict = nil
	}
}

func levelsWith(verdicts []Verdict, status checker.Status) (levels []Level) {
	for _, v := range verdicts {
		if v.Status == status {
			levels = append(levels, v.Level)
		}
	}
	return levels
}

// weakestViolated returns the violated levels for which no weaker level is also violated. There can be
// several, because the levels are only partially ordered.
func weakestViolated(verdicts []Verdict) []Level {
	broken := levelsWith(verdicts, checker.Invalid)
	return slices.DeleteFunc(slices.Clone(broken), func(l Level) bool {
		return slices.ContainsFunc(broken, func(other Level) bool { return other != l && l.Implies(other) })
	})
}

// explainWeakest explains why each of the weakest violated levels fails, and returns the refutations by
// level. To avoid repeating work, it reuses the refutations in "earlier", which is the result of a previous
// call or nil.
func (an *Analysis) explainWeakest(
	ctx context.Context, verdicts []Verdict, earlier map[Level]Refutation,
) map[Level]Refutation {
	why, weakest := map[Level]Refutation{}, weakestViolated(verdicts)
	for _, v := range verdicts {
		if f, done := earlier[v.Level]; done {
			why[v.Level] = f
		} else if slices.Contains(weakest, v.Level) {
			why[v.Level] = an.Explain(ctx, v)
		}
	}
	return why
}

// addExplanations fills in report.Why and report.Anomalies after a violation. The map "why" holds the
// refutation of each level in report.Weakest.
func (an *Analysis) addExplanations(ctx context.Context, report *Report, why map[Level]Refutation) {
	var refutations []Refutation
	// A lost append (committed, but missing from later reads) causes many long cycles. Instead of those
	// cycles, report just two transactions: the one that appended, and one whose read lacks the element.
	lost := int32(none)
	if missed := an.r.missedAppend(report.Level); len(an.r.flaws) == 0 && lostAppend(an.r.h, missed) != none {
		lost = lostAppend(an.r.h, missed)
		refutations = append(refutations, *an.r.explainCycle(missed))
	}
	for _, l := range report.Weakest {
		f := why[l]
		endsAtLost := func(s Step) bool { return s.ToOp == lost }
		restsOnLost := lost != none && f.Cycle != nil && slices.ContainsFunc(f.Cycle.Steps, endsAtLost)
		if !restsOnLost || shapes[l].order == anyOrder {
			refutations = append(refutations, f)
		}
	}
	// Two reads often disagree because one of them has an element that was rolled back.
	isIncompatible := func(f Refutation) bool { return f.anomaly() == Incompatible }
	aborted := slices.IndexFunc(an.r.flaws, func(f Flaw) bool { return f.Anomaly == AbortedRead })
	if aborted >= 0 && report.Level != ReadUncommitted && slices.ContainsFunc(refutations, isIncompatible) {
		refutations = append(refutations, an.r.explainFlaw(&an.r.flaws[aborted]))
	}
	_, cycles := an.findCycles(ctx)
	count := maps.Clone(cycles)
	maps.Copy(count, an.r.flawCount)
	for _, f := range refutations {
		explanation := an.Describe(f)
		if !slices.ContainsFunc(report.Why, func(s Explanation) bool {
			return slices.Equal(s.Sentences,
				explanation.Sentences)
		}) {
			report.Why = append(report.Why, explanation)
		}
		if a := f.anomaly(); a != "" {
			count[a] = max(count[a], 1)
		}
	}
	for a, n := range count {
		report.Anomalies = append(report.Anomalies, Finding{a, n})
	}
	slices.SortFunc(report.Anomalies, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Times, a.Times), cmp.Compare(a.Anomaly, b.Anomaly))
	})
	if count[Garbage] > 0 && an.r.h.Initial == nil {
		report.Notes = append(report.Notes,
			"every key is taken to begin empty; if the keys began with a value, give it with --initial")
	}
}

// levelsToCheck returns the single level "asked". If that is empty, it returns all levels that apply to h.
func levelsToCheck(h *txn.History, asked Level) []Level {
	if asked != "" {
		return []Level{asked}
	}
	return slices.DeleteFunc(slices.Clone(Levels), func(l Level) bool {
		needsRegisters := h.Lists && l.isRegistersOnly()
		needsTimes := !h.Timed && shapes[l].order == byTime
		return needsRegisters || needsTimes
	})
}
