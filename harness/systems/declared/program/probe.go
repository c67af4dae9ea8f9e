package program

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// A user can supply an external program that talks to the store on Senkei's behalf. This file asks that program
// about the state of a node, such as whether the node is ready or who its leader is. The "ready", "form" and
// "leader" sections of the store's YAML file can all use the program in this way.
//
// Each node gets its own instance of the program for this purpose, separate from the instances that perform
// operations.

// probeIdleTimeout is how long Senkei keeps a client program running after its last status request, such as "is
// the node ready?". The program is then killed, because a System has no Close method and nothing else would
// stop it. If Senkei exits first, the program ends with it.
const probeIdleTimeout = 5 * time.Second

// probeRequest is a question to a client program about a node, sent as one line of JSON. Users' programs depend on the
// names of the JSON fields.
type probeRequest struct {
	ID    int            `json:"id"`
	Node  history.NodeID `json:"node"`
	Ports cluster.Ports  `json:"ports"`
	F     string         `json:"f"` // such as leader
}

// Probe holds a running copy of the user's client program that Senkei uses only to ask about the status
// of one node, such as whether the node is ready or who its leader is.
type Probe struct {
	turn    chan struct{} // semaphore that guards the other fields
	p       *Instance     // nil if no program is running
	idle    *time.Timer   // kills p once it is idle; nil before the first question
	warming warmingPrograms
}

// NewProbe returns a probe whose program starts at the first question.
func NewProbe() *Probe { return &Probe{turn: make(chan struct{}, 1)} }

// Ask asks the client program about the state of a node. f says what we want to know, such as "leader". launch starts
// the program if none is running.
//
// The program answers with a JSON object, such as {"is": "ok"}. If the field "is" has any other value, the
// answer counts as an error response from the store.
func (probe *Probe) Ask(
	ctx context.Context, at cluster.Node, f string, launch func() (*Instance, error),
) (protocol.Response, error) {
	select {
	case probe.turn <- struct{}{}:
		defer probe.release()
	case <-ctx.Done():
		return protocol.Response{}, ctx.Err()
	}
	if err := probe.start(ctx, launch); err != nil {
		return protocol.Response{}, err
	}
	question, err := json.Marshal(probeRequest{probe.p.nextID(), at.ID, at.Ports, f})
	if err != nil {
		return protocol.Response{}, err
	}

	var answer response
	line, err := probe.p.exchange(ctx, question, "")
	if probe.p.mayBeWarmingUp(err) && probe.warming.add(probe.p, 1) {
		probe.p = nil
		return protocol.Response{}, err
	}
	if err == nil {
		answer, err = probe.p.parseAnswer(line)
	}
	if err != nil {
		probe.kill() // a late answer would be mistaken for the answer to the next question
		return protocol.Response{}, err
	}

	a := protocol.Response{Text: string(line), Doc: answer.fields}
	if answer.fields["is"] != "ok" {
		a.ServerError = answer.line
	}
	return a, nil
}

// start launches the program if necessary, and waits until the program begins to read its input.
//
// If ctx ends first, start returns but leaves the program running, so that the next call can go on waiting for
// it. If every timeout killed the program, one that starts slowly would never get to answer.
func (probe *Probe) start(ctx context.Context, launch func() (*Instance, error)) error {
	if probe.p == nil {
		probe.p = probe.warming.take()
	}
	if probe.p == nil {
		p, err := launch()
		if err != nil {
			return fmt.Errorf("start the client program: %w (%w)", err, cluster.ErrPermanent)
		}
		probe.p = p
	}
	err := probe.p.waitUntilReading(ctx)
	if err != nil && ctx.Err() == nil {
		probe.kill()
	}
	return err
}

// release restarts the timer that kills an idle program. It then releases the semaphore probe.turn, so that the next
// caller can query the program.
func (probe *Probe) release() {
	if probe.idle == nil {
		probe.idle = time.AfterFunc(probeIdleTimeout, probe.killIfIdle)
	}
	probe.idle.Reset(probeIdleTimeout)
	<-probe.turn
}

func (probe *Probe) killIfIdle() {
	select {
	case probe.turn <- struct{}{}:
		probe.kill()
		probe.warming.killAll()
		<-probe.turn
	default: // a question is under way; the timer restarts when it ends
	}
}

func (probe *Probe) kill() {
	if probe.p != nil {
		probe.p.kill()
	}
	probe.p = nil
}
