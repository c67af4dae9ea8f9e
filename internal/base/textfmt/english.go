// Package textfmt formats text for people: English sentences, lists, numbers and durations, and
// untrusted text that must be safe to print.
//
// Messages, reports and golden files throughout Senkei depend on its exact output.
package textfmt

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// maxSentenceRunes is the maximum length of a sentence, in characters.
const maxSentenceRunes = 1000

// Sentence capitalizes s, adds a full stop, and limits it to 1000 characters.
func Sentence(s string) string {
	return Abridge(Capitalize(strings.TrimSuffix(s, "."))+".", maxSentenceRunes)
}

// Capitalize converts the first letter of s to upper case. It leaves s unchanged if the first word contains a
// digit, as the node name n2 does.
func Capitalize(s string) string {
	if first, _, _ := strings.Cut(s, " "); strings.ContainsAny(first, "0123456789") {
		return s
	}
	_, size := utf8.DecodeRuneInString(s)
	return strings.ToUpper(s[:size]) + s[size:]
}

// Enumerate joins items as an English list: "a, b and c".
func Enumerate[T ~string](items []T) string {
	var text strings.Builder
	for i, item := range items {
		switch {
		case i > 0 && i == len(items)-1:
			text.WriteString(" and ")
		case i > 0:
			text.WriteString(", ")
		}
		text.WriteString(string(item))
	}
	return text.String()
}

// JoinTruncated joins texts with commas. Texts beyond the limit are replaced by their count.
func JoinTruncated(texts []string, limit int) string {
	if len(texts) > limit {
		texts = append(slices.Clone(texts[:limit]), fmt.Sprintf("… %d more", len(texts)-limit))
	}
	return strings.Join(texts, ", ")
}

// JoinFirst is like [JoinTruncated], but for a list within a sentence: "a, b and 3 more".
func JoinFirst(texts []string, limit int) string {
	if len(texts) <= limit {
		return strings.Join(texts, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(texts[:limit], ", "), len(texts)-limit)
}

// JoinClauses is like [JoinTruncated], but separates the texts with semicolons: "a; b; and 3 more". Use it
// for texts that may contain commas.
func JoinClauses(texts []string, limit int) string {
	if len(texts) > limit {
		texts = append(slices.Clone(texts[:limit]), fmt.Sprintf("and %d more", len(texts)-limit))
	}
	return strings.Join(texts, "; ")
}

// Number formats n with thousands separators: 10275 is "10,275".
func Number(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// Count formats n with a noun, pluralized as needed: "1 run", "10,275 operations", "2 entries".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if stem, ok := strings.CutSuffix(noun, "y"); ok && stem != "" && !strings.ContainsAny(stem[len(stem)-1:], "aeiou") {
		return Number(n) + " " + stem + "ies"
	}
	return Number(n) + " " + noun + "s"
}

// RelativeTime formats d followed by the given word, as in "312 ms before". If d is not positive, as in a
// history without timestamps, it returns only the word.
func RelativeTime(d time.Duration, word string) string {
	if d <= 0 {
		return word
	}
	return Duration(d) + " " + word
}

// Duration formats a duration with up to three significant digits, or in whole seconds if it is long:
// "850 ns", "1.25 ms", "12.5 s", "3600 s".
func Duration(d time.Duration) string {
	unit, name := time.Second, "s"
	switch {
	case d < time.Microsecond:
		return strconv.FormatInt(int64(d), 10) + " ns"
	case d < time.Millisecond-time.Microsecond/2:
		unit, name = time.Microsecond, "µs"
	case d < time.Second-time.Millisecond/2:
		unit, name = time.Millisecond, "ms"
	}
	n := float64(d) / float64(unit)
	digits := 0
	switch {
	case n < 9.995:
		digits = 2
	case n < 99.95:
		digits = 1
	}
	text := strconv.FormatFloat(n, 'f', digits, 64)
	if digits > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text + " " + name
}

// CountRepeats returns each distinct text once, in the order of first appearance. A text that was repeated ends in its
// count, as in "nobody leads (3 times)".
func CountRepeats(texts []string) (distinct []string) {
	counts := map[string]int{}
	for _, text := range texts {
		if counts[text] == 0 {
			distinct = append(distinct, text)
		}
		counts[text]++
	}

	for i, text := range distinct {
		if counts[text] > 1 {
			distinct[i] = fmt.Sprintf("%s (%s times)", text, Number(counts[text]))
		}
	}
	return distinct
}
