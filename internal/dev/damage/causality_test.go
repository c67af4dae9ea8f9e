package damage

import (
	"slices"

	"senkei/history"
)

// This file defines causal consistency and the session guarantees for registers. It assumes that no value is invented.

// causality is the order of each session, together with each write before the reads of it.
type causality struct {
	ops      []history.Op // those that have taken effect
	source   map[int]int  // by reader: the ID of the write that it found, or initial
	precedes map[[2]int]bool
}

// initial is the ID of the imaginary write that leaves each register empty.
const initial = -1

// causality returns the run's causal order, or false if it has none.
func (r run) causality() (c causality, ok bool) {
	c = causality{ops: filter(r.Ops, succeeded), source: map[int]int{}, precedes: map[[2]int]bool{}}

	// A write of unknown outcome joins the operations once its value is found.
	for i := 0; i < len(c.ops); i++ {
		op := c.ops[i]
		found := op.In.Expect
		if isLookup(op) {
			found = op.Out.Value
		}
		writer, isWritten := writerOf(r.Ops, op.In.Key, found)

		switch {
		case op.In.F == history.Write:
		case op.In.F == history.CAS && isLookup(op) && found == op.In.Expect:
			return c, false
		case found == history.Absent:
			c.source[op.ID] = initial
		case !isWritten:
			return c, false
		default:
			c.source[op.ID], c.precedes[[2]int{writer.ID, op.ID}] = writer.ID, true
			if !slices.Contains(c.ops, writer) {
				c.ops = append(c.ops, writer)
			}
		}
	}

	for _, a := range c.ops {
		c.precedes[[2]int{initial, a.ID}] = true
		for _, b := range filter(c.ops, func(b history.Op) bool { return inSession(a, b) }) {
			c.precedes[[2]int{a.ID, b.ID}] = true
		}
	}
	for _, via := range c.ops {
		for _, a := range c.ops {
			for _, b := range c.ops {
				if c.isBefore(a.ID, via.ID) && c.isBefore(via.ID, b.ID) {
					c.precedes[[2]int{a.ID, b.ID}] = true
				}
			}
		}
	}
	return c, !slices.ContainsFunc(c.ops, func(op history.Op) bool { return c.isBefore(op.ID, op.ID) })
}

func (c causality) isBefore(a, b int) bool { return c.precedes[[2]int{a, b}] }

// findsOlder reports whether the read found an older version than the other operation wrote or found.
func (c causality) findsOlder(read, other history.Op) bool {
	version := other.ID
	if isLookup(other) {
		version = c.source[other.ID]
	}
	source, isRead := c.source[read.ID]
	return isRead && read.In.Key == other.In.Key && c.isBefore(source, version)
}

func (r run) isCausal() bool {
	c, ok := r.causality()
	return ok && !anyPair(c.ops, func(cause, read history.Op) bool {
		return c.isBefore(cause.ID, read.ID) && c.findsOlder(read, cause)
	})
}

// keepsSessionGuarantees is like isCausal, but follows a cause through at most one other session.
func (r run) keepsSessionGuarantees() bool {
	c, ok := r.causality()
	return ok && !anyPair(c.ops, func(cause, read history.Op) bool {
		if !c.findsOlder(read, cause) {
			return false
		}
		return inSession(cause, read) || anyPair(c.ops, func(write, link history.Op) bool {
			return inSession(cause, write) && isLookup(link) && c.source[link.ID] == write.ID && inSession(link, read)
		})
	})
}
