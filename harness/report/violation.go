package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/changes"
	"senkei/internal/check/violation"
)

// This file lays out the drawing of a core, which is the small set of operations that proves a violation (see
// checker.Core). The culprit is the operation whose completion exposed the violation. Each operation is drawn as a bar.
// Faults and leaders are drawn as bands above the bars.

// violationView is the layout, in pixels, of the few operations that demonstrate a violation. It is
// computed here instead of in the browser, so that it works without scripts and in print.
type violationView struct {
	Width, Height         float64
	Left, Right, Top, End float64 // edges of the plot; End is the bottom, where the axis is
	Rows                  []viewRow
	Bars                  []viewBar
	Bands                 []viewBand // faults and leaders, above the rows
	Ticks                 []viewTick
	Causes                []viewCause // the edges of the dependency cycle between transactions
	Table                 []coreRow
	Omitted               string // notes for the reader on the operations that are not drawn
	Timed                 bool
	Numbers, Crosses      bool // some bar has such a badge
	SplitClients          bool // some client has several rows
	Begun                 bool // some fault band has a pale left end: its injection took time
	Restarting            bool // some fault band has a pale right end: its nodes took time to come back
	OwnViews              bool // each leader band shows when that node itself believed that it led
	BetweenPolls          bool // some leader band has a pale end: the role changed between two polls
	Transactions          bool // one row per transaction instead of one per client
	Crowded               bool // the labels would be illegible, so a list is shown instead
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

type viewBand struct {
	X, Y, W, H float64
	Begun      float64 // width of the pale left end, before the fault or the leadership was confirmed
	Ending     float64 // width of the pale right end, after the node was last seen to lead, or its restart began
	Tone       string  // "fault-0" … or "leader"
	Name, Text string
	TextX      float64
	Shade      bool // whether the rows below the band are shaded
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
	viewWidth    = 1208.0
	viewGutter   = 128.0
	viewBarH     = 28.0
	viewRowH     = 46.0
	viewBandH    = 24.0
	maxViewOps   = 30
	minViewOps   = 8
	maxViewBands = 8
	charWidth    = 7.4 // width of one character of the 12 px monospaced font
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
	ops    []history.Op
	bands  []band
	badges map[int]string
	core   *checker.Core
	report Report
	clock  clock
	axis   eventAxis
	lo, hi int // history positions of the first and the last drawn event

	decimals int // decimal places of a second needed to distinguish the events
}

// newViolationView lays out the drawing of e, which must be a result of [violation.Shown].
// It returns nil if e has no operations.
func newViolationView(e *checker.Core, r Report, c clock) *violationView {
	if len(e.Ops) == 0 {
		return nil
	}
	view := layOutCore(e, r, c, maxViewOps)
	// If the evidence was not minimized, it holds every operation from the start of the history up to the
	// violation. The early ones rarely matter, so drop them until the drawing is legible.
	for limit := maxViewOps - 1; r.CoreIsPrefix && view.Crowded && limit >= minViewOps; limit-- {
		view = layOutCore(e, r, c, limit)
	}
	return view
}

// layOutCore lays out at most limit operations of a core, which must not be empty.
func layOutCore(e *checker.Core, r Report, c clock, limit int) *violationView {
	s := viewBuilder{
		violationView: &violationView{Timed: c.timed, Transactions: len(e.Cast) > 0}, ops: opsToShow(e, limit),
		core: e, report: r, clock: c,
	}

	// Evidence that has no picture of its own lacks the answers that came after the violation.
	for i, op := range s.ops {
		if whole, found := s.recorded(op); found && op.Outcome == history.Unknown && whole.Outcome == history.OK {
			s.ops[i] = whole
		}
	}

	notes := clipAll(e.Picture.Notes, sentenceRunes, maxNotes)
	if drawn, all := len(s.ops), len(e.Ops)+len(e.Picture.Origins); drawn < all {
		whole := "core"
		if r.CoreIsPrefix {
			whole = "prefix"
		}
		notes = append(notes, fmt.Sprintf("%s of %s operations of the %s are drawn.",
			textfmt.Number(drawn), textfmt.Number(all), whole))
	}
	s.Omitted = strings.Join(notes, " ")
	s.assignBadges()
	s.findBounds()
	leaders := r.History.Leaders
	if len(r.leaderships(c)) > 0 {
		leaders = nil // drawLeaderships shows when each node believed that it led instead
	}
	s.bands = s.viewBands(leaders, s.faults())
	s.layout()
	s.drawBands()
	if s.Transactions {
		s.drawTransactions()
	} else {
		s.drawRows()
	}
	s.drawTicks()
	return s.violationView
}

// faults returns the faults to draw: those of the core, and any others of that time. A fault on another node may explain a
// change of leader.
func (v *viewBuilder) faults() []history.Span {
	faults := slices.Clone(v.core.Faults)
	for _, f := range v.report.History.Faults {
		isListed := slices.ContainsFunc(faults, func(listed history.Span) bool { return listed.From == f.From })
		if v.isInView(f) && !isListed && len(faults) < maxViewBands {
			faults = append(faults, f)
		}
	}
	slices.SortStableFunc(faults, func(a, b history.Span) int { return cmp.Compare(a.From, b.From) })
	return faults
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
	for _, b := range v.bands {
		events = append(events, b.events...)
		if b.tone == "leader" && b.from < b.to {
			needs = append(needs, minDistance{b.from, b.to, textWidth(b.text) + 18})
		}
	}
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
	var with []string
	for element := range op.Out.Value.Elements() {
		with = append(with, string(element))
	}
	without := slices.DeleteFunc(slices.Clone(v.core.Parts), func(part string) bool { return slices.Contains(with, part) })
	text := textfmt.Count(len(slices.Collect(whole.Out.Value.Elements())), "element")
	if len(with) > 0 {
		text += ", with " + clip(strings.Join(with, ", "), valueRunes)
	}
	if len(without) > 0 {
		text += ", without " + clip(strings.Join(without, ", "), valueRunes)
	}
	return label(history.Op{In: op.In}) + " → " + text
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

// Lines returns the bands, grouped by the horizontal line on which they are drawn.
func (v *violationView) Lines() (lines [][]viewBand) {
	for i, b := range v.Bands {
		if i == 0 || b.Y != v.Bands[i-1].Y {
			lines = append(lines, nil)
		}
		lines[len(lines)-1] = append(lines[len(lines)-1], b)
	}
	return lines
}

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

// A fault or a leadership is drawn as a horizontal band. The band is solid where the fault or leadership was
// certainly in effect, and pale at the ends, where we are not sure. SolidWidth returns the width of the solid
// part.
func (b viewBand) SolidWidth() float64 { return max(b.W-b.Begun-b.Ending, 0) }

// The drawing shows each fault or period of leadership as a horizontal band. The right end of the band is pale
// if we are not sure when the period ended. EndingX returns the x coordinate at which the band turns pale.
func (b viewBand) EndingX() float64 { return b.X + b.W - b.Ending }

// ShadeHeight returns the height of the shaded rectangle that shows which operations ran during a fault or a
// leadership. The rectangle reaches from the top of b, the band that labels it, down to the time axis.
func (v *violationView) ShadeHeight(b viewBand) float64 { return v.End - b.Y }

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
