package simulation

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/sim"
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
		return fmt.Sprintf("%s's election timer fires", i.Node)
	}
	return fmt.Sprintf("%s message %d from %s to %s", i.Do, i.Number, i.From, i.To)
}

// targets returns the node of a timeout, or the sender and the receiver of a message.
func (i Intervention) targets() []history.NodeID {
	if i.Do == TimeOut {
		return []history.NodeID{i.Node}
	}
	return []history.NodeID{i.From, i.To}
}

// interventionTask executes a plan's interventions at their times. It skips an intervention that no longer
// applies, for example one that drops a message that has already arrived. Shrinking a plan can leave such
// interventions behind.
type interventionTask struct {
	world   *sim.World
	pending []Intervention // not yet executed, sorted by At
	record  func(kind, text string, targets ...history.NodeID) (end func())
}

func (t *interventionTask) Due(now time.Duration) (time.Duration, error) {
	for len(t.pending) > 0 && t.pending[0].At <= now {
		i := t.pending[0]
		t.pending = t.pending[1:]
		if t.apply(i) == nil {
			end := t.record("intervention", i.String(), i.targets()...)
			end() // an intervention is instantaneous
		}
	}
	if len(t.pending) == 0 {
		return timeMax, nil
	}
	return t.pending[0].At, nil
}

func (t *interventionTask) apply(i Intervention) error {
	switch i.Do {
	case Drop:
		return t.world.Drop(i.Packet)
	case Hold:
		return t.world.Hold(i.Packet)
	case Release:
		return t.world.Release(i.Packet)
	default:
		return t.world.TimeOut(i.Node)
	}
}
