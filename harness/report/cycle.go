package report

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"senkei/checker"
	"senkei/history"
)

// This file draws a violation among transactions. The proof of such a violation is a cycle of transactions in which
// each must come before the next, which is impossible. Each transaction gets a row, and arrows between the rows show
// the cycle.

// viewCause is one arrow in the drawing of a dependency cycle. It leads from one transaction to the next, and
// its label says why the first must come before the second.
type viewCause struct {
	Path, Head   string
	Text         string
	TextX, TextY float64
	Back         bool // set for the arrow that closes the cycle, whose label is right-aligned at TextX
}

const (
	viewLaneH  = 26.0 // height reserved between two rows for an arrow's label
	causeWidth = 7.0  // width of one character in an arrow's label
	causeEnd   = 7.0  // length of an arrow's head
	roleRunes  = 90   // maximum runes in a transaction's description
)

// role returns the name and description of the transaction with the given ID, as they appear in the
// explanation of the violation.
func (v *viewBuilder) role(id int) (role checker.Role, ok bool) {
	at := slices.IndexFunc(v.core.Cast, func(r checker.Role) bool { return r.ID == id })
	if at < 0 {
		return role, false
	}
	role = v.core.Cast[at]
	role.Did = clip(role.Did, roleRunes)
	return role, true
}

// drawTransactions draws a row for each transaction. The cycle's transactions come first and in order, so that
// most arrows lead from one row to the next.
func (v *viewBuilder) drawTransactions() {
	place := func(op history.Op) int {
		at := slices.IndexFunc(v.core.Cycle, func(c checker.Precedence) bool { return c.Before == op.ID })
		if at < 0 {
			return len(v.core.Cycle)
		}
		return at
	}
	ops := slices.Clone(v.ops)
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Compare(place(a), place(b)) })
	bars, y := map[int]viewBar{}, 0.0
	for n, op := range ops {
		y += viewRowH
		role, _ := v.role(op.ID)
		v.Rows = append(v.Rows, viewRow{Y: y - viewRowH/2, Name: role.Name, Sub: clip(describeClient(op), 18)})
		v.drawBar(op, y-viewRowH/2)
		bars[op.ID] = v.Bars[len(v.Bars)-1]
		row := &v.Table[len(v.Table)-1]
		row.Op = role.Name + ": " + role.Did
		row.Label = row.Op
		if n < len(v.core.Cycle) {
			y += viewLaneH * float64(v.labelLinesBelow(n))
		}
	}
	for n, c := range v.core.Cycle {
		v.drawCause(n, bars[c.Before], bars[c.After], clipProse(c.Why, sentenceRunes))
	}
	v.End = y + 6
}

// labelLinesBelow returns how many lines of text to leave free below row n in the drawing of a cycle. The
// lines hold the labels of the arrows between the rows.
func (v *viewBuilder) labelLinesBelow(n int) int {
	switch len(v.core.Cycle) - n {
	case 1: // the last row: its arrow points back up, so the label goes above the row
		return 0
	case 2: // the row before the last: its own arrow's label, and the last row's
		return 2
	default: // the label of the arrow to the next row
		return 1
	}
}

// drawCause draws arrow n of a cycle, with "why" as its label. Arrows run down the left edge of the plot,
// except that the last arrow runs back up the right edge. The labels lie between the two edges, so no arrow
// crosses any text.
func (v *viewBuilder) drawCause(n int, from, to viewBar, why string) {
	const (
		textGap  = 10.0                                // between an arrow and its label
		laneRise = (viewRowH-viewBarH)/2 + viewLaneH/2 // from a bar to the middle of the next lane
	)
	left, right := v.Left+4, v.Right+12
	c := viewCause{Text: why, Back: n == len(v.core.Cycle)-1}
	if c.Back {
		y, tip := to.Y+viewBarH/2, to.X+to.W+1
		c.Path = fmt.Sprintf("M%.1f %.1fH%.1fV%.1fH%.1f", from.X+from.W, from.Y+viewBarH/2, right, y, tip+causeEnd)
		c.Head = fmt.Sprintf("M%.1f %.1fl%.1f -5v10z", tip, y, causeEnd)
		c.TextX, c.TextY = right-textGap, from.Y-laneRise+4
	} else {
		y, tip := to.Y+viewBarH/4, to.X-1
		c.Path = fmt.Sprintf("M%.1f %.1fH%.1fV%.1fH%.1f", from.X, from.Y+viewBarH*3/4, left, y, tip-causeEnd)
		c.Head = fmt.Sprintf("M%.1f %.1fl%.1f -5v10z", tip, y, -causeEnd)
		c.TextX, c.TextY = left+textGap, from.Y+viewBarH+laneRise+4
	}
	if causeWidth*float64(utf8.RuneCountInString(why)) > right-left-2*textGap {
		v.Crowded = true
	}
	v.Causes = append(v.Causes, c)
}
