package sim

import (
	"fmt"
	"slices"

	"senkei/history"
)

// This file lets a caller steer a simulation by hand: drop, hold or release one message in flight, or fire
// one server's election timer. World.View lists the messages that can be chosen.

// Packet identifies a message between servers, by the same fields as PacketView. If the network duplicates a message,
// all copies have the same Packet.
//
// This struct is part of saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Packet struct {
	From   history.NodeID `json:"from"`
	To     history.NodeID `json:"to"`
	Number uint64         `json:"number"`
}

// delivers reports whether the event is the delivery of p.
func (e event) delivers(p Packet) bool {
	if e.kind != onPacket || e.packet.number != p.Number {
		return false
	}
	return e.from.slot.node == p.From && e.server.slot.node == p.To
}

// removeFromQueue removes all copies of a message from the event queue, and returns them.
func (w *World) removeFromQueue(p Packet) []event {
	// The availability check reports a cluster that commits nothing for too long. Removing a message can stall
	// even a correct cluster, so restart that check's timer.
	w.availability.progressedAt = w.now
	var taken []event
	for _, at := range w.queue.heap {
		if e := &w.queue.events[at.event]; e.delivers(p) {
			taken = append(taken, *e)
			*e = event{kind: onCancelled}
		}
	}
	return taken
}

// Drop discards a message that is in flight or held.
func (w *World) Drop(p Packet) error {
	kept := len(w.held)
	w.held = slices.DeleteFunc(w.held, func(e event) bool {
		if e.delivers(p) {
			w.trace.recordLoss(e.packet, lostDropped)
		}
		return e.delivers(p)
	})
	taken := w.removeFromQueue(p)
	if len(taken) == 0 && len(w.held) == kept {
		return errNotInFlight(p)
	}
	for _, e := range taken {
		w.trace.recordLoss(e.packet, lostDropped)
	}
	return nil
}

// Hold delays a message in flight until Release is called.
func (w *World) Hold(p Packet) error {
	taken := w.removeFromQueue(p)
	if len(taken) == 0 {
		return errNotInFlight(p)
	}
	w.held = append(w.held, taken...)
	return nil
}

// Release delivers a held message.
func (w *World) Release(p Packet) error {
	kept := len(w.held)
	w.held = slices.DeleteFunc(w.held, func(e event) bool {
		if e.delivers(p) {
			w.queue.push(w.now, e)
		}
		return e.delivers(p)
	})
	if len(w.held) == kept {
		return fmt.Errorf("the message %d from %s to %s is not held", p.Number, p.From, p.To)
	}
	return nil
}

func errNotInFlight(p Packet) error {
	return fmt.Errorf("the message %d from %s to %s is not on its way", p.Number, p.From, p.To)
}

// TimeOut fires the election timer of a node's server.
func (w *World) TimeOut(n history.NodeID) error {
	return w.forEachServer([]history.NodeID{n}, func(s *server) error {
		if s.process == nil || s.paused {
			return fmt.Errorf("it does not run")
		}
		w.trace.recordMoment(w.now, s, "note", "has waited long enough for a leader")
		w.enqueueInput(s, input{kind: inputTimeOut})
		return nil
	})
}
