package report

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
)

// This file draws the rows, the operations' bars and the axis ticks of the violation drawing. See
// violation.go for the overall layout and the terms, and cycle.go for the rows of transactions.

// drawRows draws one row per process and node, in the order of their first operations. A process may change its node.
func (v *viewBuilder) drawRows() {
	type session struct {
		process history.Process
		node    history.NodeID
	}
	rows := map[session]float64{}
	var y float64
	for _, op := range v.ops {
		s := session{op.Process, op.Node}
		if _, ok := rows[s]; !ok {
			y += viewRowH
			rows[s] = y - viewRowH/2
			row := v.row(op, rows[s])
			v.SplitClients = v.SplitClients || slices.ContainsFunc(v.Rows, func(r viewRow) bool { return r.Name == row.Name })
			v.Rows = append(v.Rows, row)
		}
		v.drawBar(op, rows[s])
	}
	v.End = y + 6
}

// row returns the row at height y for op's process, labelled with the client and the node.
func (v *viewBuilder) row(op history.Op, y float64) viewRow {
	return viewRow{Y: y, Name: clip(op.ClientName(), nameRunes), Sub: clip(strings.TrimSpace(op.On()), 17)}
}

// drawBar draws op as a bar centred at height y. It also adds op to the table that lists the drawn operations
// in words.
func (v *viewBuilder) drawBar(op history.Op, y float64) {
	b := viewBar{
		X: v.axis.at(op.Invoke), Y: y - viewBarH/2, H: viewBarH,
		Class: funcClass(op.In.F), Badge: v.badges[op.ID], Label: v.label(op),
		Open: op.Complete == history.Never,
	}
	b.W = v.Right - b.X
	if !b.Open {
		b.W = v.axis.at(op.Complete) - b.X
	}
	b.LabelX = b.X + 11
	if b.Badge != "" {
		b.LabelX = b.X + 31
		v.Crosses = v.Crosses || b.Badge == "✕"
		v.Numbers = v.Numbers || b.Badge != "✕"
	}
	culprit := v.isCulprit(op)
	switch {
	case culprit:
		b.Class = "culprit"
	case op.Outcome == history.Failed:
		b.Class = "failed"
	case b.Open:
		b.Class = "unknown"
	}
	v.Bars = append(v.Bars, b)

	from, to := v.clock.op(op)
	row := coreRow{
		Op: v.resultLabel(op), Label: b.Label, Who: describeClient(op), From: v.clock.stamp(from, v.decimals),
		To: v.clock.stamp(to, v.decimals), Outcome: outcomes[op.Outcome], Culprit: culprit, Bar: b,
	}
	if op.Err != "" {
		row.Outcome += ": " + clip(op.Err, nameRunes)
	}
	if op.IsGone() {
		row.Outcome = "was told that the data is gone"
	}
	v.Table = append(v.Table, row)
}

// isCulprit reports whether op is the culprit, which is the one operation that exposed the violation. A cycle of
// transactions has no culprit.
func (v *viewBuilder) isCulprit(op history.Op) bool {
	return op.ID == v.core.Culprit.ID && len(v.core.Cycle) == 0
}

// funcClass returns the CSS class of an operation type.
func funcClass(f history.Func) string {
	if f == history.Read || f == history.Write {
		return string(f)
	}
	return "other"
}

// outcomes holds the display name of each outcome.
var outcomes = [...]string{history.OK: "ok", history.Failed: "failed", history.Unknown: "unknown"}

// drawTicks adds a tick to the axis for each invocation and completion. A tick is labelled with its time if there is
// room. The culprit's ticks get their labels first.
func (v *viewBuilder) drawTicks() {
	type mark struct {
		x      float64
		us     int64
		strong bool
	}
	var marks []mark
	for _, op := range v.ops {
		from, to := v.clock.op(op)
		culprit := v.isCulprit(op)
		marks = append(marks, mark{v.axis.at(op.Invoke), from, culprit})
		if op.Complete != history.Never {
			marks = append(marks, mark{v.axis.at(op.Complete), to, culprit})
		}
	}
	slices.SortStableFunc(marks, func(a, b mark) int {
		return cmp.Or(trueFirst(a.strong, b.strong), cmp.Compare(a.x, b.x))
	})
	room := textWidth(v.clock.stamp(marks[0].us, v.decimals)) + 8
	for _, m := range marks {
		t := viewTick{X: m.x, Strong: m.strong}
		if !slices.ContainsFunc(v.Ticks, func(o viewTick) bool {
			return o.Text != "" && max(o.X-m.x, m.x-o.X) < room
		}) {
			t.Text = v.clock.stamp(m.us, v.decimals)
		}
		v.Ticks = append(v.Ticks, t)
	}
}

// hasAmbiguousTimes reports whether two different event times would look the same if printed with the given number of
// decimals.
func (v *viewBuilder) hasAmbiguousTimes(decimals int) bool {
	for i := 1; i < len(v.axis.events); i++ {
		a, b := v.axis.events[i-1].us, v.axis.events[i].us
		if a != b && v.clock.stamp(a, decimals) == v.clock.stamp(b, decimals) {
			return true
		}
	}
	return false
}
