package simulation

import (
	"time"

	"senkei/node/marks"
)

// marksCount is how many coverage marks there are.
const marksCount = len(marks.Counts{})

// Situation is two coverage marks that nodes hit within half an election timeout of each other, or one
// alone. Its value is of use within one build only, its name beyond.
type Situation uint16

func situation(a, b int) Situation { return Situation(min(a, b)*marksCount + max(a, b)) }

// marks are the two in their order, the same twice for one alone.
func (s Situation) marks() (first, second marks.Mark) {
	return marks.Mark(int(s) / marksCount), marks.Mark(int(s) % marksCount)
}

// alone reports whether it is one mark.
func (s Situation) alone() bool {
	first, second := s.marks()
	return first == second
}

// String returns the names of the marks, such as "log-truncated+vote-refused-log".
func (s Situation) String() string {
	first, second := s.marks()
	if s.alone() {
		return first.String()
	}
	return first.String() + "+" + second.String()
}

// Reached says when a run first reached each situation before the end of its first phase.
type Reached map[Situation]time.Duration

// lookout is a task that looks at the marks of a run every quarter of an election timeout. It
// changes nothing.
type lookout struct {
	every, next, end time.Duration
	counts           *marks.Counts // of the run
	before           marks.Counts  // as they were at the last look
	latest           []int         // the marks hit between the last two looks
	reached          Reached
}

func newLookout(p Plan, counts *marks.Counts, reached Reached) *lookout {
	return &lookout{
		every: max(p.Settings.ElectionTimeout/4, p.Settings.Tick), end: p.Safety,
		counts: counts, before: *counts, reached: reached,
	}
}

func (w *lookout) Due(now time.Duration) (time.Duration, error) {
	switch {
	case now >= w.end:
		return timeMax, nil
	case now < w.next:
		return w.next, nil
	}
	var hit []int
	for m, n := range w.counts {
		if n != w.before[m] {
			hit = append(hit, m)
		}
	}
	for i, a := range hit {
		for _, b := range hit[i:] {
			w.note(situation(a, b), now)
		}
		for _, b := range w.latest {
			w.note(situation(a, b), now)
		}
	}
	w.before, w.latest, w.next = *w.counts, hit, now+w.every
	return w.next, nil
}

func (w *lookout) note(s Situation, now time.Duration) {
	if _, known := w.reached[s]; !known {
		w.reached[s] = now
	}
}
