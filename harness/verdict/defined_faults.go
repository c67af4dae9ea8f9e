package verdict

import (
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// confirmedFaults warns if the run used a user-defined fault whose definition has no "confirm" command.
// Without that command, Senkei cannot tell whether the fault had any effect.
//
// This check never fails a run. Its verdict is Valid, and the warning is in the verdict's Reason.
func confirmedFaults(r Recorded) (checker.Property, error) {
	var unconfirmed []string
	for _, d := range r.Test.Defined {
		if !d.Confirmed && !d.Maintenance && slices.Contains(r.Test.Nemesis, d.Name) {
			unconfirmed = append(unconfirmed, d.Name)
		}
	}
	if len(unconfirmed) == 0 {
		return nil, nil
	}
	warning := fmt.Sprintf("Warning: Senkei could not confirm that %s had any effect, because the description "+
		"gives no confirm command.", textfmt.Enumerate(unconfirmed))
	return asWarning("confirmed faults", warning)
}

// acceptedMaintenance warns of maintenance requests that were due, but that the store never accepted or answered. Seeds
// pass without them, so a wrong request would otherwise go unnoticed.
//
// A request that got no answer from an undisturbed store leaves the run unknown: it either hangs, or is slow.
func acceptedMaintenance(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}

		for _, step := range applied {
			kind := step.Fault.Kind()
			if !slices.Contains(r.Test.Unanswered, kind) || wasDisturbed(r.Test, step, applied) {
				continue
			}
			return asProperty(metadataProperty{"maintenance", func() checker.Verdict {
				return unproved("the store never answered the maintenance request %s, although no fault disturbed it. "+
					"If that request is only slow, or has no answer by design, leave it out of the schedule, or pass `--skip %[1]s`", kind)
			}})
		}

		var refused []string
		for _, d := range r.Test.Defined {
			if d.Maintenance && slices.Contains(r.Test.Nemesis, d.Name) && !slices.Contains(applied.Kinds(), d.Name) {
				refused = append(refused, d.Name)
			}
		}

		var warnings []string
		if len(refused) > 0 {
			warnings = append(warnings, fmt.Sprintf("Not tested, because no such request succeeded: %s.", textfmt.Enumerate(refused)))
		}
		if unanswered := r.Test.Unanswered; len(unanswered) > 0 {
			warnings = append(warnings, fmt.Sprintf("Not tested, because no such request was answered: %s.", textfmt.Enumerate(unanswered)))
		}
		if len(warnings) == 0 {
			return nil, nil
		}
		warning := strings.Join(warnings, " ") + " `senkei faults try` shows the answers."
		return asWarning("maintenance", warning)
	}
}

// wasDisturbed reports whether another kind of fault was in force during a request, or so shortly before it that the
// store need not have recovered.
func wasDisturbed(t record.Record, request nemesis.Step, applied nemesis.Schedule) bool {
	return len(t.Deviations) > 0 || slices.ContainsFunc(applied, func(s nemesis.Step) bool {
		overlaps := s.Start() <= request.At+request.For && request.Start() <= s.At+s.For+t.RecoveryTime()
		return overlaps && s.Fault.Kind() != request.Fault.Kind()
	})
}

// opaqueFaults returns the run's user-defined faults whose effects Senkei cannot know. That leaves out maintenance
// without an undo, which every correct store survives.
func opaqueFaults(t record.Record) []nemesis.Definition {
	return slices.DeleteFunc(slices.Clone(t.Defined), func(d nemesis.Definition) bool { return d.Maintenance && d.Momentary })
}
