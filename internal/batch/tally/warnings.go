package tally

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"senkei/internal/base/textfmt"
)

// A Warning qualifies a verdict without changing it.
type Warning struct {
	Text string
	// Runs counts the runs with this text, or with one that differs only in its numbers. It is 0 for a warning on
	// the work as a whole.
	Runs int
}

func (w Warning) String() string {
	text := strings.TrimPrefix(w.Text, "Warning: ")
	if w.Runs == 0 {
		return "Warning: " + text
	}
	return fmt.Sprintf("In %s: %s", textfmt.Count(w.Runs, "run"), text)
}

// warningKeyRunes is the length of the prefix that tells warnings apart. The rest often quotes the store.
const warningKeyRunes = 60

// warningKey returns the same key for texts that give the same warning.
func warningKey(text string) string {
	letters := lettersOf(strings.TrimPrefix(text, "Warning: "))
	return string(letters[:min(len(letters), warningKeyRunes)])
}

func lettersOf(text string) []rune {
	return slices.DeleteFunc([]rune(strings.ToLower(text)), func(r rune) bool { return !unicode.IsLetter(r) })
}

// IsGivenBy reports whether text gives the same warning, perhaps with other numbers and among other words.
func (w Warning) IsGivenBy(text string) bool {
	return strings.Contains(string(lettersOf(text)), warningKey(w.Text))
}

// addNotes adds the notes of one run.
func (t *Tally) addNotes(notes []string) {
	var seen []string
	for _, note := range notes {
		if key := warningKey(note); !slices.Contains(seen, key) {
			seen = append(seen, key)
			t.AddWarning(Warning{Text: note, Runs: 1})
		}
	}
}

// AddWarning adds w, or merges it with a like warning.
func (t *Tally) AddWarning(w Warning) {
	if t.warnings == nil {
		t.warnings = map[string]Warning{}
	}
	key := warningKey(w.Text)
	if like, ok := t.warnings[key]; ok {
		w.Text = min(w.Text, like.Text) // so that the order of the runs does not matter
		w.Runs += like.Runs
	}
	t.warnings[key] = w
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
