package terminal

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/harness/cluster/live"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file implements two progress displays on top of StatusLine: RunProgress while a test runs, and
// TemporaryLine while its history is checked.

// logInterval is how often RunProgress prints a line if the output is not a terminal.
const logInterval = 5 * time.Second

// noticesMax limits how many violations are printed individually during a run. Further violations are only
// counted in the progress line.
const noticesMax = 10

// RunProgress displays a run's progress. On a terminal it redraws one line. Otherwise it prints a line
// every logInterval. Either way, each fault and the first violations get a line of their own.
type RunProgress struct {
	*StatusLine
	planned time.Duration
	// endsWithScenes is set if planned is only a limit. The line then shows the scene instead of the time that is left.
	endsWithScenes bool
	last           runner.Snapshot // baseline for computing the rate
	rate           float64
	nextAt         time.Duration
	violations     int    // violations seen so far
	healErrors     int    // faults whose healing had failed at the latest snapshot
	awaited        string // last phase for which "still waiting" was printed
}

// NewRunProgress returns the display for a run of t.
func NewRunProgress(out io.Writer, t harness.Test) *RunProgress {
	return &RunProgress{StatusLine: NewStatusLine(out), planned: time.Duration(t.Time), endsWithScenes: t.EndsWithScenes()}
}

// Show updates the display from a snapshot of the run.
func (p *RunProgress) Show(s runner.Snapshot) {
	for _, fault := range s.Injected {
		p.PrintPermanent(fmt.Sprintf("%8.1f s  %s", fault.Start.Seconds(), textfmt.Truncate(fault.Text, SentenceRunes)))
	}
	for _, v := range s.Noticed {
		p.violations++
		if p.violations <= noticesMax {
			p.printViolation(v)
		}
	}
	for _, failure := range s.HealErrors[min(p.healErrors, len(s.HealErrors)):] {
		p.PrintPermanent("  " + textfmt.Truncate(live.InOneLine(failure), SentenceRunes) + "; trying again")
	}
	p.healErrors = len(s.HealErrors)
	if s.Awaits != "" && p.awaited != s.Phase {
		p.awaited = s.Phase
		p.PrintPermanent("  still waiting for " + s.Awaits)
	}
	if gone := s.Elapsed - p.last.Elapsed; gone >= time.Second {
		p.rate = float64(s.Counts.Total()-p.last.Counts.Total()) / gone.Seconds()
		p.last = s
	}

	// A log cannot erase a line. So it gets none once the clients have stopped, because the verdict follows with the
	// final counts.
	if p.Width > 0 {
		p.Redraw(p.text(s))
	} else if s.Elapsed >= p.nextAt && !p.isEnding(s) {
		p.nextAt = s.Elapsed + logInterval
		p.Redraw(p.text(s))
	}
}

// printViolation prints a violation on a line of its own, which the progress line does not overwrite.
func (p *RunProgress) printViolation(v runner.Violation) {
	where := ""
	if v.Key != "" {
		where = " on key " + history.ShowKey(v.Key)
	}
	p.PrintPermanent(fmt.Sprintf("  violation%s at %.1f s", where, v.At.Seconds()))
}

// text formats the progress line. On a narrow terminal it drops the least important fields, to keep
// the leader, the nodes that are down and the faults visible.
func (p *RunProgress) text(s runner.Snapshot) string {
	faults := slices.Clone(s.Faults)
	for _, fault := range s.Injecting {
		faults = append(faults, textfmt.FaultInjecting.Describe(fault))
	}
	for _, fault := range s.Healing {
		faults = append(faults, textfmt.FaultHealing.Describe(fault))
	}
	parts := []string{
		fmt.Sprintf("%10s", p.describeTime(s)), s.Phase, "",
		textfmt.Number(s.Counts.OK) + " ok",
		textfmt.Number(s.Counts.Failed) + " failed", textfmt.Number(s.Counts.Unknown) + " unknown",
		fmt.Sprintf("%.0f/s", p.rate), "", "", "", "", cmp.Or(strings.Join(faults, "; "), "no fault"),
	}
	const phase, scene, ok, fail, unknown, rate, leader, term, down, violated = 1, 2, 3, 4, 5, 6, 7, 8, 9, 10
	if p.endsWithScenes && s.Scenes.Scene != "" {
		parts[phase] = fmt.Sprintf("scene %d of %d", s.Scenes.Reached, s.Scenes.Planned)
		parts[scene] = s.Scenes.Scene
		if s.Scenes.IsRepeat {
			parts[scene] += " again"
		}
	}
	if s.OnlyProgram {
		clear(parts[ok : rate+1])
	}
	if s.Leader != "" {
		parts[leader] = fmt.Sprintf("leader %s", s.Leader)
		if s.Term > 0 {
			parts[term] = fmt.Sprintf("term %d", s.Term)
		}
	} else if s.Led {
		parts[leader] = "no leader"
	}
	if len(s.Down) > 0 {
		parts[down] = textfmt.JoinNames(s.Down, func(n history.NodeID) string { return string(n) }) + " silent"
	}
	if s.Violations > 0 {
		parts[violated] = textfmt.Count(s.Violations, "key") + " violated"
	}
	text := joinNonEmpty(parts)
	for _, spare := range []int{term, rate, fail, unknown, ok, scene} {
		if p.Width == 0 || utf8.RuneCountInString(text) < p.Width {
			break
		}
		parts[spare] = ""
		text = joinNonEmpty(parts)
	}
	return text
}

// describeTime returns the time that the clients have left, or the elapsed time if that is not known. The later phases have
// no fixed length. In a log, the line outlives its moment, so it always gets the elapsed time, like the line of a fault.
func (p *RunProgress) describeTime(s runner.Snapshot) string {
	switch {
	case p.Width == 0:
		return fmt.Sprintf("%.1f s", s.Elapsed.Seconds())
	case p.isEnding(s):
		return "ending"
	case p.endsWithScenes:
		return fmt.Sprintf("%.0f s", s.Elapsed.Seconds())
	}
	return textfmt.TimeLeft(p.planned - s.Elapsed)
}

// isEnding reports whether the main phase is over.
func (p *RunProgress) isEnding(s runner.Snapshot) bool {
	return s.Elapsed >= p.planned || p.endsWithScenes && s.Phase != runner.PhaseDriving
}

// joinNonEmpty joins the parts that are not empty.
func joinNonEmpty(parts []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" }), "  ")
}

// TemporaryLine is a status line that is erased in the end. Text written to it appears above that line.
type TemporaryLine struct {
	*StatusLine
	Out  io.Writer
	stop func()
}

// ShowCheckProgress starts a progress display on out, if that is a terminal. Run the check with the returned context,
// through which it reports its progress. The caller must close the returned TemporaryLine.
func ShowCheckProgress(ctx context.Context, out io.Writer) (context.Context, *TemporaryLine) {
	w := &TemporaryLine{StatusLine: NewStatusLine(out), Out: out, stop: func() {}}
	if w.Width == 0 {
		return ctx, w
	}
	gauge := &parallel.Gauge{}
	w.stop = startTicker(RedrawInterval, func() { w.Redraw(CheckProgressText(gauge.Progress(), TimeLeft(ctx))) })
	return parallel.WithGauge(ctx, gauge), w
}

// Write prints text above the progress line.
func (p *TemporaryLine) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.erase()
	return p.Out.Write(text)
}

// Close stops the updates and erases the progress line.
func (p *TemporaryLine) Close() {
	p.stop()
	p.Erase()
}

// TimeLeft returns the time until ctx's deadline, or 0 if it has none.
func TimeLeft(ctx context.Context) time.Duration {
	end, bounded := ctx.Deadline()
	if !bounded {
		return 0
	}
	return max(time.Until(end), 0)
}

// CheckProgressText formats the progress line of a check. left is the time until its limit.
func CheckProgressText(p parallel.Progress, left time.Duration) string {
	doing := "read " + textfmt.Bytes(p.Read)
	switch {
	case p.Violated:
		doing = "INVALID; looking for the details"
	case p.Keys > 0 && p.Judged < p.Keys:
		doing = fmt.Sprintf("checked %d of %d keys", p.Judged, p.Keys)
	case p.Keys > 0:
		doing = fmt.Sprintf("checked all %d keys, writing the result", p.Keys)
	case p.Size > 0:
		doing += " of " + textfmt.Bytes(p.Size)
	}
	return fmt.Sprintf("%s; %v of --check-time left", doing, left.Round(time.Second))
}
