package runcheck

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

// Halts checks that kills and pauses really silenced their nodes. The verdict is Unknown if a node answered a
// request that both began and ended while the node was down or paused.
//
// Imprecise timing cannot cause a false alarm, because both kinds of interval are recorded conservatively. An
// operation's recorded interval is too wide: it starts before the request is sent, and ends after the answer
// arrives. A fault's recorded interval is too narrow: it starts after the fault is verified, and ends before
// its healing starts.
type Halts struct {
	Applied nemesis.Schedule // the injected faults, with their actual times
	Nodes   []history.NodeID
	// ClientsPinned is true if each request went only to the node that its operation records.
	//
	// If it is false, a client may have failed over. A success recorded on a killed n1 may really have come
	// from n2, and so proves nothing about n1. The check then reports only writes that succeeded while every
	// node should have been down.
	ClientsPinned bool
}

func (Halts) Name() string { return "effective kills and pauses" }

// HaltingFaults returns the injected faults during which the targeted nodes should not have answered any
// request, such as kills and pauses. These are the faults that [Halts.Scan] checks.
func (h Halts) HaltingFaults() nemesis.Schedule {
	return slices.DeleteFunc(slices.Clone(h.Applied), func(s nemesis.Step) bool {
		d := s.Fault.Damage()
		if !d.Whole || len(d.Nodes) == 0 {
			return true
		}
		// Also drop a fault that left some nodes running, if clients can fail over. A running node may then
		// have answered in place of a stopped one, so an answer would not show that the fault failed to work.
		return !h.ClientsPinned && len(d.Nodes) < len(h.Nodes)
	})
}

// Scan returns an Unknown verdict if a node answered a request while it should have been killed or paused.
// Otherwise the verdict is Valid.
func (h Halts) Scan(keys iter.Seq2[string, []history.Op], _ []history.FaultInterval) checker.Verdict {
	steps := h.HaltingFaults()
	for _, ops := range keys {
		for _, s := range steps {
			halted := s.Fault.Damage().Nodes
			for i := range ops {
				op := &ops[i]
				during := s.At < op.Start && op.End < s.At+s.For
				if !during || op.Outcome != history.OK || !slices.Contains(halted, op.Node) {
					continue
				}
				if !h.ClientsPinned && !op.Changed() {
					continue
				}
				return checker.Verdict{Property: h.Name(), Summary: checker.SummaryUnknown, Reason: fmt.Sprintf(
					"the fault %q did not hold: %s answered %s, sent at %v, while the fault was in force. "+
						"A server runs outside the node's processes, or clients reach another server",
					s.Fault.String(), op.Node, op.Subject(), op.Start.Round(time.Millisecond))}
			}
		}
	}
	return checker.Verdict{Property: h.Name(), Status: checker.Valid}
}

// Guard wraps a check that relies on kills and pauses having worked, so that it does not blame the store when
// one of them did not. If a node answered a request while it should have been down, the wrapper changes an
// Invalid verdict to Unknown.
func (h Halts) Guard(s checker.Scanner) checker.Scanner { return guarded{s, h} }

type guarded struct {
	checker.Scanner
	halts Halts
}

func (g guarded) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	v := g.Scanner.Scan(keys, faults)
	if v.Status != checker.Invalid || g.halts.Scan(keys, faults).Status == checker.Valid {
		return v
	}
	return checker.Verdict{
		Property: v.Property, Summary: checker.SummaryUnknown,
		Reason: g.Name() + " cannot be checked, because a fault did not hold",
	}
}
