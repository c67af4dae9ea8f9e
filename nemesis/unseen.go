package nemesis

import (
	"slices"
	"time"

	"senkei/history"
)

// An UnseenFault was injected, but other faults hid it from the probes for all its time. It may have had an effect, but it
// does not count as tested. Its JSON names are stored in a run's test.json.
type UnseenFault struct {
	Step int           `json:"step"` // from 1
	Kind string        `json:"kind"`
	At   time.Duration `json:"at"` // when its injection began
}

// WithoutUnseen returns those of a history's faults that are not among the unseen ones.
func WithoutUnseen(faults []history.FaultInterval, unseen []UnseenFault) []history.FaultInterval {
	return slices.DeleteFunc(slices.Clone(faults), func(s history.FaultInterval) bool {
		return slices.Contains(unseen, UnseenFault{Step: s.ID, Kind: s.Kind, At: s.Start})
	})
}
