package maelstrom

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom/workload"
)

// This file computes the statistics of a recorded run (the figures type). It also makes the checks that
// need only those statistics, such as whether enough requests succeeded. The check of the history itself, for
// example for linearizability, is not here; see [Check].

// figures holds the statistics of a run. They are the same statistics that Maelstrom reports, and writeResults writes
// them to results.edn.
type figures struct {
	all       tally
	byFunc    map[history.Func]*tally
	malformed tally                  // operations whose reply broke the protocol
	set       *converge.SetStats     // nil unless the workload has a set
	counter   *converge.CounterStats // nil unless it has a counter
	stalls    stallSummary
}

// tally counts operations by outcome. A compare-and-set that did not swap counts as failed.
type tally struct {
	ok, failed, unknown int
	firstError          history.Op // the first operation with an error; its Err is empty if there is none
}

func (t *tally) add(op history.Op) {
	switch {
	case checker.Succeeded(op):
		t.ok++
	case op.Outcome == history.Unknown:
		t.unknown++
	default:
		t.failed++
	}
	if t.firstError.Err == "" {
		t.firstError = op
	}
}

func (t tally) total() int { return t.ok + t.failed + t.unknown }

// okFraction returns the fraction of the operations that succeeded, or 1 if there are no operations.
func (t tally) okFraction() float64 {
	if t.total() == 0 {
		return 1
	}
	return float64(t.ok) / float64(t.total())
}

// perOperation divides a number of messages by the number of operations. The run must have at least one operation.
func (f figures) perOperation(messages int) float64 {
	return float64(messages) / float64(f.all.total())
}

func (cr checkedRun) measure() figures {
	f := figures{byFunc: map[history.Func]*tally{}, stalls: cr.summarizeStalls()}
	for _, function := range cr.workload.Functions {
		f.byFunc[function] = &tally{}
	}
	for _, op := range cr.history.Ops {
		f.all.add(op)
		if t := f.byFunc[op.In.F]; t != nil {
			t.add(op)
		}
		if cluster.Marked(op, cluster.ErrMayServe) {
			f.malformed.add(op)
		}
	}
	switch cr.workload.Object {
	case history.OnSet:
		f.set = new(converge.SetStatistics(cr.history))
	case history.OnCounter:
		f.counter = new(converge.CounterStatistics(cr.history))
	}
	return f
}

// The kinds of the two verdicts that results.edn reports under :stats and :availability. All other verdicts are
// reported under :workload.
const (
	successOfEach    checker.Kind = "success-of-each" // the subject of a violation is the request that never succeeded
	shareOfSuccesses checker.Kind = "share-of-successes"
)

// checkFigures returns the verdicts that depend only on the run's statistics.
//
// Some of the verdicts are purely informational, and are always Valid. Their Reason field holds a line for
// the user, such as the number of messages per operation.
func (cr checkedRun) checkFigures(f figures) []checker.Verdict {
	all := []checker.Verdict{cr.checkSuccesses(f), cr.checkAvailability(f), cr.checkFaultsHappened()}
	if f.malformed.total() > 0 {
		reason := fmt.Sprintf("the outcome of %s is unknown, because the reply broke the protocol. %s",
			textfmt.Count(f.malformed.total(), "operation"), textfmt.Sentence(checker.Cause(f.malformed.firstError)))
		all = append(all, checker.Verdict{Property: "well-formed replies", Summary: checker.SummaryUnknown, Reason: reason})
	}
	if f.stalls.text != "" {
		all = append(all, checker.Verdict{
			Property: "every node serves", Kind: nodeStalled, Summary: checker.SummaryUnknown, Reason: f.stalls.text,
		})
	}

	note := func(name, format string, args ...any) {
		all = append(all, checker.Verdict{
			Property: name, Status: checker.Valid, Kind: checker.Measurement, Reason: fmt.Sprintf(format, args...),
		})
	}
	if messages := cr.record.Messages; f.all.total() > 0 && messages.All().Sent > 0 {
		note("messages", "Messages per operation: %.2f between servers (%s messages), %.2f with the clients'",
			f.perOperation(messages.Servers.Sent), textfmt.Number(messages.Servers.Sent),
			f.perOperation(messages.All().Sent))
	}
	if f.set != nil && len(f.set.StableLatencies) > 0 {
		note("stable latencies", "Stable latencies: %s", describeQuantiles(f.set.StableLatencies))
	}
	return all
}

// gradedFigures returns the figures by which the Gossip Glomers challenges grade a run, for the top of the report.
func (cr checkedRun) gradedFigures(f figures) []record.Figure {
	if f.all.total() == 0 {
		return nil
	}
	const gradedNodes = 25
	goals := func(d, e string) string {
		if cr.workload.Name != workload.Broadcast || len(cr.test.Nodes) != gradedNodes {
			return ""
		}
		return fmt.Sprintf(" Challenge 3d asks for under %s, and 3e for under %s.", d, e)
	}
	var all []record.Figure
	if messages := cr.record.Messages; messages.All().Sent > 0 {
		all = append(all, record.Figure{
			Name: "Messages per operation", Value: fmt.Sprintf("%.2f", f.perOperation(messages.Servers.Sent)),
			Remark: textfmt.Count(messages.Servers.Sent, "message") + " between servers." + goals("30", "20"),
		})
	}
	if f.set != nil {
		for _, q := range f.set.StableLatencies {
			value := textfmt.Number(int(q.Millis)) + " ms"
			switch q.Q {
			case 0.5:
				all = append(all, record.Figure{
					Name: "Median stable latency", Value: value,
					Remark: "From a value's acknowledgement to the last read that missed it." + goals("400 ms", "1 s"),
				})
			case 1:
				all = append(all, record.Figure{
					Name: "Maximum stable latency", Value: value,
					Remark: "The same, for the slowest value." + goals("600 ms", "2 s"),
				})
			}
		}
	}
	return append(all, record.Figure{
		Name: "Availability", Value: fmt.Sprintf("%g %%", math.Floor(1000*f.all.okFraction())/10),
		Remark: fmt.Sprintf("%s of %s succeeded.", textfmt.Number(f.all.ok), textfmt.Count(f.all.total(), "operation")),
	})
}

func describeQuantiles(all []converge.Quantile) string {
	names := map[float64]string{0.5: "median", 0.95: "95%", 0.99: "99%", 1: "maximum"}
	var parts []string
	for _, q := range all {
		if name := names[q.Q]; name != "" {
			parts = append(parts, fmt.Sprintf("%s %d ms", name, q.Millis))
		}
	}
	return strings.Join(parts, ", ")
}

// wasCutShort reports whether the run ended early. If so, the nodes may simply have had too little time to
// complete an operation.
func (cr checkedRun) wasCutShort() bool { return cr.test.Ended.IsZero() || len(cr.test.Problems) > 0 }

// checkSuccesses checks that each kind of request succeeded at least once. A kind without a success makes the
// verdict Invalid, except in three cases that make it Unknown:
//
//   - No request of that kind was sent.
//   - The run was cut short.
//   - The kind is compare-and-set, whose expected value may simply never have matched.
func (cr checkedRun) checkSuccesses(f figures) checker.Verdict {
	v := checker.Verdict{Property: "every kind of request succeeds", Status: checker.Valid, Kind: successOfEach}
	for _, function := range cr.workload.Functions {
		t, request := f.byFunc[function], cr.workload.RequestOf(function)
		if t.ok > 0 {
			continue
		}
		if t.total() == 0 {
			v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
			v.Reason = fmt.Sprintf("No %s was sent; raise --rate or --time-limit.", request)
			continue
		}
		v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
		v.Reason = fmt.Sprintf("No %s succeeded, in %s.", request, textfmt.Count(t.total(), "attempt"))
		if t.firstError.Err != "" {
			v.Reason += " " + textfmt.Sentence(checker.Cause(t.firstError))
		}
		if function != history.CAS && !cr.wasCutShort() {
			v.Status, v.Summary = checker.Invalid, "no "+request+" succeeded"
			v.Subject = request
			return v
		}
	}
	return v
}

// checkAvailability checks the share of successes against Settings.Availability.
func (cr checkedRun) checkAvailability(f figures) checker.Verdict {
	v := checker.Verdict{Property: "share of successes", Status: checker.Valid, Kind: shareOfSuccesses}
	if f.all.okFraction() >= cr.record.Availability {
		return v
	}
	v.Status, v.Summary = checker.Invalid, "too few requests succeeded"
	if cr.wasCutShort() {
		v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
	}
	v.Reason = fmt.Sprintf("%s of %s succeeded, but --availability asks for %.6g%%.",
		textfmt.Number(f.all.ok), textfmt.Count(f.all.total(), "operation"), 100*cr.record.Availability)
	if f.all.firstError.Err != "" {
		v.Reason += " " + textfmt.Sentence(checker.Cause(f.all.firstError))
	}
	return v
}

// checkFaultsHappened checks that every requested kind of fault took effect at least once.
func (cr checkedRun) checkFaultsHappened() checker.Verdict {
	v := checker.Verdict{Property: "coverage", Status: checker.Valid}
	for _, kind := range cr.test.Nemesis {
		if !slices.ContainsFunc(cr.history.Faults, func(f history.FaultInterval) bool { return f.Kind == kind }) {
			v.Status, v.Summary, v.Reason = checker.Unknown, checker.SummaryUnknown, "no "+kind+" fault took effect"
		}
	}
	return v
}
