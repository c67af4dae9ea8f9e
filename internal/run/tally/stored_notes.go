package tally

import (
	"slices"
	"strings"
	"unicode"
)

// The results of runs, matrices and campaigns store their notes as plain text. Only this file tells them apart by it.

// WarningOfNote converts a stored note, which the given number of runs had. Notes get the same topic if they differ only
// in their numbers, or far from their start, where they often quote the store.
func WarningOfNote(text string, runs int) Warning {
	return Warning{Text: text, Runs: runs, Topic: gistOf(text)}
}

// IsGivenBy reports whether text says what w does, perhaps with other numbers and among other words. It only serves to
// avoid printing a thing twice.
func (w Warning) IsGivenBy(text string) bool {
	return strings.Contains(string(lettersOf(text)), gistOf(w.Text))
}

// gistRunes is how many letters tell notes apart.
const gistRunes = 60

// gistOf returns the first letters of a note, without its label.
func gistOf(note string) string {
	letters := lettersOf(strings.TrimPrefix(note, "Warning: "))
	return string(letters[:min(len(letters), gistRunes)])
}

func lettersOf(text string) []rune {
	return slices.DeleteFunc([]rune(strings.ToLower(text)), func(r rune) bool { return !unicode.IsLetter(r) })
}
