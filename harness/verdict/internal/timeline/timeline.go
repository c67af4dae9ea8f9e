// Package timeline merges the logs, faults, losses, leaders and operations of a failed run, in bounded memory.
package timeline

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/textfmt"
)

// Kind is the second column of a timeline.
type Kind string

const (
	Log       Kind = "log"
	Operation Kind = "op"
	Shown     Kind = "OP" // an operation that the reports show
	Fault     Kind = "FAULT"
	Loss      Kind = "LOSS"
	Leader    Kind = "LEADER"
)

// maxEntries bounds a timeline. Beyond it, the log lines and operations furthest from its moments are dropped.
const maxEntries = 100_000

type entry struct {
	at           time.Duration
	kind         Kind
	source, text string
}

func (e entry) String() string {
	text := strings.ReplaceAll(e.text, "\t", "    ")
	return textfmt.Escape(fmt.Sprintf("%11.6fs %-6s %-3s %s", e.at.Seconds(), e.kind, e.source, text))
}

// Timeline collects entries in any order.
type Timeline struct {
	moments []time.Duration
	entries []entry
	reach   time.Duration // entries this far from every moment are dropped
	dropped int
}

// New returns a timeline that centres on the given moments, of which there must be at least one.
func New(moments ...time.Duration) *Timeline {
	return &Timeline{moments: moments, reach: math.MaxInt64}
}

// distance returns the time between e and the nearest moment. It is 0 for the rare kinds.
func (t *Timeline) distance(e entry) time.Duration {
	if e.kind != Log && e.kind != Operation {
		return 0
	}
	nearest := time.Duration(math.MaxInt64 - 1)
	for _, m := range t.moments {
		nearest = min(nearest, (e.at - m).Abs())
	}
	return nearest + 1
}

// Add adds an entry. It calls text only if there is room.
func (t *Timeline) Add(at time.Duration, kind Kind, source string, text func() string) {
	e := entry{at: at, kind: kind, source: source}
	if t.distance(e) >= t.reach {
		t.dropped++
		return
	}
	e.text = text()
	t.entries = append(t.entries, e)
	if len(t.entries) > maxEntries {
		const kept = maxEntries / 2
		slices.SortStableFunc(t.entries, func(a, b entry) int { return cmp.Compare(t.distance(a), t.distance(b)) })
		t.reach = t.distance(t.entries[kept])
		t.dropped += len(t.entries) - kept
		t.entries = t.entries[:kept]
	}
}

func (t *Timeline) sort() {
	slices.SortStableFunc(t.entries, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
}

// Write writes all entries, one a line.
func (t *Timeline) Write(w io.Writer) error {
	t.sort()
	out := bufio.NewWriter(w)
	if t.dropped > 0 {
		fmt.Fprintf(out, "# Left out: %s, %s or more from the failure.\n",
			textfmt.Count(t.dropped, "line"), textfmt.Duration(t.reach))
	}
	for _, e := range t.entries {
		fmt.Fprintln(out, e)
	}
	return out.Flush()
}

const (
	excerptEvents = 40
	excerptLogs   = 50
	excerptRunes  = 320
)

// Excerpt returns some lines from the given period, without the ordinary operations. Of many log lines, it prefers
// warnings and errors, then messages that are rare in the whole timeline, and then the latest.
func (t *Timeline) Excerpt(from, to time.Duration) (lines []string) {
	t.sort()
	counts := map[string]int{}
	var period []entry
	for _, e := range t.entries {
		if e.kind == Log {
			counts[shape(e.text)]++
		}
		if from <= e.at && e.at <= to && e.kind != Operation {
			period = append(period, e)
		}
	}
	chosen := choose(period, counts)
	skipped := 0
	for i, e := range period {
		if !chosen[i] {
			skipped++
			continue
		}
		lines = append(lines, textfmt.Truncate(e.String(), excerptRunes))
	}
	if skipped > 0 {
		lines = append(lines, fmt.Sprintf("(%s of this period left out)", textfmt.Count(skipped, "line")))
	}
	return lines
}

// choose returns the indexes of the entries for an excerpt. counts says how often each shape of message occurs.
func choose(period []entry, counts map[string]int) map[int]bool {
	type candidate struct{ index, repeats, level, count int }
	var logs []candidate
	chosen := map[int]bool{}
	repeats := map[string]int{}
	for i, e := range slices.Backward(period) {
		if e.kind != Log {
			chosen[i] = len(chosen) < excerptEvents || e.kind == Shown
			continue
		}
		s := shape(e.text)
		c := candidate{index: i, repeats: repeats[e.source+s], level: 1, count: counts[s]}
		repeats[e.source+s]++
		if slices.ContainsFunc(alarms, func(word string) bool { return strings.Contains(s, word) }) {
			c.level = 0
		}
		logs = append(logs, c)
	}
	slices.SortStableFunc(logs, func(a, b candidate) int { return cmp.Or(a.repeats-b.repeats, a.level-b.level, a.count-b.count) })
	for _, c := range logs[:min(len(logs), excerptLogs)] {
		chosen[c.index] = true
	}
	return chosen
}

var alarms = []string{"warn", "wrn", "err", "fatal", "ftl", "panic", "fail", "corrupt", "truncat", "exception"}

// shape returns the words of a message that have no digit, so that lines which differ only in times and IDs are alike.
func shape(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" \t\",=", r) })
	words = slices.DeleteFunc(words, func(word string) bool { return strings.ContainsAny(word, "0123456789") })
	return strings.Join(words, " ")
}
