package harness

import (
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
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
func acceptedMaintenance(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		applied, err := r.applied(kinds)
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
		if err != nil || len(warnings) == 0 {
			return nil, err
		}
		warning := strings.Join(warnings, " ") + " `senkei faults try` shows the answers."
		return asWarning("maintenance", warning)
	}
}

// opaqueFaults returns the run's user-defined faults whose effects Senkei cannot know. That leaves out maintenance
// without an undo, which every correct store survives.
func (t Test) opaqueFaults() []nemesis.Definition {
	return slices.DeleteFunc(slices.Clone(t.Defined), func(d nemesis.Definition) bool { return d.Maintenance && d.Momentary })
}
