package porcupine

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/model"
	"senkei/history"
)

// These constants limit the size of a visualization, so that a browser can still display it. For an illegal
// history, Porcupine's output grows quadratically with the number of operations.
const (
	visualOpsMax    = 2000
	visualOrdersMax = 20 // partial linearizations
)

// exploreSteps limits the search for a picture to this many calls of the model's Step method.
const exploreSteps = 1 << 21

// Visualize writes Porcupine's own picture of one key's history, as a self-contained HTML page. h holds the
// key's operations and all faults of the run, and the picture shows both. For a long history, only the
// beginning is drawn, and the page says so. If the drawn operations are not linearizable, the page opens at the
// violation.
//
// Operations that cannot affect the verdict, such as failed ones, are left out.
//
// Drawing the picture requires a search, which obeys ctx and lim. If that search is cut short, the page shows
// the partial linearizations found so far.
func Visualize[S comparable](
	ctx context.Context, m model.Model[S], lim checker.Limits, h history.History, w io.Writer,
) error {
	return VisualizeViolation(ctx, m, lim, h, nil, w)
}

// Violation is Senkei's explanation of the operations in a picture.
type Violation struct {
	Headline string
	Culprit  int // the ID of the operation that shows the violation
	// Context holds operations that are drawn but not checked, such as the refused write of a value that was read.
	Context []history.Op
}

// VisualizeViolation is like [Visualize], and also shows v, unless that is nil.
func VisualizeViolation[S comparable](
	ctx context.Context, m model.Model[S], lim checker.Limits, h history.History, v *Violation, w io.Writer,
) error {
	all := model.Relevant(h.Ops)
	// Let the model simplify the operations of unknown outcome, as it does before a check. This changes how
	// they are drawn. A write that timed out would otherwise extend to the end of the history. If a read
	// returned its value, the write must have happened by then, and is drawn as ending there.
	if prune := model.HintsOf(m).Prune; prune != nil {
		all = prune(all)
	}
	ops := prefixOf(all, min(len(all), visualOpsMax))
	p := newPage(ops, h.Faults, v)

	states := engine.ObjectOf(m).States()
	b := newBudget(ctx, states.Bytes, len(p.operations), cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes))
	b.stepsLeft = exploreSteps
	result, info := porcupine.CheckOperationsVerbose(b.limit(pictureModel(states)), p.operations, 0)
	keepLongestOrders(info, slices.IndexFunc(p.Boxes, func(b box) bool { return b.IsCulprit }))
	info.AddAnnotations(p.annotations)

	p.Summary = summarize(b.answer(result))
	if len(ops) < len(all) {
		p.Summary += fmt.Sprintf(" The picture is cut: the first %d of %d operations.", len(ops), len(all))
	}

	var drawn strings.Builder
	if err := porcupine.Visualize(pictureModel(states), info, &drawn); err != nil {
		return fmt.Errorf("draw %d operations: %w", len(ops), err)
	}
	return p.write(w, drawn.String())
}

// summarize returns the sentences with which a page states Porcupine's answer.
func summarize(a engine.Answer) string {
	switch a {
	case engine.Legal:
		return "Porcupine finds a valid order of these operations."
	case engine.Illegal:
		return "Porcupine finds no valid order of these operations. The grey line joins the linearization points (LP) " +
			"of its longest attempt. Red lines lead to those that cannot come next."
	default:
		return "Porcupine ran out of time or memory, so its red lines show only where it stopped."
	}
}

// start is the input of an operation that precedes all others in a picture, and does nothing. Porcupine marks an error
// only at the end of a partial linearization, so it would mark none if the first operation were illegal.
type start struct{}

// pictureModel extends [porcupineModel] with descriptions, and with the operation [start].
func pictureModel(states engine.States) porcupine.Model {
	m := porcupineModel(states)
	step := m.Step
	m.Step = func(state, input, output any) (bool, any) {
		if input == (start{}) {
			return true, state
		}
		return step(state, input, output)
	}

	m.DescribeOperation = func(input, _ any) string {
		if input == (start{}) {
			return "start"
		}
		return label(*input.(*history.Op))
	}
	// Porcupine's page treats the description of a state as HTML, and that of an operation as plain text.
	m.DescribeState = func(state any) string { return htmlEscaper.Replace(states.Text(state.(int32))) }
	return m
}

var htmlEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "'", "&#39;")

// prefixOf returns the first n operations of a history, as they were known just before the next operation was
// invoked. Operations that were still open at that point get an unknown outcome. A legal history stays legal
// when it is cut in this way.
func prefixOf(all []history.Op, n int) []history.Op {
	if n == len(all) {
		return all
	}
	return minimize.Prefix(all[:n], history.Op{Complete: all[n].Invoke, End: all[n].Start})
}

// keepLongestOrders drops all but the longest partial linearizations from info, whose lists it changes in place. The page
// opens with the first. So of equally long ones, it prefers one that lacks the operation with the index culprit.
func keepLongestOrders(info porcupine.LinearizationInfo, culprit int) {
	partitions := info.PartialLinearizations()
	for i, orders := range partitions {
		slices.SortFunc(orders, func(a, b []int) int {
			return cmp.Or(len(b)-len(a), slices.Index(a, culprit)-slices.Index(b, culprit), slices.Compare(a, b))
		})
		partitions[i] = orders[:min(len(orders), visualOrdersMax)]
	}
}
