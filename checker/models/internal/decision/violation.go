package decision

import (
	"fmt"
	"slices"

	"senkei/checker/model"
)

// Violationf returns a Decision that reports a violation. It formats the reason as fmt.Sprintf(why, args...).
// proof holds positions in the history, and is sorted and deduplicated in place. A nil proof stands for the
// whole history.
func Violationf(proof []int, why string, args ...any) model.Decision {
	slices.Sort(proof)
	return model.Decision{Proof: slices.Compact(proof), Why: fmt.Sprintf(why, args...)}
}

// OrZero returns *d, or the zero Decision if d is nil.
func OrZero(d *model.Decision) model.Decision {
	if d == nil {
		return model.Decision{}
	}
	return *d
}
