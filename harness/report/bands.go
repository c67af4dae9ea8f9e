package report

import (
	"fmt"
	"hash/crc32"
	"math"

	"senkei/history"
)

// band is a horizontal strip that shows how long a fault was active, or how long a node was the leader. The
// drawing of a violation (see violationView) shows bands above the operations.
//
// This file lays out the bands. It also assigns each fault kind the colour, or "tone", that it has throughout
// the page.
type band struct {
	name, text string
	tone       string
	from, to   int     // history positions, clamped to the view
	seen       int     // position at which a fault was confirmed; equals "from" if not known separately
	back       int64   // see Report.Restarted; in microseconds, and 0 unless it is after the healing began
	events     []event // the boundaries that fall inside the view
}

// viewBands returns a band for each leader and each fault that was active between the history positions v.lo
// and v.hi. The leaders' bands come first.
func (v *viewBuilder) viewBands(leaders []history.LeaderChange, faults []history.Span) []band {
	c, lo, hi := v.clock, v.lo, v.hi
	inside := func(b *band, position int, us int64) {
		if position > lo && position < hi {
			b.events = append(b.events, event{position, us})
		}
	}
	var bands []band

	for i, l := range leaders {
		until := history.Never
		var end int64
		if i+1 < len(leaders) {
			until = leaders[i+1].Position
			end = c.at(until, leaders[i+1].Time)
		}
		if l.Position >= hi || until <= lo {
			continue
		}
		b := band{
			name: "leader", tone: "leader", from: max(l.Position, lo), to: min(until, hi),
			text: Leadership{Node: l.Node, Term: l.Term}.label(),
		}
		inside(&b, l.Position, c.at(l.Position, l.Time))
		inside(&b, until, end)
		bands = append(bands, b)
	}
	bands = bands[max(len(bands)-maxViewBands, 0):]
	for _, f := range faults[:min(len(faults), maxViewBands)] {
		if !v.isInView(f) {
			continue
		}
		from, to := c.span(f)
		certain := f.Certain()
		b := band{
			name: clip(f.Kind, 14), tone: toneClass(f.Kind), text: clip(f.Text, nameRunes),
			from: max(f.From, lo), to: min(max(f.To, lo), hi), seen: min(max(certain.From, lo), hi),
		}
		if back := v.report.Restarted[f.From]; back > f.End {
			b.back = back.Microseconds()
		}
		inside(&b, f.From, from)
		inside(&b, certain.From, c.at(certain.From, certain.Start))
		inside(&b, f.To, to)
		bands = append(bands, b)
	}
	return bands
}

// isInView reports whether the fault was active during the drawn operations, or its nodes were not back yet.
func (v *viewBuilder) isInView(f history.Span) bool {
	return f.From < v.hi && (f.To > v.lo || v.report.Restarted[f.From] > max(v.ops[0].Start, 0))
}

// drawBands draws horizontal bars that show who was leader, and below them a bar for each fault. Each fault
// gets its own line.
//
// If Report.Leaderships is set, each leader bar gets its own line too, because they may overlap. Otherwise
// the leader bars come from the history's leader changes. Those never overlap, so they share a line.
func (v *viewBuilder) drawBands() {
	y := v.drawLeaderships(4)
	for i, b := range v.bands {
		sharesLine := i > 0 && b.tone == "leader" && v.bands[i-1].tone == "leader"
		if i > 0 && !sharesLine {
			y += viewBandH
		}
		left, right := v.Left, v.Right
		if b.from > v.lo {
			left = v.axis.at(b.from)
		}
		if b.to < v.hi {
			right = v.axis.at(b.to)
		}
		seen := left
		if b.seen > b.from {
			seen = right
			if b.seen < b.to {
				seen = v.axis.at(b.seen)
			}
			v.Begun = true
		}
		d := viewBand{
			X: left, Begun: seen - left, Y: y, W: max(right-left, 2), H: viewBandH - 4, Tone: b.tone,
			Text: b.text, Shade: b.tone != "leader",
		}
		if back := v.axis.atTime(b.back, v.Left, v.Right); b.back > 0 && back > right {
			d.W, d.Ending = back-left, back-right
			v.Restarting = true
		}
		if !sharesLine {
			d.Name = b.name
		}
		d.TextX = v.bandTextX(left, b.text)
		v.Bands = append(v.Bands, d)
	}
	v.Top = 4
	if n := len(v.Bands); n > 0 {
		v.Top = v.Bands[n-1].Y + viewBandH + 6
	}
}

// bandTextX returns the x coordinate for the label of a band that starts at "left". It keeps the label inside
// the view.
func (v *viewBuilder) bandTextX(left float64, text string) float64 {
	return math.Round(max(min(left+8, v.Right-textWidth(text)), v.Left+8))
}

// tonesMax is the number of fault colours. The style sheet defines them as the classes fault-0 to fault-9.
const tonesMax = 10

// tones gives each fault kind the same colour in every report. Kinds that share a colour rarely
// occur in the same run.
var tones = map[string]int{
	"partition": 0, "kill": 1, "pause": 2, "power": 3, "terminate": 4, "disk": 5, "restart": 6, "member": 7,
	"transfer": 8, "clock": 9,
	"flap": 3, "reset": 4, "clients": 5, "loss": 6, "delay": 7, "bandwidth": 8, "traffic": 9, "duplicate": 1,
	"reorder": 2, "corrupt": 4,
	"cpu": 8, "memory": 5, "replace": 9, "crash": 4, "stall": 6,
}

// toneOf returns the colour index of a fault kind. For an unknown kind, a hash of its name picks the colour.
func toneOf(kind string) int {
	tone, known := tones[kind]
	if !known {
		tone = int(crc32.ChecksumIEEE([]byte(kind)) % tonesMax)
	}
	return tone
}

// toneClass returns the CSS class of a fault kind's colour.
func toneClass(kind string) string { return fmt.Sprintf("fault-%d", toneOf(kind)) }
