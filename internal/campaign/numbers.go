package campaign

import (
	"fmt"
	"strconv"
	"strings"
)

// Numbers is a list of shard numbers, in ascending order and without duplicates.
type Numbers []int

// AllNumbers returns the numbers of all of a campaign's shards.
func AllNumbers(c Campaign) Numbers {
	all := make(Numbers, c.shardCount())
	for i := range all {
		all[i] = i + 1
	}
	return all
}

// String formats the list compactly. For example, 1, 2, 3, 7 becomes "1-3,7".
func (n Numbers) String() string {
	var parts []string
	for from := 0; from < len(n); {
		to := from
		for to+1 < len(n) && n[to+1] == n[to]+1 {
			to++
		}
		part := strconv.Itoa(n[from])
		if to > from {
			part += "-" + strconv.Itoa(n[to])
		}
		parts, from = append(parts, part), to+1
	}
	return strings.Join(parts, ",")
}

// ParseNumbers parses the format of Numbers.String.
func ParseNumbers(text string) (Numbers, error) {
	var all Numbers
	before := 0
	for part := range strings.SplitSeq(text, ",") {
		a, b, two := strings.Cut(part, "-")
		from, err := strconv.Atoi(a)
		to := from
		if two && err == nil {
			to, err = strconv.Atoi(b)
		}
		ascending := before < from && from <= to
		if err != nil || !ascending || to > ShardsMax {
			return nil, fmt.Errorf("%q: write numbers of shards such as 1-40,43, ascending, of 1 to %d",
				text, ShardsMax)
		}
		for number := from; number <= to; number++ {
			all = append(all, number)
		}
		before = to
	}
	return all, nil
}
