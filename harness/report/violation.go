package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file lays out the drawing of a core, which is the small set of operations that proves a violation (see
// checker.Core). The culprit is the operation whose completion exposed the violation. Each operation is drawn as a bar.
// The nodes' lanes lie below the bars, and show the faults and the leaders.

// violationView is the layout, in pixels, of the few operations that demonstrate a violation. It is
// computed here instead of in the browser, so that it works without scripts and in print.
type violationView struct {
	Width, Height    float64
	Left, Right, End float64 // edges of the plot; End is the bottom, where the axis is
	Rows             []viewRow
	Bars             []viewBar
	Lanes            []viewLane
	Legend           []stripeStyle // of the lanes
	Ticks            []viewTick
	Causes           []viewCause // the edges of the dependency cycle between transactions
	Table            []coreRow
	Omitted          string // notes for the reader on the operations and nodes that are not drawn
	Timed            bool
	Numbers, Crosses bool // some bar has such a badge
	SplitClients     bool // some client has several rows
	HasPale          bool // some stripe has an uncertain part
	HasAnswers       bool // some lane has marks for its node's answers
	Transactions     bool // one row per transaction instead of one per client
	Crowded          bool // the labels would be illegible, so a list is shown instead
}

type viewRow struct {
	Y         float64 // the middle of the row
	Name, Sub string
}

type viewBar struct {
	X, Y, W, H float64
	Class      string // "read", "write", …; and "culprit", "open", "failed"
	Open       bool   // drawn without an end
	Badge      string // place in the legal order, or "✕" if refused
	Label      string
	LabelX     float64
}

type viewTick struct {
	X      float64
	Text   string // empty where there is no room
	Strong bool
}

// coreRow describes one drawn operation in words, for the table that accompanies the drawing.
type coreRow struct {
	Op, Who, From, To, Outcome string
	Label                      string // Op with a mark for its outcome, for the list that replaces the drawing
	Culprit                    bool
	Bar                        viewBar
}

const (
	viewWidth   = 1208.0
	viewGutter  = 128.0
	viewBarH    = 28.0
	viewRowH    = 36.0
	maxViewOps  = 30
	maxUnfolded = 5   // a proof of so few operations is shown whole at once
	charWidth   = 7.4 // width of one character of the 12 px monospaced font
)

// opsToShow returns at most limit operations of e's picture, in invocation order.
func opsToShow(e *checker.Core, limit int) []history.Op {
	shown := violation.Listed(e)
	shown = shown[:min(len(shown), limit)]
	slices.SortStableFunc(shown, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return shown
}

// trueFirst orders true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}

// viewBuilder holds the working state for laying out a violationView.
type viewBuilder struct {
	*violationView
	ops     []history.Op
	nodes   *nodeHistory
	stripes []stripe // those of the drawn time
	badges  map[int]string
	core    *checker.Core
	report  Report
	clock   clock
	axis    eventAxis
	lo, hi  int // history positions of the first and the last drawn event

	decimals int // decimal places of a second needed to distinguish the events
}

// newViolationViews lays out the drawings of e, which must be a result of [violation.Shown]. The first has the
// operations that the explanation names, so that it fits on the first screen. The second has the whole proof. If that is
// short, both results are the same. They are nil if e has no operations.
func newViolationViews(e *checker.Core, r Report, c clock, nodes *nodeHistory) (named, proof *violationView) {
	if len(e.Ops) == 0 {
		return nil, nil
	}
	layOut := func(limit int, isProof bool) *violationView {
		v := viewBuilder{
			violationView: &violationView{Timed: c.timed, Transactions: len(e.Cast) > 0}, ops: opsToShow(e, limit),
			core: e, report: r, clock: c, nodes: nodes,
		}
		if isProof {
			v.describeProof()
		}
		return v.draw()
	}

	proof = layOut(maxViewOps, true)

	// Each transaction of a cycle is needed to close it, so none is folded away.
	isShort := len(proof.Bars) <= maxUnfolded && !proof.Crowded
	count := countNamed(e)
	if proof.Transactions || isShort || count >= len(proof.Bars) {
		return proof, proof
	}
	return layOut(count, false), proof
}

// countNamed returns how many operations at the head of [violation.Listed] the explanation is about.
func countNamed(e *checker.Core) int {
	named := map[int]bool{e.Culprit.ID: true}
	for _, op := range slices.Concat(e.Named, e.Picture.Origins) {
		named[op.ID] = true
	}

	// The evidence of an early release names none.
	if len(named) == 1 {
		return maxUnfolded
	}
	return len(named)
}

// describeProof adds the badges and notes that hold only for a drawing of the whole proof.
func (v *viewBuilder) describeProof() {
	v.assignBadges()
	for _, note := range clipAll(v.core.Picture.Notes, sentenceRunes, maxNotes) {
		v.addNote(note)
	}

	if drawn, all := len(v.ops), len(v.core.Ops)+len(v.core.Picture.Origins); drawn < all {
		v.addNote(fmt.Sprintf("%s of %s operations of the core are drawn.", textfmt.Number(drawn), textfmt.Number(all)))
	}
}

func (v *viewBuilder) addNote(sentence string) {
	v.Omitted = strings.TrimSpace(v.Omitted + " " + sentence)
}

// draw lays out v.ops, which must not be empty, and the lanes of their time.
func (v *viewBuilder) draw() *violationView {
	// Evidence that has no picture of its own lacks the answers that came after the violation.
	for i, op := range v.ops {
		if whole, found := v.recorded(op); found && op.Outcome == history.Unknown && whole.Outcome == history.OK {
			v.ops[i] = whole
		}
	}

	v.findBounds()
	v.layout()
	if v.Transactions {
		v.drawTransactions()
	} else {
		v.drawRows()
	}
	v.drawLanes()
	v.drawTicks()
	return v.violationView
}

// assignBadges chooses the badge to show on each operation's bar.
//
// The checker records a legal order of operations that cannot be extended (Core.Order). The operations in
// that order are numbered 1, 2 and so on. The operations that cannot legally come next (Core.Refused) are
// marked ✕.
func (v *viewBuilder) assignBadges() {
	v.badges = map[int]string{}
	for _, r := range v.core.Refused {
		v.badges[r.Op.ID] = "✕"
	}
	for i, id := range v.core.Order {
		v.badges[id] = fmt.Sprint(i + 1)
	}
}

// findBounds sets v.lo and v.hi to the history positions of the first and the last event that is drawn.
func (v *viewBuilder) findBounds() {
	v.lo, v.hi = v.ops[0].Invoke, v.ops[0].Invoke
	for _, op := range v.ops {
		v.hi = max(v.hi, op.Invoke)
		if op.Complete != history.Never {
			v.hi = max(v.hi, op.Complete)
		}
	}
}

// layout builds the time axis and sets the width of the drawing.
func (v *viewBuilder) layout() {
	var events []event
	var needs []minDistance
	for _, op := range v.ops {
		from, to := v.clock.op(op)
		events = append(events, event{op.Invoke, from})
		end := v.hi
		if op.Complete != history.Never {
			events = append(events, event{op.Complete, to})
			end = op.Complete
		}
		if end > op.Invoke {
			needs = append(needs, minDistance{op.Invoke, end, v.barWidth(op)})
		}
	}

	byTime := func(a, b event) int { return cmp.Compare(a.us, b.us) }
	v.selectStripes(slices.MinFunc(events, byTime).us, slices.MaxFunc(events, byTime).us)
	events = append(events, v.stripeEvents()...)

	v.Left = viewGutter
	v.axis = newEventAxis(events, needs, v.Left+22, viewWidth-v.Left-70)
	for v.decimals = 3; v.decimals < 6 && v.hasAmbiguousTimes(v.decimals); v.decimals++ {
	}
	v.Right = v.axis.last() + 30
	for _, op := range v.ops {
		if op.Complete == history.Never {
			v.Right = max(v.Right, v.axis.at(op.Invoke)+v.barWidth(op)+16)
		}
	}
	v.Right = math.Round(v.Right)
	v.Width = v.Right + 18
	v.Crowded = v.Width > viewWidth*4/3
}

// barWidth is the room that a bar needs for its badge and its label.
func (v *viewBuilder) barWidth(op history.Op) float64 {
	w := textWidth(v.label(op)) + 22
	if v.badges[op.ID] != "" {
		w += 22
	}
	return w
}

// label returns the text of an operation's bar, with a suffix if it failed or did not complete.
func (v *viewBuilder) label(op history.Op) string {
	role, isTransaction := v.role(op.ID)
	switch {
	case isTransaction:
		return role.Did
	case op.IsGone():
		return v.resultLabel(op) + ": data gone"
	case op.Outcome == history.Failed:
		return v.resultLabel(op) + " failed"
	case op.Outcome == history.Unknown:
		return v.resultLabel(op) + ", outcome unknown"
	case op.In.F == history.CAS && !op.Out.Swapped:
		return v.resultLabel(op) + ": refused"
	default:
		return v.resultLabel(op)
	}
}

// resultLabel describes op and its result. It names the key if the drawing has several, and the revision if the
// explanation argues with revisions.
func (v *viewBuilder) resultLabel(op history.Op) string {
	if op.In.F == history.Follow {
		return followLabel(op)
	}

	text := v.selectionLabel(op)
	hasOtherKey := func(other history.Op) bool { return other.In.Key != op.In.Key && other.In.Key != "" }
	if op.In.Key != "" && !op.In.F.SpansKeys() && slices.ContainsFunc(v.ops, hasOtherKey) {
		text = clip(history.ShowKey(op.In.Key), nameRunes) + ": " + text
	}
	namesRevision := func(sentence string) bool { return strings.Contains(sentence, "revision") }
	if op.Out.Revision != 0 && slices.ContainsFunc(v.core.Sentences, namesRevision) {
		text += fmt.Sprintf(" (revision %d)", op.Out.Revision)
	}
	return text
}

// followLabel describes one step of a lasting watch, as in "watch 2 after 40 → 41: k1 = 7, 43: k2 = nothing".
func followLabel(op history.Op) string {
	cursor := op.In.Value.Cursor()
	text := fmt.Sprintf("watch %d after %d", cursor.Watch, cursor.After)
	if op.Outcome != history.OK {
		return text
	}

	var events []string
	for e := range changes.Events(op.Out.Value) {
		if e.IsProgress {
			events = append(events, fmt.Sprintf("progress to %d", e.Revision))
		} else {
			events = append(events, fmt.Sprintf("%d: %s = %s", e.Revision, history.ShowKey(e.Key), e.Value))
		}
	}
	if op.Out.Revision != 0 {
		events = append(events, fmt.Sprintf("oldest revision %d", op.Out.Revision))
	}
	return text + " → " + clip(cmp.Or(strings.Join(events, ", "), "no change"), valueRunes)
}

// selectionLabel is like the function label. But if the core shows only some elements of op's result, it describes the
// whole result, as in "read → 72 elements, without 23". The selected elements alone would look like a small collection.
func (v *viewBuilder) selectionLabel(op history.Op) string {
	whole, found := v.recorded(op)
	isSelection := len(v.core.Parts) > 0 && found && whole.Out.Value != op.Out.Value
	if !isSelection || op.In.F == history.Txn || !op.Out.Value.IsList() {
		return label(op)
	}
	size := len(slices.Collect(whole.Out.Value.Elements()))
	summary := violation.SummarizeResult(size, op.Out.Value, v.core.Parts)
	return label(history.Op{In: op.In}) + " → " + clip(summary, 3*valueRunes)
}

// recorded returns an operation of the core as the full history has it.
func (v *viewBuilder) recorded(op history.Op) (whole history.Op, found bool) {
	ops := v.report.History.Ops
	at, found := slices.BinarySearchFunc(ops, op.ID, func(o history.Op, id int) int { return cmp.Compare(o.ID, id) })
	if !found || ops[at].Process != op.Process {
		return history.Op{}, false
	}
	return ops[at], true
}

// textWidth estimates the width of monospaced text, allowing for wide non-ASCII characters.
func textWidth(s string) float64 {
	wide := len(s) - utf8.RuneCountInString(s)
	return charWidth * float64(min(utf8.RuneCountInString(s)+wide/2, 2*utf8.RuneCountInString(s)))
}

// The methods below do arithmetic for the template, which has no operators.

// Span is the width of the plot.
func (v *violationView) Span() float64 { return v.Right - v.Left }

// Why returns the text that explains one edge of a dependency cycle: the edge from the nth transaction to the
// next.
func (v *violationView) Why(n int) string {
	switch {
	case n >= len(v.Causes):
		return ""
	case n == len(v.Causes)-1:
		return "↑ " + v.Causes[n].Text
	default:
		return "↓ " + v.Causes[n].Text
	}
}

// Add returns a coordinate plus an offset.
func (v *violationView) Add(coordinate, offset float64) float64 { return coordinate + offset }

// OpenPath returns the SVG path that outlines the bar of an operation that never completed. The outline is
// open on the right.
func (v *violationView) OpenPath(b viewBar) string {
	return fmt.Sprintf("M%.1f %.1fH%.1fa4 4 0 0 0 -4 4v%.1fa4 4 0 0 0 4 4H%.1f", b.X+b.W, b.Y, b.X+4, b.H-8, b.X+b.W)
}

// Arrow returns the SVG path of an arrowhead at the right end of bar b. The arrowhead shows that the
// operation never completed.
func (v *violationView) Arrow(b viewBar) string {
	return fmt.Sprintf("M%.1f %.1fl7 7l-7 7", b.X+b.W+3, b.Y+b.H/2-7)
}
