package report

// This file formats names, operations and durations, and truncates and sanitizes untrusted text.

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Limits on the length in runes of each kind of text on the page. Values, errors and names come from the system under
// test and may be of any size.
const (
	kindRunes     = 24
	nameRunes     = 80
	valueRunes    = 64
	errorRunes    = 160
	sentenceRunes = 1000
	commandRunes  = 2000
)

// clip makes untrusted text safe to display. It keeps at most max runes of s, and appends "…" if s was
// longer. It replaces control, bidirectional and other non-graphic characters with U+FFFD.
func clip(s string, max int) string {
	var b strings.Builder
	n := 0
	for _, r := range s {
		if n == max {
			b.WriteRune('…')
			break
		}
		if !unicode.IsGraphic(r) {
			r = unicode.ReplacementChar
		}
		b.WriteRune(r)
		n++
	}
	return b.String()
}

// clipProse is like clip, but drops whole sentences if it can.
func clipProse(s string, max int) string { return clip(textfmt.Abridge(s, max), max) }

// clipAll prepares a list of untrusted texts for display. It sanitizes each text and truncates it to max
// runes (see clipProse). It keeps only the first "most" texts, and replaces the rest with a single
// entry such as "… and 3 more."
func clipAll(texts []string, max, most int) []string {
	var out []string
	for i, s := range texts {
		if i == most {
			out = append(out, fmt.Sprintf("… and %s more.", textfmt.Number(len(texts)-most)))
			break
		}
		out = append(out, clipProse(s, max))
	}
	return out
}

// label names an operation and its result in a few words: "write 57", "read → 41".
func label(op history.Op) string {
	if op.In.F == "" { // the value is all that describes it
		return clip(op.In.Value.String(), valueRunes)
	}
	return op.Label(func(s string) string { return clip(s, valueRunes) })
}

// latency formats a duration that is given in microseconds.
func latency(us int64) string { return textfmt.Duration(time.Duration(us) * time.Microsecond) }

// elapsed formats the duration of a run. Longer durations are rounded more: to 0.1 s from one second on, and
// to whole seconds from ten minutes on.
func elapsed(d time.Duration) string {
	if d < time.Second {
		return textfmt.Duration(d)
	}
	if d < 10*time.Minute {
		return fmt.Sprintf("%.4g s", d.Round(100*time.Millisecond).Seconds())
	}
	return d.Round(time.Second).String()
}
