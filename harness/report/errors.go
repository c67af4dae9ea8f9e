package report

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file counts the errors of operations for the page's table. A row is true of every error that it counts. Errors
// that differ in a status code or a node get separate rows. A number that keeps changing, such as a client's port, would
// give each error a row of its own, so it is masked.

const (
	maxErrors     = 10   // rows in the page's table of errors, and variants of one kind
	maxErrorKinds = 1000 // distinct error kinds tracked
	errorMask     = "*"  // stands for a number in which the errors of a row differ
)

// errorKind identifies the errors whose operations had the same outcome, and whose texts differ only in numbers.
type errorKind struct {
	outcome history.Outcome
	pattern string // the text, with 0 in place of each number
}

// errorVariants counts the errors of one kind.
type errorVariants struct {
	words    []string       // the text around the numbers
	isMasked []bool         // for each number
	times    map[string]int // by the numbers, masked and joined by spaces
}

// errorRow is one row of the page's table of errors. It says how many operations ended with an error.
type errorRow struct {
	Outcome, Times, Text string

	times int
}

// errorCounts counts operations by their error. It covers both failed operations and those with an unknown outcome.
type errorCounts map[errorKind]*errorVariants

func (e errorCounts) add(op *history.Op) {
	if op.Outcome == history.OK || op.Err == "" {
		return
	}
	words, numbers := splitNumbers(textfmt.Truncate(op.Err, sentenceRunes))
	kind := errorKind{op.Outcome, strings.Join(words, "0")}

	variants := e[kind]
	if variants == nil {
		if len(e) == maxErrorKinds {
			return
		}
		variants = &errorVariants{words: words, isMasked: make([]bool, len(numbers)), times: map[string]int{}}
		e[kind] = variants
	}

	variants.add(numbers, 1)
	for len(variants.times) > maxErrors {
		variants.maskMostVaried()
	}
}

func (v *errorVariants) add(numbers []string, times int) {
	for i := range numbers {
		if v.isMasked[i] {
			numbers[i] = errorMask
		}
	}
	v.times[strings.Join(numbers, " ")] += times
}

// maskMostVaried masks the number that has the most distinct values, and merges the variants that become equal.
func (v *errorVariants) maskMostVaried() {
	values := make([]map[string]bool, len(v.isMasked))
	for i := range values {
		values[i] = map[string]bool{}
	}
	for variant := range v.times {
		for i, number := range strings.Fields(variant) {
			values[i][number] = true
		}
	}

	most := 0
	for i := range values {
		if len(values[i]) > len(values[most]) {
			most = i
		}
	}
	v.isMasked[most] = true

	unmerged := v.times
	v.times = map[string]int{}
	for variant, times := range unmerged {
		v.add(strings.Fields(variant), times)
	}
}

// text returns the error of a variant.
func (v *errorVariants) text(variant string) string {
	var b strings.Builder
	b.WriteString(v.words[0])
	for i, number := range strings.Fields(variant) {
		b.WriteString(number)
		b.WriteString(v.words[i+1])
	}
	return b.String()
}

// splitNumbers returns the numbers of a text, and the words before, between and after them. Any run of ASCII letters and
// digits that has a digit counts as a number, such as "n1" or a hexadecimal ID.
func splitNumbers(text string) (words, numbers []string) {
	isDigit := func(c rune) bool { return '0' <= c && c <= '9' }
	isAlphanumeric := func(c rune) bool { return isDigit(c) || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' }

	for {
		digit := strings.IndexFunc(text, isDigit)
		if digit < 0 {
			return append(words, text), numbers
		}
		before := strings.TrimRightFunc(text[:digit], isAlphanumeric)
		after := strings.TrimLeftFunc(text[digit:], isAlphanumeric)
		words, numbers = append(words, before), append(numbers, text[len(before):len(text)-len(after)])
		text = after
	}
}

// rows returns the most frequent errors, in descending order.
func (e errorCounts) rows() []*errorRow {
	var all []*errorRow
	for kind, variants := range e {
		for variant, times := range variants.times {
			all = append(all, &errorRow{
				Outcome: outcomes[kind.outcome], Times: textfmt.Number(times),
				Text: clip(variants.text(variant), sentenceRunes), times: times,
			})
		}
	}
	slices.SortFunc(all, func(a, b *errorRow) int {
		return cmp.Or(cmp.Compare(b.times, a.times), cmp.Compare(a.Outcome, b.Outcome), cmp.Compare(a.Text, b.Text))
	})
	return all[:min(len(all), maxErrors)]
}
