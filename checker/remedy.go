package checker

// Remedy is a step that the user can take to get a better verdict. It is a value and not a sentence, because
// the step is a flag for the senkei command, but a field for a Go test. See [Verdict.Explain].
type Remedy string

// The remedies of the built-in checks. They are stored in result.json.
const (
	MoreTime    Remedy = "more-time"    // the check ran out of time
	MoreMemory  Remedy = "more-memory"  // the check ran out of memory
	MoreOverlap Remedy = "more-overlap" // no operations ran concurrently
	MoreReads   Remedy = "more-reads"   // no operation observed the store
	MoreService Remedy = "more-service" // too few operations succeeded
	MoreRules   Remedy = "more-rules"   // too many replies were not understood
	DataOnDisk  Remedy = "data-on-disk" // the disk faults hit none of the data
	MoreSpacing Remedy = "more-spacing" // other faults hid one kind of fault from the probes
)

// Advice returns r as a sentence for users of the senkei command, or "" if r is not a known remedy.
func (r Remedy) Advice() string {
	return map[Remedy]string{
		MoreTime:    "Raise --check-time, or use fewer operations per key.",
		MoreMemory:  "Raise --memory, or use fewer operations per key.",
		MoreOverlap: "In `senkei run`, raise --rate or --clients, or lower --keys.",
		MoreReads:   "Let the clients read as well, and record what they find.",
		MoreService: "Look up the errors in the report. If the store needs long to recover, run longer, with fewer faults.",
		MoreRules:   "Look up the errors in the report. Each says why the client could not use the answer.",
		DataOnDisk:  "Make the store keep its data in {{.Data}}, or name its data folder with --compose-data.",
		MoreSpacing: "In the schedule, give that fault a time or a link of its own.",
	}[r]
}
