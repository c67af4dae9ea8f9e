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

	// The remaining fields say what an unconfirmed fault may have done.
	Targets        []history.NodeID `json:"targets,omitempty"`
	Unsurvivable   bool             `json:"unsurvivable,omitempty"`    // see [Survivable]
	AltersReplicas bool             `json:"alters_replicas,omitempty"` // it damages data, or changes a node's version
	AltersMembers  bool             `json:"alters_members,omitempty"`  // it may change the size of a majority
}

// DeviationCause says how a fault deviated from its schedule.
type DeviationCause string

const (
	// FaultUnconfirmed means that the fault may or may not have been in force.
	FaultUnconfirmed DeviationCause = "unconfirmed"
	// FaultLate means that the fault was in force when it should have been over.
	FaultLate DeviationCause = "late"
	// FaultSkipped means that the fault was not in force when it should have been.
	FaultSkipped DeviationCause = "skipped"
)
