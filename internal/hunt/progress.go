package hunt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record/assertions"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
)

// This file writes the lines of progress of a hunt on real nodes.

const (
	// silenceNoteInterval is the time between two lines of progress on a store that does not serve.
	silenceNoteInterval = 20 * time.Second
	// quietStartTime is how long a cluster may take to start before the user is told about its start-up.
	quietStartTime = 5 * time.Second
	// causeRunesMax bounds the reason why a run did not count.
	causeRunesMax = 200
)

// note tells the user something about r.
func (h *liveHunt) note(r *run, format string, args ...any) {
	h.Progress(fmt.Sprintf("run %d: ", r.number) + fmt.Sprintf(format, args...))
}

func (h *liveHunt) noteBeginning(r *run) {
	t := r.spec.Test
	h.note(r, "%s on %s: %s", t.Workload, textfmt.Count(len(t.Nodes), "node"), describeAttacks(r.attacks))
	if len(t.Chosen) > 0 {
		h.note(r, "with %s", strings.Join(t.Chosen, " "))
	}
}

// describeAttacks names the scenes among attacks, and counts the crash points.
func describeAttacks(attacks []*Attack) string {
	var names []string
	for _, a := range attacks {
		if a.crash == nil {
			names = append(names, a.Name)
		}
	}
	if points := len(attacks) - len(names); points > 0 {
		names = append(names, textfmt.Count(points, "crash point"))
	}
	return strings.Join(names, ", ")
}

func (h *liveHunt) noteVerdict(r *run) {
	verdict := r.result.Checks
	h.note(r, "%s, %s: %s", verdict.Status, describeLoad(r.result), r.dir)
	if verdict.Status == checker.Unknown {
		h.note(r, "%s", shortLine(tally.Reason(verdict)))
	}

	// A hunt that stops at its first violation describes that in its verdict.
	if !r.spec.Test.FailFast && !r.result.Signature.IsZero() {
		h.note(r, "%s", r.result.Signature)
	}
}

// noteSlowStarts passes on the start-up messages of clusters that are slow to serve, such as the reason why a node is
// not ready. Most runs have the same messages, so each is passed on once.
func (h *liveHunt) noteSlowStarts() {
	for _, r := range h.playing {
		if r.hasServed() || time.Since(r.service.began) < quietStartTime {
			continue
		}
		for _, line := range r.service.takeStartup() {
			if !slices.Contains(h.startupNotes, line) {
				h.startupNotes = append(h.startupNotes, line)
				h.note(r, "%s", line)
			}
		}
	}
}

// noteSilence tells the user about the runs in which no operation has succeeded for a while.
func (h *liveHunt) noteSilence() {
	for _, r := range h.playing {
		since, text := r.service.began, "still waiting for the cluster to start and serve, after"
		if servedAt := r.service.read().servedAt; !servedAt.IsZero() {
			since, text = servedAt, "no operation has succeeded for"
		}

		if min(time.Since(since), time.Since(r.silenceNotedAt)) >= silenceNoteInterval {
			r.silenceNotedAt = time.Now()
			h.note(r, "%s %.0f s", text, time.Since(since).Seconds())
		}
	}
}

// shortLine fits a reason, which may quote logs, into a line of progress.
func shortLine(reason string) string {
	return textfmt.Abridge(strings.Join(strings.Fields(reason), " "), causeRunesMax)
}

// describeLoad says how much a run has tested.
func describeLoad(r harness.Result) string {
	if r.OnlyProgram {
		return assertions.CountHeld(r.Assertions, nil) + " held"
	}
	return textfmt.Count(r.Counts.Total(), "operation")
}
