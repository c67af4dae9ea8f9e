package verdict

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"senkei/checker"
	"senkei/checker/election"
	"senkei/checker/parallel"
	"senkei/checker/replicas"
	"senkei/harness/record/signature"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file has the checks whose facts have two readings: the store is broken, or its description lacks a line. Each leaves
// the run unknown, and names that line.

func misunderstood(reason string, remedy checker.Remedy) checker.Verdict {
	return checker.Verdict{
		Property: signature.AnswerRules, Kind: checker.NotUnderstood, Summary: checker.SummaryUnknown, Reason: reason, Remedy: remedy,
	}
}

// addAnswerCheck adds a verdict to the others if the answers in h, or those to the probe, were not understood well enough.
func (rc *runChecker) addAnswerCheck(others []checker.Verdict, h *parallel.History) []checker.Verdict {
	reason := h.Evidence.Unreadable()
	if reason == "" {
		probe, _ := rc.readProbe() // checkProbeAnswers reports an error
		reason = parallel.Hold(probe).Evidence.Unreadable()
	}

	// This verdict comes first, because other checks may only say that too few reads succeeded.
	if reason != "" {
		return slices.Insert(others, 0, misunderstood(reason, checker.MoreRules))
	}
	if reason, remedy := h.Evidence.Missing(""); remedy == checker.MoreRules {
		return append(others, misunderstood(reason, remedy))
	}
	return others
}

// noIdleNode checks that no node failed all its requests while another follower served.
func noIdleNode(r Recorded) (checker.Property, error) {
	t := r.Test
	if !t.MustRecover() || t.AsksLeader {
		return nil, nil
	}

	return asProperty(liveness.NoIdleNode{Nodes: t.ClientNodes(), Remedies: t.IdleRemedies, Downtimes: t.Recovery.Downtimes})
}

// exemptQuotedValues returns the verdict on a run whose store may have returned each value as a quoted string, such as "1"
// for 1. Many correct stores keep only strings, and the description must then say so. Until it does, every read contradicts
// the writes, so only the checks that need no values can accuse the store.
func (rc *runChecker) exemptQuotedValues(run checker.Verdict, h *parallel.History) (_ checker.Verdict, isExempt bool) {
	if run.Status != checker.Invalid || !rc.test.Described {
		return run, false
	}
	example, isQuoted := findQuotedValues(h.ByKey(), rc.workload.Object == history.OnCounter)
	if !isQuoted || h.Err() != nil {
		return run, false
	}

	text, _ := example.Text()
	reason := fmt.Sprintf("the store returned each value as a quoted string, such as %s for %s (if it keeps its values as "+
		"strings, add `as: text` to each rule that has a `value`, or let the client program parse them)",
		textfmt.Truncate(string(example), 40), textfmt.Truncate(text, 40))
	needsValues := func(v checker.Verdict) bool { return !slices.Contains(valueFreeViolations, v.Kind) }
	return replaceParts(run, needsValues, misunderstood(reason, "")), true
}

// valueFreeViolations lists the kinds of violation that do not depend on what reads return.
var valueFreeViolations = slices.Concat(nodeFailures, []checker.Kind{election.SharedTermKind, failedProgramCheck, replicas.Diverged})

// findQuotedValues reports whether the store has returned values, and each was a string that holds the JSON of a written
// value. It returns one of them. If areSums is set, any number counts as written.
func findQuotedValues(keys iter.Seq2[string, []history.Op], areSums bool) (example history.Value, isQuoted bool) {
	// Most histories end this search at their first read.
	returned := map[history.Value]bool{}
	for _, ops := range keys {
		for i := range ops {
			for _, v := range returnedValues(&ops[i]) {
				if _, isText := v.Text(); !isText {
					return history.Absent, false
				}
				returned[v], example = true, cmp.Or(example, v)
			}
		}
	}

	written := map[history.Value]bool{}
	for _, ops := range keys {
		for _, op := range ops {
			written[op.In.Value] = true
			if op.In.F == history.Txn {
				for m := range op.In.Value.Micros() {
					written[m.Value] = true
				}
			}
		}
	}

	isUnwritten := func(v history.Value) bool { return !written[v] }
	for v := range returned {
		text, _ := v.Text()
		inner, err := history.ParseValue([]byte(text))
		if err != nil || written[v] || !areSums && slices.ContainsFunc(elementsOf(inner), isUnwritten) {
			return history.Absent, false
		}
	}
	return example, len(returned) > 0
}

// returnedValues returns the stored values that op has found. It leaves out what the store makes up, such as offsets.
func returnedValues(op *history.Op) (values []history.Value) {
	if op.Outcome != history.OK {
		return nil
	}

	switch op.In.F {
	case history.Read, history.CAS, history.Dequeue, history.Drain, history.Poll:
		return elementsOf(op.Out.Value)
	case history.Txn:
		for m := range op.Out.Value.Micros() {
			if m.F == history.Read {
				values = append(values, elementsOf(m.Value)...)
			}
		}
	}
	return values
}

// elementsOf returns the elements of a list, nothing for an absent value, and any other value itself.
func elementsOf(v history.Value) []history.Value {
	if v == history.Absent || v.IsList() {
		return slices.Collect(v.Elements())
	}
	return []history.Value{v}
}
