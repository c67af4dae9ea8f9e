package simulation

import (
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster/sim"
	"senkei/history"
)

// An Intervention is a manual action on one message or one election timer. Only a simulation
// allows such precise control.
//
// An Intervention is part of saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Intervention struct {
	At time.Duration `json:"at"`
	// The action to take: Drop, Hold, Release or TimeOut.
	Do string `json:"do"`
	// The action's target: a message for Drop, Hold and Release, or a node for TimeOut.
	sim.Packet
	Node history.NodeID `json:"node,omitempty"`
}

// The actions of an Intervention.
const (
	Drop    = "drop"    // discard a message in flight
	Hold    = "hold"    // delay a message until it is released
	Release = "release" // deliver a held message
	TimeOut = "timeout" // fire a server's election timer
)

// Check returns an error if the action is unknown or has the wrong kind of target.
func (i Intervention) Check() error {
	if !slices.Contains([]string{Drop, Hold, Release, TimeOut}, i.Do) {
		return fmt.Errorf("the intervention %q is none of drop, hold, release and timeout", i.Do)
	}
	if (i.Do == TimeOut) != (i.Node != "") {
		return fmt.Errorf("a timeout is of a node, and %s of a message", i.Do)
	}
	return nil
}

// String describes the intervention in words.
func (i Intervention) String() string {
	if i.Do == TimeOut {
		return fmt.Sprintf("%s waits for a leader no longer", i.Node)
	}
	return fmt.Sprintf("%s message %d from %s to %s", i.Do, i.Number, i.From, i.To)
}

// interventionTask executes a plan's interventions at their times. It skips an intervention that no longer
// applies, for example one that drops a message that has already arrived. Shrinking a plan can leave such
// interventions behind.
type interventionTask struct {
	world   *sim.World
	pending []Intervention // not yet executed, sorted by At
	record  func(kind, text string) (end func())
}

func (m *interventionTask) Due(now time.Duration) (time.Duration, error) {
	for len(m.pending) > 0 && m.pending[0].At <= now {
		i := m.pending[0]
		m.pending = m.pending[1:]
		if m.apply(i) == nil {
			m.record("intervention", i.String())() // an intervention is instantaneous, so record its end at once
		}
	}
	if len(m.pending) == 0 {
		return timeMax, nil
	}
	return m.pending[0].At, nil
}

func (m *interventionTask) apply(i Intervention) error {
	switch i.Do {
	case Drop:
		return m.world.Drop(i.Packet)
	case Hold:
		return m.world.Hold(i.Packet)
	case Release:
		return m.world.Release(i.Packet)
	default:
		return m.world.TimeOut(i.Node)
	}
}
