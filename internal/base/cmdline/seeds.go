package cmdline

import (
	"strconv"
	"strings"
)

// ParseSeeds parses a seed or an inclusive range, such as 7 or 1-10000. It returns false if the text is
// malformed, a seed is 2^63 or more, or the range starts after its end.
func ParseSeeds(text string) (first, last uint64, ok bool) {
	from, to, ranged := strings.Cut(text, "-")
	if !ranged {
		to = from
	}
	first, err1 := strconv.ParseUint(from, 10, 63)
	last, err2 := strconv.ParseUint(to, 10, 63)
	return first, last, err1 == nil && err2 == nil && first <= last
}
