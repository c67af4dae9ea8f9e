package campaignrunner

import (
	"encoding/json"
	"io"
	"time"

	"senkei/internal/base/processes"
	"senkei/internal/sim/catalogue"
	"senkei/internal/sweep"
)

// BugSearch says how a worker looks for its bug. It always begins with the bug's directed plan, a stored simulation that is
// known to trigger it.
type BugSearch struct {
	First, Last  uint64 // the seeds to try next
	DirectedOnly bool   // try no seeds
	Enough       int    // stop after this many finds
	Corpus       string // directory of plans to mutate; empty for none
	// PlanTime is how long to look for a new directed plan, if the stored one misses the bug. If it is 0, none is sought.
	PlanTime time.Duration
}

// Work is the main function of a worker process. It looks for the named bug, with which this executable must have been
// built, and writes the result to out as JSON.
//
// Work tunes the Go runtime, so the process should do nothing else.
func (s BugSearch) Work(out io.Writer, bug string) error {
	sweep.TuneRuntime()

	order := catalogue.Order{
		Bug: bug, First: s.First, Last: s.Last, Enough: s.Enough, Corpus: s.Corpus, Shrink: s.PlanTime, CPU: processes.Used,
	}
	if s.DirectedOnly {
		order.Last = 0
	}

	result, err := catalogue.Measure(order)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}
