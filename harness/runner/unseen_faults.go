package runner

import (
	"slices"

	"senkei/harness/record"
)

// recordUnseenFaults records the faults that others have hidden, and tells the user who asked for them.
func (r *run) recordUnseenFaults() {
	r.outcome.UnseenFaults = r.injector.Unseen()
	if r.test.WrittenSchedule {
		r.note(record.WarningNote, r.injector.Hidden()...)
		return
	}

	// Random faults often hide each other, which matters only if that happens to all of one kind.
	severity := record.WarningNote
	if drawsTargets(r.test) || r.test.Verbatim {
		severity = record.RemarkNote
	}
	seen := r.injector.Seen().Kinds()
	for _, kind := range r.injector.Applied().Kinds() {
		if !slices.Contains(seen, kind) {
			r.notef(severity, "The %s fault does not count as tested: other faults hid it from the probes.", kind)
		}
	}
}
