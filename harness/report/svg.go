package report

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strings"

	"senkei/harness/record"
	"senkei/history"
)

// Dimensions of a drawing, in pixels.
const (
	lineHeight  = 19
	headHeight  = 34
	timeWidth   = 62
	columnWidth = 280
)

// familyColours holds the colour of each family of messages. The colours match those of the HTML report when
// it is printed.
var familyColours = [...]string{
	otherFamily: "#59616b", electionFamily: "#7b3fa0", replicationFamily: "#3f73b5", clientFamily: "#2c7a4b",
}

const brokenColour = "#c4122f"

// Drawing renders a trace as a standalone SVG, for pages without scripts. Time runs downwards, and each
// client and node has a column. Sends and arrivals are evenly spaced, so that events close in time stay
// legible. Pre-votes and heartbeats are omitted.
func Drawing(nodes []history.NodeID, t *record.Trace) string {
	// Each client and node gets a column, in the same order as the rows of the HTML report's diagram.
	d := drawing{columns: drawnRows(t, nodes, nil)}
	columnOf := map[party]int{}
	for i, p := range d.columns {
		columnOf[p] = i
	}
	for _, e := range traceEventsOf(t, columnOf, nil) {
		if isSignificant(e) {
			d.ends = append(d.ends, endpoint{e, e.at, false})
			if e.arrives() {
				d.ends = append(d.ends, endpoint{e, e.arrived, true})
			}
		}
	}
	slices.SortStableFunc(d.ends, func(a, b endpoint) int { return cmp.Compare(a.time, b.time) })
	width, height := timeWidth+columnWidth*len(d.columns), headHeight+lineHeight*(len(d.ends)+2)
	d.printf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%d" font-family="sans-serif" font-size="11">`,
		width, height, width)
	d.printf(`<rect width="%d" height="%d" fill="#fff"/>`, width, height)
	for i, p := range d.columns {
		d.printf(`<text x="%d" y="18" font-size="13" font-weight="bold" text-anchor="middle">%s</text>`, x(i),
			html.EscapeString(p.name()))
		d.printf(`<path d="M%d %dV%d" stroke="#c9c6be"/>`, x(i), headHeight-10, height-lineHeight)
	}
	if len(d.ends) > 0 {
		for _, s := range spansOf(t, columnOf, d.ends[0].time, d.ends[len(d.ends)-1].time) {
			d.span(s)
		}
	}
	d.events()
	d.printf(`</svg>`)
	return d.out.String()
}

// drawing is an SVG under construction.
type drawing struct {
	out, texts strings.Builder
	columns    []party
	ends       []endpoint // sorted by time, one per line
}

// endpoint is the send or the arrival of a message, or a local event.
type endpoint struct {
	traceEvent
	time    int64
	arrival bool
}

// isSignificant reports whether an event is drawn. Routine traffic, such as pre-votes and heartbeats, is not.
func isSignificant(e traceEvent) bool {
	switch e.Kind {
	case "PreVote", "PreVoteReply", "pre-candidate", "follower", "note":
		return false
	case "Append":
		return strings.HasPrefix(e.Text, "entries")
	case "AppendReply":
		return !e.repeat
	default:
		return true
	}
}

func (d *drawing) printf(format string, args ...any) { fmt.Fprintf(&d.out, format+"\n", args...) }

// x returns the horizontal centre of the given column, in pixels.
func x(column int) int { return timeWidth + 20 + columnWidth*column }

// y returns the vertical centre of the given line, in pixels.
func y(line int) int { return headHeight + lineHeight*line + lineHeight/2 }

// span draws a bar along a node's column, for a period in which the node was the leader, down or paused.
func (d *drawing) span(s span) {
	after := func(at int64) int { return slices.IndexFunc(d.ends, func(e endpoint) bool { return e.time >= at }) }
	colour := map[string]string{"leader": "#e4d3f0", "down": "#dcdddf", "paused": "#f5e6c4"}[s.Kind]
	from, to := y(after(s.From)), y(after(s.To))
	d.printf(`<rect x="%d" y="%d" width="10" height="%d" fill="%s"/>`, x(s.Row)-5, from, to-from+lineHeight/2, colour)
}

// events draws the messages and local events. Labels come last, so that arrows do not cover them.
func (d *drawing) events() {
	left := map[history.TraceEvent]int{} // y coordinate of each message's send
	shown := int64(-1)
	for line, e := range d.ends {
		from, at := x(e.row), y(line)
		if ms := (e.time + 500) / 1000; ms != shown {
			shown = ms
			d.text(4, at+4, "start", familyColours[otherFamily], fmt.Sprintf("%d ms", ms))
		}
		side, anchor := 8, "start"
		if e.to >= 0 && e.to < e.row {
			side, anchor = -8, "end"
		}
		colour, says := familyColours[e.family], e.Kind+": "+clip(e.Text, 60)
		switch {
		case e.arrival:
			d.arrow(from, left[e.TraceEvent], x(e.to), at, colour)
		case e.to < 0:
			d.localEvent(e, from, at)
		case e.Lost != "":
			d.printf(`<path d="M%d %dh%d" stroke="%s" stroke-dasharray="3 2"/>`, from, at, 2*side, brokenColour)
			d.text(from+3*side, at+4, anchor, brokenColour, "✗ "+says)
		default:
			left[e.TraceEvent] = at
			d.text(from+side, at-3, anchor, colour, says)
		}
	}
	d.out.WriteString(d.texts.String())
}

// localEvent draws an event within one node, such as a crash, as a labelled dot at (dotX, dotY).
//
// A violation gets a ✗ beside its dot. Its text goes below the diagram, where there is more room.
func (d *drawing) localEvent(e endpoint, dotX, dotY int) {
	colour := familyColours[otherFamily]
	if slices.Contains([]string{"crash", "power", "pause", "fault", record.ViolationMoment}, e.Kind) {
		colour = brokenColour
	}
	d.printf(`<circle cx="%d" cy="%d" r="4" fill="%s"/>`, dotX, dotY, colour)
	if e.Kind == record.ViolationMoment {
		d.text(dotX+8, dotY+3, "start", colour, "✗")
		d.text(timeWidth, y(len(d.ends))+14, "start", colour, "✗ "+d.columns[e.row].name()+": "+clip(e.Text, 200))
		return
	}
	d.text(dotX+8, dotY+3, "start", colour, clip(e.Text, 50))
}

// text adds a label with a white outline, drawn on top of all lines.
func (d *drawing) text(x, y int, anchor, colour, text string) {
	fmt.Fprintf(&d.texts, `<text x="%d" y="%d" text-anchor="%s" fill="%s" stroke="#fff" stroke-width="3" paint-order="stroke">%s</text>`+"\n",
		x, y, anchor, colour, html.EscapeString(text))
}

// arrow draws a message, with a tip where it arrives.
func (d *drawing) arrow(fromX, fromY, toX, toY int, colour string) {
	back := 7
	if toX > fromX {
		back = -7
	}
	d.printf(`<path d="M%d %dL%d %d" stroke="%s"/><path d="M%d %dl%d -4v8z" fill="%s"/>`, fromX, fromY, toX, toY,
		colour, toX, toY, back, colour)
}
