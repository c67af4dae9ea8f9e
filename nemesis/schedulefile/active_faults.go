package schedulefile

import (
	"time"

	"senkei/nemesis"
)

// activeFaults holds the occurrences that are in force at one moment of a schedule. There may be tens of thousands, so it
// keeps summaries that spare most passes over them.
type activeFaults struct {
	all     []*occurrence       // in the order in which they began
	counts  map[*parsedStep]int // of the occurrences in all, by their parsed steps
	nextEnd time.Duration       // no occurrence in all ends earlier
}

func (a *activeFaults) add(o *occurrence) {
	a.all = append(a.all, o)
	a.counts[o.parsed]++
	a.nextEnd = min(a.nextEnd, o.end)
}

// expire removes the occurrences that have ended by the given time.
func (a *activeFaults) expire(now time.Duration) {
	remaining := a.all[:0]
	a.nextEnd = nemesis.TimeMax
	for _, o := range a.all {
		if o.end > now {
			remaining = append(remaining, o)
			a.nextEnd = min(a.nextEnd, o.end)
			continue
		}
		a.counts[o.parsed]--
		if a.counts[o.parsed] == 0 {
			delete(a.counts, o.parsed)
		}
	}
	a.all = remaining
}

// hasStep reports whether the parsed step of some occurrence is a wanted one.
func (a *activeFaults) hasStep(wanted func(*parsedStep) bool) bool {
	for d := range a.counts {
		if wanted(d) {
			return true
		}
	}
	return false
}
