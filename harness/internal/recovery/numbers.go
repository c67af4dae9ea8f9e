package recovery

import (
	"strconv"
	"strings"
)

// numbers makes keys or values that a run has not used yet, in the form of those that it has. Every workload numbers
// them, so a new one is an old one with the next number, as a longer run would have it: k7 becomes k12, and " 17...."
// becomes " 313...". The checkers depend on values being unique.
type numbers struct{ highest int64 }

// note records the number in a key or a value.
func (n *numbers) note(text string) {
	from, to := findDigits(text)
	if number, err := strconv.ParseInt(text[from:to], 10, 32); err == nil {
		n.highest = max(n.highest, number)
	}
}

// renumber returns sample with a new number in place of its own. ok is false if sample has no number.
func (n *numbers) renumber(sample string) (text string, ok bool) {
	from, to := findDigits(sample)
	if from == to {
		return sample, false
	}
	n.highest++
	number := strconv.FormatInt(n.highest, 10)

	// The sample may be exactly as long as the store allows, so a longer number takes its room from the padding.
	rest := sample[to:]
	for range len(number) - (to - from) {
		rest = strings.TrimPrefix(rest, ".")
	}
	return sample[:from] + number + rest, true
}

// findDigits returns the bounds of the first run of digits in text. They are equal if there is none.
func findDigits(text string) (from, to int) {
	from = strings.IndexAny(text, "0123456789")
	if from < 0 {
		return 0, 0
	}
	rest := strings.TrimLeft(text[from:], "0123456789")
	return from, len(text) - len(rest)
}
