package tally

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
)

// A Warning qualifies a verdict without changing it.
type Warning struct {
	Text string
	// Runs counts the runs that have this warning. It is 0 for a warning on the work as a whole.
	Runs int
	// Topic identifies the warning. A tally shows one text for each topic, so a warning needs one if it may recur with
	// other details. If Topic is empty, the whole text stands for it.
	Topic string
}

func (w Warning) String() string {
	text := strings.TrimPrefix(w.Text, "Warning: ")
	if w.Runs == 0 {
		return "Warning: " + text
	}
	return fmt.Sprintf("In %s: %s", textfmt.Count(w.Runs, "run"), text)
}

// addNotes adds the notes of one run, which counts once for each topic.
func (t *Tally) addNotes(notes []string) {
	var seen []string
	for _, note := range notes {
		w := WarningOfNote(note, 1)
		if !slices.Contains(seen, w.Topic) {
			seen = append(seen, w.Topic)
			t.AddWarning(w)
		}
	}
}

// AddWarning adds w, or merges it with the warning that has the same topic.
func (t *Tally) AddWarning(w Warning) {
	if t.warnings == nil {
		t.warnings = map[string]Warning{}
	}

	topic := cmp.Or(w.Topic, w.Text)
	if like, ok := t.warnings[topic]; ok {
		w.Text = min(w.Text, like.Text) // so that the order of the runs does not matter
		w.Runs += like.Runs
	}
	t.warnings[topic] = w
}

// Warnings returns the warnings, those of the most runs first.
func (t *Tally) Warnings() []Warning {
	return slices.SortedFunc(maps.Values(t.warnings), func(a, b Warning) int {
		return cmp.Or(cmp.Compare(b.Runs, a.Runs), cmp.Compare(a.Text, b.Text))
	})
}

// WarningLines returns the warnings as text.
func (t *Tally) WarningLines() (lines []string) {
	for _, w := range t.Warnings() {
		lines = append(lines, w.String())
	}
	return lines
}
