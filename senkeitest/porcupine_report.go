package senkeitest

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"senkei/checker"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/blackbox"
	"senkei/internal/textfmt"
)

// These limits keep a failure message short. statesShown limits the list of the model's possible states.
// orderShown limits the list of operations that led up to the violation.
const (
	statesShown = 8
	orderShown  = 5
)

// describeViolation writes the HTML report of a violation of a Porcupine model, and returns the
// failure message.
func describeViolation(t testing.TB, m *blackbox.Model, v *blackbox.Violation) string {
	h := historyOf(m, v)
	core := coreOf(m, v, h)
	verdict := checker.Verdict{
		Property: "linearizable", Status: checker.Invalid, Summary: "the history is not linearizable",
		Reason: core.Sentences[0], Evidence: core,
	}
	var b strings.Builder
	writeVerdict(&b, verdict)
	dir, err := Artifacts(t)
	if err != nil {
		fmt.Fprintf(&b, "Nothing could be left: %s\n", err)
		return b.String()
	}
	page := report.Report{Name: t.Name(), Verdict: verdict, History: h, CoreIsPrefix: true}
	if isPartitioned(m) {
		page.Notes = []string{"This page shows only the partition that has the violation."}
	}
	saveArtifact(&b, dir, "Report", "report.html", func(w io.Writer) error { return report.Write(w, page) })
	return b.String()
}

func isPartitioned(m *blackbox.Model) bool { return m.Partition != nil || m.PartitionEvent != nil }

// historyOf converts the Porcupine operations in v to a history.History, so that the report can draw them.
// The operations have no function or key, because only the model knows what they mean. The value of each is the
// model's description of it, which the report uses as its label.
//
// In a History, the operations of one process must not overlap. A Porcupine client's operations may overlap,
// for example if ClientId is not set. We split that client into several processes.
func historyOf(m *blackbox.Model, v *blackbox.Violation) history.History {
	ops := make([]history.Op, len(v.Ops))
	var busyUntil []int64                    // by process
	processes := map[int][]history.Process{} // by client
	for i, op := range v.Ops {
		own := processes[op.ClientId]
		idle := slices.IndexFunc(own, func(p history.Process) bool { return busyUntil[p] < op.Call })
		if idle < 0 {
			idle, own = len(own), append(own, history.Process(len(busyUntil)))
			processes[op.ClientId], busyUntil = own, append(busyUntil, 0)
		}
		busyUntil[own[idle]] = op.Return
		ops[i] = history.Op{
			ID: i, Process: own[idle], Client: "client " + strconv.Itoa(op.ClientId), Outcome: history.OK,
			In:     history.Input{Value: history.Symbol(m.OperationText(op))},
			Invoke: int(op.Call), Complete: int(op.Return),
		}
	}
	return history.History{Ops: ops}
}

// coreOf returns the evidence for violation v: the shortest prefix of the history that is not linearizable,
// and an explanation in words. Pass historyOf(m, v) as h.
func coreOf(m *blackbox.Model, v *blackbox.Violation, h history.History) *checker.Core {
	culprit := h.Ops[v.Culprit]
	core := &checker.Core{
		Culprit: culprit, Order: v.Order, State: v.State,
		Refused: []checker.Refusal{{Op: culprit, Reason: "the model refuses it in the state " + v.State}},
	}
	for _, op := range h.Ops {
		if op.Invoke > culprit.Complete {
			break
		}
		if op.Complete > culprit.Complete {
			op.Outcome, op.Complete = history.Unknown, history.Never
		}
		core.Ops = append(core.Ops, op)
	}
	states := "the only possible state before it, " + v.State
	if len(v.States) > 1 {
		states = "every possible state before it: " + textfmt.JoinTruncated(v.States, statesShown)
	}
	whole := "history"
	if isPartitioned(m) {
		whole = "partition"
	}
	core.Sentences = []string{
		fmt.Sprintf("%s of %s cannot come next.", m.OperationText(v.Ops[v.Culprit]), culprit.Who()),
		fmt.Sprintf("The model refuses it in %s.", states),
		fmt.Sprintf("Its return ends the shortest prefix that is not linearizable: %s of the %s's %s.",
			textfmt.Number(len(core.Ops)), whole, textfmt.Count(len(h.Ops), "operation")),
	}
	var last []string
	for _, i := range v.Order[max(0, len(v.Order)-orderShown):] {
		last = append(last, m.OperationText(v.Ops[i]))
	}
	if len(last) > 0 {
		core.Sentences = append(core.Sentences, "Before it, one legal order ends with "+strings.Join(last, "; ")+".")
	}
	return core
}
