package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"senkei/checker"
	"senkei/history"
)

// viewCause is an arrow from one transaction of a cycle to the next one, with the reason for their order.
type viewCause struct {
	Path, Head   string
	Text         string
	TextX, TextY float64
}

const (
	viewLaneH  = 26.0 // of the reason of one arrow, between two rows
	causeWidth = 7.0  // width of a character of the reasons
	causeEnd   = 7.0  // length of an arrow's head
	viewCast   = 90   // runes of what a transaction did
)

// role returns how a sentence names a transaction, and what that did.
func (s *sketch) role(id int) (role checker.Role, ok bool) {
	at := slices.IndexFunc(s.e.Cast, func(r checker.Role) bool { return r.ID == id })
	if at < 0 {
		return role, false
	}
	role = s.e.Cast[at]
	role.Did = clip(role.Did, viewCast)
	return role, true
}

// drawTransactions draws a row for each transaction. The cycle's transactions come first and in order, so that
// most arrows lead from one row to the next.
func (s *sketch) drawTransactions() {
	place := func(op history.Op) int {
		at := slices.IndexFunc(s.e.Cycle, func(c checker.Precedence) bool { return c.Before == op.ID })
		if at < 0 {
			return len(s.e.Cycle)
		}
		return at
	}
	ops := slices.Clone(s.ops)
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Compare(place(a), place(b)) })
	bars, y := map[int]viewBar{}, s.Top
	for n, op := range ops {
		y += viewRowH
		role, _ := s.role(op.ID)
		s.Rows = append(s.Rows, viewRow{Y: y - viewRowH/2, Name: role.Name, Sub: clip(who(op), 18)})
		s.drawBar(op, y-viewRowH/2)
		bars[op.ID] = s.Bars[len(s.Bars)-1]
		s.Table[len(s.Table)-1].Op = role.Name + ": " + role.Did
		if n < len(s.e.Cycle) {
			y += viewLaneH * float64(s.lanes(n))
		}
	}
	for n, c := range s.e.Cycle {
		s.drawCause(n, bars[c.Before], bars[c.After], clip(c.Why, sentenceRunes))
	}
	s.End = y + 8
	s.Height = s.End + 34
}

// lanes is how many reasons stand below the nth row of a cycle.
func (s *sketch) lanes(n int) int {
	switch {
	case len(s.e.Cycle) > 2:
		return 1
	case n == 0:
		return len(s.e.Cycle)
	default:
		return 0
	}
}

// drawCause draws the nth arrow of a cycle. The last one of a long cycle leads back to the first row, right of all others.
func (s *sketch) drawCause(n int, from, to viewBar, why string) {
	lane := min(from.Y, to.Y) + viewBarH + (viewRowH-viewBarH)/2 + viewLaneH/2
	c := viewCause{Text: why}
	if n > 1 && n == len(s.e.Cycle)-1 {
		lane = from.Y + viewBarH + (viewRowH-viewBarH)/2 + viewLaneH/2
		x, outer, y := from.X+from.W/2, s.Right+12, to.Y+viewBarH/2
		c.Path = fmt.Sprintf("M%.1f %.1fV%.1fH%.1fV%.1fH%.1f", x, from.Y+viewBarH, lane, outer, y, to.X+to.W+causeEnd)
		c.Head = fmt.Sprintf("M%.1f %.1fl%.1f -5v10z", to.X+to.W+1, y, causeEnd)
		c.place(x, lane, s)
		s.Causes = append(s.Causes, c)
		return
	}
	if len(s.e.Cycle) == 2 {
		lane += viewLaneH * float64(n)
	}
	a, b := attach(from, to, 0.3+0.4*float64(n%2))
	begin, end, back := from.Y+viewBarH, to.Y-1, -causeEnd
	if from.Y > to.Y {
		begin, end, back = from.Y, to.Y+viewBarH+1, causeEnd
	}
	middle := (begin + end) / 2
	c.Path = fmt.Sprintf("M%.1f %.1fC%.1f %.1f %.1f %.1f %.1f %.1f", a, begin, a, middle, b, middle, b, end+back)
	c.Head = fmt.Sprintf("M%.1f %.1fl-5 %.1fh10z", b, end, back)
	c.place((a+b)/2, lane, s)
	s.Causes = append(s.Causes, c)
}

// attach returns where an arrow begins and ends: at the same place if the bars have room for that.
func attach(from, to viewBar, share float64) (a, b float64) {
	left, right := max(from.X, to.X), min(from.X+from.W, to.X+to.W)
	if right-left >= 40 {
		x := left + (right-left)*share
		return x, x
	}
	inset := 12 + 60*share
	near := func(bar viewBar, x float64) float64 { return min(max(x, bar.X+inset), bar.X+bar.W-inset) }
	return near(from, to.X+to.W/2), near(to, from.X+from.W/2)
}

// place puts the reason where its arrow passes, within the drawing.
func (c *viewCause) place(x, lane float64, s *sketch) {
	half := causeWidth * float64(len([]rune(c.Text))) / 2
	c.TextX = math.Round(max(min(x, s.Right-half), s.Left+half))
	c.TextY = lane + 4
}
