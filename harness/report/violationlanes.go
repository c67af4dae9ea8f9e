package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file draws the nodes' lanes below the operations of a violation, on the same axis. See lanes.go for the terms.

type viewLane struct {
	Name       string
	Y, H       float64
	IsInvolved bool // one of the drawn operations went to this node
	IsFaulty   bool // this node broke a rule of the simulator
	Stripes    []viewStripe
	Served     string // an SVG path, with a mark wherever the node answered a client
	Summary    string // the stripes in words, for the list that replaces the drawing
}

type viewStripe struct {
	Class          stripeClass
	X, Y, W, H     float64
	SolidX, SolidW float64 // the part that is certain
	Title          string  // shown to the pointer
	Label          string  // empty where there is no room
	LabelX         float64
	LabelW         float64 // of the plain ground below a label; 0 if the label stands beside the stripe
}

const (
	trackHeight  = 16.0
	servedHeight = 4.0
	laneGap      = 5.0
	laneCharSize = 6.7 // width of one character of a stripe's label

	maxViewLanes   = 8 // for seven nodes and anyNodeLane; more only if more nodes are involved
	maxViewStripes = 300
	// maxStripeEvents bounds the beginnings and ends of stripes that get room of their own on the axis. The others are
	// interpolated, so that a long run's faults cannot crowd out the operations.
	maxStripeEvents = 12
)

// selectStripes keeps the latest stripes that overlap the time [from, to].
func (v *viewBuilder) selectStripes(from, to int64) {
	for _, s := range v.nodes.stripes {
		if s.From <= to && s.To >= from {
			v.stripes = append(v.stripes, s)
		}
	}

	if excess := len(v.stripes) - maxViewStripes; excess > 0 {
		v.stripes = v.stripes[excess:]
		v.addNote("Faults and leaders from before " + v.clock.stamp(v.stripes[0].From, 3) + " are not drawn.")
	}
}

// stripeEvents returns the latest events at which a stripe begins or ends between the drawn operations.
func (v *viewBuilder) stripeEvents() (events []event) {
	for _, s := range v.stripes {
		for _, e := range s.bounds {
			if v.lo < e.position && e.position < v.hi {
				events = append(events, e)
			}
		}
	}

	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(a.position, b.position) })
	events = slices.Compact(events)
	return events[max(len(events)-maxStripeEvents, 0):]
}

// drawLanes draws the lanes from v.End downwards, and moves v.End below them.
func (v *viewBuilder) drawLanes() {
	// A stripe may touch the drawn time, and yet precede or follow all its events.
	v.stripes = slices.DeleteFunc(v.stripes, func(s stripe) bool {
		return v.x(s.bounds[3]) <= v.Left || v.x(s.bounds[0]) >= v.Right
	})
	lanes := v.selectLanes(arrangeLanes(v.nodes.nodes, v.stripes, true))

	for _, l := range lanes {
		drawn := viewLane{
			Name: l.ShortName, Y: v.End, H: float64(max(l.Tracks, 1))*trackHeight + servedHeight,
			IsInvolved: v.isInvolved(l.node), IsFaulty: v.isFaulty(l.node), Summary: summarize(l),
		}
		for _, s := range l.Stripes {
			drawn.Stripes = append(drawn.Stripes, v.drawStripe(l, s, drawn.Y))
		}

		// A brief stripe is drawn wider than it is, and must not vanish below its neighbour.
		slices.SortStableFunc(drawn.Stripes, func(a, b viewStripe) int { return cmp.Compare(b.W, a.W) })
		v.Lanes = append(v.Lanes, drawn)
		v.End += drawn.H + laneGap
	}

	v.markAnswers(lanes)
	v.Legend = stylesOf(v.stripes)
	v.Height = v.End + 24
}

func (v *viewBuilder) isInvolved(n history.NodeID) bool {
	return n != "" && slices.ContainsFunc(v.ops, func(op history.Op) bool { return op.Node == n })
}

// isFaulty reports whether n broke a rule of the simulator. A drawing of operations is about them, and marks no node.
func (v *viewBuilder) isFaulty(n history.NodeID) bool {
	return n != "" && len(v.ops) == 0 && n == v.report.Trace.MarkedNode()
}

// selectLanes leaves out the lanes of a large cluster on which nothing happens, and then those of further bystanders.
func (v *viewBuilder) selectLanes(lanes []lane) []lane {
	all := len(lanes) + v.nodes.omitted
	isBystander := func(l lane) bool { return l.node != "" && !v.isInvolved(l.node) && !v.isFaulty(l.node) }
	if len(lanes) > maxViewLanes {
		lanes = slices.DeleteFunc(lanes, func(l lane) bool { return isBystander(l) && len(l.Stripes) == 0 })
	}
	for i := len(lanes) - 1; i >= 0 && len(lanes) > maxViewLanes; i-- {
		leads := slices.ContainsFunc(lanes[i].Stripes, func(s stripe) bool { return s.Class == classLeader })
		if isBystander(lanes[i]) && !leads {
			lanes = slices.Delete(lanes, i, i+1)
		}
	}

	if len(lanes) < all {
		v.addNote("The picture leaves out " + textfmt.Count(all-len(lanes), "other node") + ".")
	}
	return lanes
}

// drawStripe draws the stripe s of lane l, whose top is at the height y.
func (v *viewBuilder) drawStripe(l lane, s stripe, y float64) viewStripe {
	const minWidth, padding = 3, 5

	from, seen, lastSeen, to := v.x(s.bounds[0]), v.x(s.bounds[1]), v.x(s.bounds[2]), v.x(s.bounds[3])
	d := viewStripe{
		Class: s.Class, X: from, Y: y + float64(s.Track)*trackHeight, W: max(to-from, minWidth), H: trackHeight - 1,
		SolidX: seen, SolidW: max(lastSeen-seen, 0),
		Title: fmt.Sprintf("%s, from %s to %s", s.Text, v.clock.stamp(s.From, 3), v.clock.stamp(s.To, 3)),
	}
	if to-from <= minWidth {
		d.SolidX, d.SolidW = d.X, d.W
	}
	v.HasPale = v.HasPale || d.SolidW < d.W

	// The label stands where the stripe begins. If the fault had yet to take effect there, the node may still answer.
	if pending, ok := pendingLabels[s.Labels[0]]; ok && seen-from >= laneTextWidth(s.Labels[0]) {
		s.Labels = []string{pending}
	}

	d.Label, d.LabelX = fittingLabel(s, d.W-2*padding), d.X+padding
	if d.Label != "" {
		d.LabelW = laneTextWidth(d.Label) + 2*padding - 2
		return d
	}

	// The label may stand beside the stripe, up to the next one on its track.
	next := v.Right
	for _, other := range l.Stripes {
		if other.Track == s.Track && other.To > s.To {
			next = min(next, v.x(other.bounds[0]))
		}
	}
	d.LabelX = d.X + d.W + 3
	d.Label = fittingLabel(s, min(next-d.LabelX-padding, 12*laneCharSize))
	return d
}

// fittingLabel returns the longest label of s that is at most so wide, or "".
func fittingLabel(s stripe, width float64) string {
	for _, label := range s.Labels {
		if laneTextWidth(label) <= width {
			return label
		}
	}
	return ""
}

func laneTextWidth(text string) float64 { return math.Ceil(textWidth(text) * laneCharSize / charWidth) }

// summarize lists what happened in a lane in the order of time, as in "leader, term 2; paused".
func summarize(l lane) string {
	const most, labelWidth = 6, 60 * laneCharSize

	var texts []string
	for _, s := range slices.SortedStableFunc(slices.Values(l.Stripes), compareStripes) {
		label := cmp.Or(fittingLabel(s, labelWidth), s.Labels[0])
		texts = append(texts, strings.TrimPrefix(label, l.Name+" "))
	}

	texts = slices.Compact(texts)
	if len(texts) > most {
		texts = append([]string{"…"}, texts[len(texts)-most:]...)
	}
	return strings.Join(texts, "; ")
}

// markAnswers fills in the field Served of v.Lanes, which were drawn from the given lanes.
func (v *viewBuilder) markAnswers(lanes []lane) {
	const markWidth = 2
	if len(lanes) == 0 { // spares a pass over the history, as for the bug report's list
		return
	}

	marks := map[history.NodeID][]bool{}
	for _, l := range lanes {
		marks[l.node] = make([]bool, int(v.Right/markWidth)+1)
	}
	first, last := v.axis.events[0], v.axis.events[len(v.axis.events)-1]
	for i := range v.report.History.Ops {
		op := &v.report.History.Ops[i]
		answer := event{op.Complete, v.clock.at(op.Complete, op.End)}
		isInView := first.us <= answer.us && answer.us <= last.us && v.lo <= op.Complete && op.Complete <= v.hi
		if isInView && op.Node != "" && wasServed(op) && marks[op.Node] != nil {
			marks[op.Node][int(v.x(answer)/markWidth)] = true
		}
	}

	// Adjacent marks become one stroke.
	for i, l := range lanes {
		var path strings.Builder
		y, isMarked := v.Lanes[i].Y+v.Lanes[i].H-servedHeight/2, marks[l.node]
		for from := 0; from < len(isMarked); from++ {
			to := from
			for to < len(isMarked) && isMarked[to] {
				to++
			}
			if to > from {
				fmt.Fprintf(&path, "M%d %gh%d", from*markWidth, y, (to-from)*markWidth)
			}
			from = to
		}
		v.Lanes[i].Served = path.String()
		v.HasAnswers = v.HasAnswers || path.Len() > 0
	}
}

// x returns the x coordinate of an event, which need not be on the axis.
func (v *viewBuilder) x(e event) float64 { return v.axis.place(e, v.Left, v.Right) }

// failureLookBack is how much of the time before a failure [newFailureView] shows, at least.
const failureLookBack = 10 * time.Second

// newFailureView draws the lanes alone, for a violation that no operations prove, such as a store that never serves
// again. It returns nil if there is nothing to draw.
func newFailureView(r Report, c clock, nodes *nodeHistory, answers *nodeAnswers) *violationView {
	if r.Verdict.Status != checker.Invalid || !c.timed || len(nodes.stripes) == 0 {
		return nil
	}

	// Without a known moment, the failure may have come about at any time. A simulated cluster may also have been
	// given up on long after its history ended.
	from, to, hasMoment := int64(0), c.end, false
	if r.Facts != nil && r.Facts.Window != nil && r.Facts.Window.To > 0 {
		window := r.Facts.Window
		latest := c.end
		if r.traits().InProcess {
			latest += failureLookBack.Microseconds()
		}
		if hasMoment = window.To.Microseconds() <= latest; hasMoment {
			to = window.To.Microseconds()
		}
		from = max(min(window.From.Microseconds(), to-failureLookBack.Microseconds()), 0)
	}

	// The margin shows what followed the failure. A simulation goes on after the last event of its history, which is
	// often the very crash or election that explains the failure.
	end := to + (to-from)/10
	if r.traits().InProcess && end > c.end {
		c.end, r.History.Faults = end, prolongUnhealed(r.History.Faults, end)
		nodes = newNodeHistory(r, c, answers)
	}
	end = min(end, c.end)

	// An axis of only two events is linear.
	v := viewBuilder{violationView: &violationView{Timed: true}, report: r, clock: c, nodes: nodes, lo: -2, hi: history.Never - 1}
	v.Left, v.Right, v.Width = viewGutter/2, viewWidth-30, viewWidth
	v.axis = eventAxis{events: []event{{v.lo, from}, {v.hi, end}}, x: []float64{v.Left, v.Right}}
	v.selectStripes(from, end)
	v.drawLanes()

	step := bucketWidth(end-from, 12)
	decimals := max(6-int(math.Log10(float64(step))), 0)
	for us := (from + step - 1) / step * step; us <= end; us += step {
		v.Ticks = append(v.Ticks, viewTick{X: v.x(eventAt(us)), Text: c.stamp(us, decimals)})
	}
	if slices.ContainsFunc(v.Lanes, func(l viewLane) bool { return l.IsFaulty }) {
		v.addNote("✕: the node that failed the check.")
	}
	v.addNote("The lanes reach from " + c.stamp(from, 1) + " to " + c.stamp(end, 1) + ".")
	if hasMoment {
		v.markFailure(to)
	}
	return v.violationView
}

// prolongUnhealed returns a copy of faults in which those that never ended last until end, in microseconds.
func prolongUnhealed(faults []history.FaultInterval, end int64) []history.FaultInterval {
	faults = slices.Clone(faults)
	for i, f := range faults {
		if f.To == history.Never {
			faults[i].End = time.Duration(end) * time.Microsecond
		}
	}
	return faults
}

// markFailure adds a strong tick, and removes the labels of other ticks that would run into its label.
func (v *viewBuilder) markFailure(us int64) {
	failure := viewTick{X: v.x(eventAt(us)), Text: v.clock.stamp(us, 3), Strong: true}
	for i, t := range v.Ticks {
		if math.Abs(t.X-failure.X) < laneTextWidth(failure.Text) {
			v.Ticks[i].Text = ""
		}
	}
	v.Ticks = append(v.Ticks, failure)
	v.addNote("The failure was complete at " + failure.Text + ".")
}

// ListedTicks returns the ticks for the list that replaces the drawing on a narrow screen: the failure, and as many of
// the others as have room. A list of operations needs none, because it gives the times of each.
func (v *violationView) ListedTicks() (ticks []viewTick) {
	if len(v.Bars) > 0 {
		return nil
	}

	gap := v.Span() / 5
	for _, t := range v.Ticks {
		isNear := func(other viewTick) bool { return math.Abs(other.X-t.X) < gap }
		isNearFailure := slices.ContainsFunc(v.Ticks, func(other viewTick) bool { return other.Strong && isNear(other) })
		if t.Strong || !isNearFailure && !slices.ContainsFunc(ticks, isNear) {
			ticks = append(ticks, t)
		}
	}
	return ticks
}

// Percent returns a width as a share of the plot's width, for the list that replaces the drawing.
func (v *violationView) Percent(width float64) string {
	return fmt.Sprintf("%.2f%%", 100*width/v.Span())
}

// PercentAt is like Percent, for an x coordinate.
func (v *violationView) PercentAt(x float64) string { return v.Percent(x - v.Left) }

// NameY returns the baseline of a lane's name.
func (l viewLane) NameY() float64 { return l.Y + l.H/2 + 4 }

// Below returns how far a stripe lies below the top of its lane.
func (s viewStripe) Below(l viewLane) float64 { return s.Y - l.Y }
