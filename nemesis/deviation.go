package nemesis

import (
	"time"

	"senkei/history"
)

// A Deviation is a period in which a step's fault was not as the schedule says. The store is not to blame for its
// consequences.
//
// Deviations are stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type Deviation struct {
	Cause DeviationCause `json:"cause"`
	Step  int            `json:"step"` // from 1
	Kind  string         `json:"kind"` // of the fault
	From  time.Duration  `json:"from"`
	To    time.Duration  `json:"to"`

	// Targets is set for an unconfirmed or unhealed fault.
	Targets []history.NodeID `json:"targets,omitempty"`

	// The remaining fields say what an unconfirmed fault may have done.
	Unsurvivable   bool `json:"unsurvivable,omitempty"`    // see [Survivable]
	AltersReplicas bool `json:"alters_replicas,omitempty"` // it damages data, or changes a node's version
	AltersMembers  bool `json:"alters_members,omitempty"`  // it may change the size of a majority
}

// IsUncertain reports whether nobody knows if the fault was in force during d.
func (d Deviation) IsUncertain() bool { return d.Cause == FaultUnconfirmed || d.Cause == FaultUnhealed }

// DeviationCause says how a fault deviated from its schedule.
type DeviationCause string

const (
	// FaultUnconfirmed means that the injection or its confirmation failed. The fault may have been in force even so.
	FaultUnconfirmed DeviationCause = "unconfirmed"
	// FaultUnhealed means that the fault vanished, or that its healing failed or was slow. It may still have been in force.
	FaultUnhealed DeviationCause = "unhealed"
	// FaultLate means that the fault was in force when it should have been over.
	FaultLate DeviationCause = "late"
	// FaultSkipped means that the fault was not in force when it should have been.
	FaultSkipped DeviationCause = "skipped"
)
