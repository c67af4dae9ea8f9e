package report

import (
	"slices"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// evidenceView turns a verdict's evidence into the page's explanation of the violation. It also collects the
// operations that all drawings highlight. It implements checker.EvidenceVisitor, so a new kind of evidence
// needs a new method here.
type evidenceView struct {
	report      Report
	clock       clock
	nodes       *nodeHistory
	explanation *explanation
	marked      *highlights
}

// highlights holds the operations to highlight. A nil *highlights is valid, and highlights nothing.
type highlights struct {
	key     string
	ops     []history.Op
	culprit history.Op // the operation whose completion violated the property; may be absent from ops
}

func newEvidenceView(r Report, c clock, nodes *nodeHistory) evidenceView {
	v := evidenceView{report: r, clock: c, nodes: nodes}
	if r.Verdict.Evidence != nil {
		r.Verdict.Evidence.Visit(&v)
	}
	return v
}

// Order does nothing. A checker.Order is the evidence that a history is valid, and the page does not show
// such evidence.
func (v *evidenceView) Order(*checker.Order) {}

// Availability does nothing, because newAvailability builds that section separately.
func (v *evidenceView) Availability(*checker.Availability) {}

// Core implements checker.EvidenceVisitor for a checker.Core, the small set of operations that proves a
// violation. It builds the page's explanation of the violation, and marks those operations for highlighting.
func (v *evidenceView) Core(c *checker.Core) {
	c = violation.Shown(c)
	if c.Loss != nil {
		focusOnLoss(c, v.report)
	}
	v.explanation = newExplanation(c, v.report, v.clock, v.nodes)
	if len(c.Ops) == 0 {
		return
	}
	v.marked = &highlights{key: c.Key, ops: c.Ops, culprit: c.Culprit}
}

// focusOnLoss reduces the reads of c to the lost element.
func focusOnLoss(c *checker.Core, r Report) {
	c.Ops = slices.Clone(c.Ops)
	for i, op := range c.Ops { // see viewBuilder.selectionLabel
		returnsElements := op.In.F == history.Read || op.In.F == history.Drain || op.In.F == history.Poll
		if returnsElements && slices.Contains(r.History.Ops, op) {
			c.Ops[i], _ = op.Within(c.Parts)
		}
	}
	picture := *c.Picture
	picture.Ops = c.Ops
	c.Picture = &picture
}

// explanation is the section of the page that explains a violation. It is built from a checker.Core, which is
// a small set of operations that proves the violation.
type explanation struct {
	Lead    string   // the first sentence
	Story   []string // the remaining sentences
	Key     string
	Order   []step
	From    int // the number of the first step that is listed
	State   string
	Parts   string // the elements or keys to which State and the reasons are confined, or ""
	Refused []step

	// View draws the operations that Lead is about, and Proof draws all of them. They are the same if the proof is short.
	// Both are nil if it has no operations.
	View, Proof *violationView
	// Folded is the number of the proof's operations that View leaves out, as in "3 further operations", or "".
	Folded string

	PorcupinePicture string // the name of its file

	Transactions bool // set for a violation among transactions, which has no operation order to list
}

// step is one row in the explanation of a violation. The explanation first lists a legal order of
// operations that the checker found. It then lists the operations that could not come next, each with a Reason.
type step struct{ Op, Who, Reason string }

// Limits on the explanation of a violation. It has some sentences, a legal order of operations, and a list of
// operations that cannot extend that order (the "refused" ones).
const (
	maxSentences = 20
	maxOrder     = 60
	maxRefused   = 40
)

func newExplanation(e *checker.Core, r Report, c clock, nodes *nodeHistory) *explanation {
	f := &explanation{
		Key: clip(e.Key, nameRunes), State: clip(e.State, valueRunes), Transactions: len(e.Cast) > 0,
		Parts: clip(textfmt.Enumerate(e.Parts), valueRunes), PorcupinePicture: clip(r.PorcupinePicture, nameRunes),
	}
	if s := clipAll(e.Sentences, sentenceRunes, maxSentences); len(s) > 0 {
		f.Lead, f.Story = s[0], s[1:]
	}
	core := map[int]history.Op{}
	for _, op := range e.Ops {
		core[op.ID] = op
	}
	f.From = max(len(e.Order)-maxOrder, 0) + 1
	labels := viewBuilder{core: e, report: r}
	for _, id := range e.Order[f.From-1:] {
		f.Order = append(f.Order, step{Op: labels.selectionLabel(core[id]), Who: describeClient(core[id])})
	}
	for _, refused := range e.Refused[:min(len(e.Refused), maxRefused)] {
		f.Refused = append(f.Refused, step{
			Op: labels.selectionLabel(refused.Op), Who: describeClient(refused.Op),
			Reason: clipProse(refused.Reason, sentenceRunes),
		})
	}

	f.View, f.Proof = newViolationViews(e, r, c, nodes)
	if f.View != f.Proof {
		f.Folded = textfmt.Count(len(violation.Listed(e))-len(f.View.Bars), "further operation")
	}
	return f
}

// describeClient names the process and the node of an operation.
func describeClient(op history.Op) string {
	text := op.ClientName()
	if op.Node != "" {
		text += " on " + clip(string(op.Node), nameRunes)
	}
	return text
}

// involvement is the role of an operation, or of one of its messages, in the violation. The constants in
// assets/trace.js must match these values.
type involvement uint8

const (
	notInvolved involvement = iota
	inCore
	isCulprit
)

// involved maps the ID of each highlighted operation to isCulprit if it exposed the violation, and to inCore
// otherwise.
func (h *highlights) involved() map[int]involvement {
	by := map[int]involvement{}
	if h != nil {
		for _, op := range h.ops {
			by[op.ID] = inCore
		}
		by[h.culprit.ID] = isCulprit
	}
	return by
}
