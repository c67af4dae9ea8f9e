package terminal

import (
	"fmt"
	"io"
	"time"

	"senkei/internal/base/textfmt"
)

// This file shows the time that long work has left.

// DescribeRate returns the pace of runs as a clause to append to a progress line, or "" before the first run.
func DescribeRate(runs int, elapsed time.Duration) string {
	if runs == 0 || elapsed <= 0 {
		return ""
	}
	if each := elapsed / time.Duration(runs); each > time.Second/2 {
		return fmt.Sprintf(", %.1f s a run", each.Seconds())
	}
	return fmt.Sprintf(", %.0f runs/s", float64(runs)/elapsed.Seconds())
}

// Pace estimates the time left for tasks of similar length, of which an earlier command may have done some.
type Pace struct {
	Began time.Time
	done  int // since began
}

// Advance counts a finished task, and returns the clause of textfmt.TimeLeftClause for the remaining ones.
func (p *Pace) Advance(remaining int) string {
	p.done++
	return textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Since(p.Began), float64(p.done), float64(p.done+remaining)))
}

// countdownInterval is how often a countdown prints a line if the output is not a terminal.
const countdownInterval = 15 * time.Second

// ShowCountdown shows text on a temporary line, until the caller closes the result. An empty text is not shown.
func ShowCountdown(out io.Writer, text func() string) *TemporaryLine {
	line := &TemporaryLine{StatusLine: NewStatusLine(out), Out: out}
	interval := countdownInterval
	if line.Width > 0 {
		interval = RedrawInterval
	}
	line.stop = startTicker(interval, func() {
		if now := text(); now != "" {
			line.Redraw(now)
		}
	})
	return line
}
