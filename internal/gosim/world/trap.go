//go:build linux && !portable

package world

import (
	"fmt"
	"slices"

	"senkei/internal/gosim/abi"
)

// Trap holds the goroutines of a host inside one function.
//
// A process cannot see a function begin. But it sees each operation by which a goroutine can affect another, or the outside
// world: taking a lock, using a channel, starting a goroutine, and making a system call. A trap counts the operations that
// happen while its function is on the stack, apart from those of loggers. It springs before one of them. From then on, it
// holds every goroutine that is about to make such an operation.
//
// A trap outlives the host's processes. It does not change a run until it springs.
type Trap struct {
	host   *Host
	slot   int // in abi.Traps
	left   int // the operations until it springs; 0 once it has
	sprung chan struct{}
}

// hostTraps are the traps of a host.
type hostTraps struct {
	bySlot    [abi.TrapsMax]*Trap
	published abi.Traps // for the ports of the host's processes
}

// SetTrap sets a trap that springs before the count-th operation in the named function; see [abi.NamesFunction]. A count
// of 0 means the first.
func (h *Host) SetTrap(function string, count int) (*Trap, error) {
	if len(function) > abi.FunctionBytesMax {
		return nil, fmt.Errorf("the name of a function has more than %d bytes", abi.FunctionBytesMax)
	}
	slot := slices.Index(h.traps.bySlot[:], nil)
	if slot < 0 {
		return nil, fmt.Errorf("more than %d faults wait for functions of %s at once", abi.TrapsMax, h.name)
	}

	t := &Trap{host: h, slot: slot, left: max(count, 1), sprung: make(chan struct{})}
	h.traps.bySlot[slot] = t

	published := &h.traps.published
	name := &published.Functions[slot]
	name.Len = copy(name.Bytes[:], function)
	published.Set |= 1 << slot
	published.Version++
	return t, nil
}

// Sprung returns a channel that is closed when the trap first holds a goroutine.
func (t *Trap) Sprung() <-chan struct{} { return t.sprung }

// Remove removes the trap. Its goroutines go on, unless another trap holds them. A second call does nothing.
func (t *Trap) Remove() {
	h := t.host
	if h.traps.bySlot[t.slot] != t {
		return
	}
	h.traps.bySlot[t.slot] = nil
	h.traps.published.Set &^= 1 << t.slot
	h.traps.published.Version++

	if t.left > 0 {
		return
	}
	for _, p := range h.world.processes {
		if p.host == h {
			p.send(abi.Message{Op: abi.Release})
		}
	}
}

// publishTraps puts the host's traps into the port. They change only while the driver has the turn.
func (p *Process) publishTraps() {
	if published := &p.host.traps.published; p.port.Traps.Version != published.Version {
		p.port.Traps = *published
	}
}

// handleTrapped counts an operation inside the functions of a set of traps, and replies whether one of them holds it.
func (p *Process) handleTrapped(traps uint32) (r reply) {
	w := p.host.world
	for slot, t := range p.host.traps.bySlot {
		if t == nil || traps&(1<<slot) == 0 {
			continue
		}

		if t.left > 0 {
			t.left--
			if t.left > 0 {
				continue
			}
			// The process may be ahead of the world, and the driver must not learn of its future.
			w.at(p.now, t.announce)
		}
		r.result = 1
	}
	return r
}

func (t *Trap) announce() {
	w := t.host.world
	w.driver.wakeBy(w.now)
	close(t.sprung)
}
