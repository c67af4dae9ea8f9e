package verdict

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/checker/parallel"
	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/facts"
	"senkei/harness/record/nodelog"
	"senkei/harness/verdict/internal/timeline"
	"senkei/history"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
)

// This file fills timeline.log.

// excerptLead is how long before its first event the excerpt of the timeline begins.
const excerptLead = 500 * time.Millisecond

// outageExcerpt is how much of an outage the excerpt covers. That is enough for a few failed elections.
const outageExcerpt = 5 * time.Second

// excerptPeriod returns the time from the write or the last fault, whichever is earlier, to the failure.
func excerptPeriod(f *facts.Facts, faults []history.FaultInterval, end time.Duration) (from, to time.Duration) {
	onset := cmp.Or(f.Onset(), &facts.Window{From: end, To: end})
	to = onset.To
	if f.Outage != nil {
		to += outageExcerpt
	}

	for _, s := range faults {
		if s.Start <= onset.To {
			from = min(s.Start, onset.From)
		}
	}
	if f.Write != nil {
		from = min(from, f.Write.Start)
	}
	return from - excerptLead, to
}

// writeTimeline writes timeline.log, and puts an excerpt into f.
func (rc *runChecker) writeTimeline(ctx context.Context, f *facts.Facts, run facts.Run, h *parallel.History) error {
	from, to := excerptPeriod(f, run.Faults, h.Duration)
	line := timeline.New(from, to)
	addFaults(line, run, lastingKinds(rc.test))
	addLeaders(line, run.Polls)
	addOperations(ctx, line, f, h)
	rc.logs().Each(ctx, func(l nodelog.Line) { line.Add(l.At, timeline.Log, string(l.Source), l.Text) })
	f.Timeline = line.Excerpt(from, to)
	if err := output.WriteFile(rc.dir.Files().TimelineLog(), line.Write); err != nil {
		return err
	}
	return ctx.Err()
}

func addEvent(line *timeline.Timeline, at time.Duration, kind timeline.Kind, n history.NodeID, text string) {
	line.Add(at, kind, string(n), func() string { return text })
}

// addFaults adds the faults and their losses. Those of the lasting kinds were never healed.
func addFaults(line *timeline.Timeline, run facts.Run, lasting []string) {
	for _, s := range run.Faults {
		if s.To != history.Never && s.End == s.Start { // such as an operator's request
			addEvent(line, s.Start, timeline.Fault, "", s.Text)
			continue
		}

		addEvent(line, s.Start, timeline.Fault, "", "begin: "+s.Text)
		if s.To != history.Never && !slices.Contains(lasting, s.Kind) {
			addEvent(line, s.End, timeline.Fault, "", "end: "+s.Text)
		}
	}
	for _, c := range run.PowerCuts {
		losses := strings.Join(facts.DescribeLosses(c, diskloss.MaxLosses), "; ")
		addEvent(line, c.At, timeline.Loss, c.Node, strings.TrimSpace(c.Point+" lost "+losses))
	}
}

func addLeaders(line *timeline.Timeline, polls []facts.Poll) {
	previous := map[history.NodeID]facts.Poll{}
	for _, o := range polls {
		switch before := previous[o.Node]; {
		case before.IsLeader && !o.IsLeader:
			addEvent(line, o.ReceivedAt, timeline.Leader, o.Node, "reports that it no longer leads")
		case !o.IsLeader || before.IsLeader && before.Term == o.Term:
		case o.Term == 0:
			addEvent(line, o.ReceivedAt, timeline.Leader, o.Node, "reports that it leads")
		default:
			addEvent(line, o.ReceivedAt, timeline.Leader, o.Node, fmt.Sprintf("reports that it leads term %d", o.Term))
		}
		previous[o.Node] = o
	}
}

// addOperations adds each operation at its end.
func addOperations(ctx context.Context, line *timeline.Timeline, f *facts.Facts, h *parallel.History) {
	describe := func(op history.Op) string {
		text := textfmt.Shorten(strings.TrimSpace(op.String()+" "+op.Err), 200)
		return fmt.Sprintf("%s: %s, sent at %.6fs", op.ClientName(), text, op.Start.Seconds())
	}
	isShown := map[int]bool{}
	for _, o := range f.Operations {
		isShown[o.Op.ID] = true
		addEvent(line, o.Op.End, timeline.Shown, o.Op.Node, strings.TrimSuffix(describe(o.Op)+" <- "+o.Role, " <- "))
	}
	for _, ops := range h.ByKey() {
		if ctx.Err() != nil {
			return
		}
		for _, op := range ops {
			if !isShown[op.ID] {
				line.Add(op.End, timeline.Operation, string(op.Node), func() string { return describe(op) })
			}
		}
	}
}
