// Package modelreport presents the check of a Porcupine model, as text for a test's output and as an HTML page.
// Only the model knows what its operations and states mean, so both are made of the model's own descriptions.
package modelreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"

	"senkei/checker/blackbox"
	"senkei/internal/base/textfmt"
)

// Report is a finished check, made with blackbox.Options.Explain. Its Result may be zero, for a page that shows only
// annotations.
type Report struct {
	Name        string // may be empty
	Model       *blackbox.Model
	Result      blackbox.Result
	Annotations []porcupine.Annotation
}

// These limits keep an explanation short.
const (
	statesShown    = 8   // of the model's possible states
	orderShown     = 5   // of the operations that led up to the violation
	inlineMax      = 30  // bytes of a description that shares a line with others
	descriptionMax = 600 // characters of one description
)

// verdictNames holds the word for each verdict.
var verdictNames = map[porcupine.CheckResult]string{
	porcupine.Ok: "valid", porcupine.Illegal: "invalid", porcupine.Unknown: "unknown",
}

var summaries = map[porcupine.CheckResult]string{
	porcupine.Ok:      "the history is linearizable",
	porcupine.Illegal: "the history is not linearizable",
	porcupine.Unknown: "the check ended without a verdict",
}

// Text returns the verdict and its explanation. Each line ends with a newline.
func (r Report) Text() string {
	if r.Result.Verdict == "" {
		return ""
	}
	text := strings.ToUpper(verdictNames[r.Result.Verdict]) + ": " + summaries[r.Result.Verdict] + "\n"
	paragraphs := r.explain(r.decisive())
	if r.Result.Verdict == porcupine.Illegal {
		paragraphs = append(paragraphs, r.lastSteps(&r.Result.Partitions[r.decisive()])...)
	}
	for _, paragraph := range paragraphs {
		for line := range strings.SplitSeq(paragraph, "\n") {
			text += "  " + textfmt.Escape(strings.ReplaceAll(line, "\t", "  ")) + "\n"
		}
	}
	return text
}

// decisive returns the index of the partition that best explains the verdict.
func (r Report) decisive() int {
	parts := r.Result.Partitions
	if i := slices.IndexFunc(parts, func(p blackbox.Partition) bool { return p.Violation != nil }); i >= 0 {
		return i
	}
	return max(0, slices.IndexFunc(parts, func(p blackbox.Partition) bool { return p.Verdict == r.Result.Verdict }))
}

// explain returns the reason for the verdict on one partition, in paragraphs.
func (r Report) explain(partition int) []string {
	if len(r.Result.Partitions) == 0 {
		return nil
	}
	p, whole := &r.Result.Partitions[partition], "the history's"
	if len(r.Result.Partitions) > 1 {
		whole = fmt.Sprintf("partition %d's", partition)
	}
	whole += " " + textfmt.Count(len(p.Ops), "operation")
	switch {
	case p.Verdict == porcupine.Ok:
		return []string{"The model accepts an order of " + whole + "."}
	case p.Violation != nil:
		return r.explainViolation(p, whole)
	}
	var longest []int
	if orders := p.Linearizations(); len(orders) > 0 {
		longest = orders[0]
	}
	paragraphs := []string{fmt.Sprintf("The longest legal order that the search found in time has %s of %s.",
		textfmt.Number(len(longest)), whole)}
	if missing := opsOutside(p.Ops, longest); len(missing) > 0 {
		first := slices.MinFunc(missing, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
		paragraphs = append(paragraphs, "The first to return of the others is "+r.identify(first)+".")
	}
	return paragraphs
}

func opsOutside(ops []porcupine.Operation, order []int) (outside []porcupine.Operation) {
	ordered := make([]bool, len(ops))
	for _, i := range order {
		ordered[i] = true
	}
	for i, op := range ops {
		if !ordered[i] {
			outside = append(outside, op)
		}
	}
	return outside
}

func (r Report) explainViolation(p *blackbox.Partition, whole string) []string {
	v := p.Violation
	culprit, prefix := p.Ops[v.Culprit], 0
	for _, op := range p.Ops {
		if op.Call <= culprit.Return {
			prefix++
		}
	}
	return []string{
		r.identify(culprit) + ", cannot come next.",
		"The model refuses it in " + r.statesText(v.States),
		fmt.Sprintf("Its return ends the shortest prefix that is not linearizable: %s of %s.",
			textfmt.Number(prefix), whole),
	}
}

// lastSteps returns a paragraph with the operations that lead up to a violation, if there are any. The page does
// without it, because it lists the whole order.
func (r Report) lastSteps(p *blackbox.Partition) []string {
	if p.Violation == nil || len(p.Violation.Order) == 0 {
		return nil
	}
	var last []string
	for _, i := range p.Violation.Order[max(0, len(p.Violation.Order)-orderShown):] {
		last = append(last, r.operationText(p.Ops[i]))
	}
	if slices.ContainsFunc(last, needsOwnLine) {
		return []string{"Before it, one legal order ends with:" + numberedList(last)}
	}
	return []string{"Before it, one legal order ends with " + strings.Join(last, "; ") + "."}
}

// identify describes an operation with its client and its times.
func (r Report) identify(op porcupine.Operation) string {
	return fmt.Sprintf("%s of client %d, from %s to %s",
		r.operationText(op), op.ClientId, timeText(op.Call), timeText(op.Return))
}

func (r Report) operationText(op porcupine.Operation) string {
	return textfmt.Shorten(r.Model.OperationText(op), descriptionMax)
}

// statesText lists the possible states. Short ones share a line, and the others get a numbered paragraph each.
func (r Report) statesText(states []any) string {
	var texts []string
	for _, state := range states {
		texts = append(texts, r.Model.StateText(state))
	}
	slices.Sort(texts)
	texts = slices.Compact(texts)
	text := "every possible state at its return:"
	switch {
	case len(states) == blackbox.StatesMax:
		text = "every possible state at its return, such as:"
	case len(texts) == 1:
		text = "the only possible state at its return:"
	}
	if !slices.ContainsFunc(texts, needsOwnLine) {
		return text + " " + textfmt.JoinFirst(texts, statesShown) + "."
	}
	text += numberedList(texts[:min(len(texts), statesShown)])
	if len(texts) > statesShown {
		text += fmt.Sprintf("\n  and %d more", len(texts)-statesShown)
	}
	return text
}

// needsOwnLine reports whether it would be hard to tell where a description ends in a list on one line.
func needsOwnLine(text string) bool {
	return len(text) > inlineMax || strings.ContainsAny(text, ",;\n")
}

// numberedList starts a new line for each description.
func numberedList(texts []string) (list string) {
	for i, text := range texts {
		text = strings.ReplaceAll(textfmt.Shorten(text, descriptionMax), "\n", "\n     ")
		list += fmt.Sprintf("\n  %d. %s", i+1, text)
	}
	return list
}

// timeText formats a time of the history as it was recorded, so that it can be looked up in a log.
func timeText(t int64) string {
	if t == math.MaxInt64 {
		return "∞"
	}
	return strconv.FormatInt(t, 10)
}
