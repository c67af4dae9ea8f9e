// Package runcheck checks that a live run was a meaningful test, using only what the run recorded. [Halts]
// checks that killed and paused nodes really stopped answering. [Unknowns] warns if many operations had an
// unknown outcome even before the first fault.
package runcheck

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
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

// Unknowns is a check that warns if many operations had an unknown outcome before the first fault was
// injected. It only warns: its verdict is always Valid.
type Unknowns struct {
	// OpTimeout is how long clients wait for an answer. If it is 0, any unknown outcome may be a timeout.
	OpTimeout time.Duration
}

// The [Unknowns] check warns if the number of unknown outcomes reaches both of these thresholds. It counts
// only the operations that began after the store's start, and ended before the first fault.
const (
	minUnknown        = 10
	minUnknownPercent = 5
)

func (Unknowns) Name() string { return "known outcomes" }

// Scan warns if many operations had an unknown outcome even before the first fault (see minUnknown for the
// thresholds). That weakens the test, but is not a violation. So the verdict is always Valid, and carries the
// warning in its Reason field.
func (u Unknowns) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	firstFault := time.Duration(math.MaxInt64)
	for _, f := range faults {
		firstFault = min(firstFault, f.Start)
	}
	started := startedAt(keys)

	var total, unknown, timedOut int
	var first history.Op
	for _, ops := range keys {
		for i := range ops {
			op := &ops[i]
			if !op.Ended() || op.Start < started || op.End >= firstFault {
				continue
			}
			total++
			if op.Outcome != history.Unknown || cluster.Marked(*op, cluster.ErrMayServe) { // warned about separately
				continue
			}
			unknown++
			if op.End-op.Start >= u.OpTimeout/2 { // the store's own timeout may be shorter than ours
				timedOut++
			}
			if unknown == 1 || op.Invoke < first.Invoke {
				first = *op
			}
		}
	}

	v := checker.Verdict{Property: u.Name(), Status: checker.Valid}
	areMany := func(n int) bool { return n >= minUnknown && 100*n >= minUnknownPercent*total }
	switch {
	case areMany(timedOut):
		v.Reason = fmt.Sprintf("Warning: %d of %d operations had an unknown outcome without any fault, which weakens the verdict. "+
			"If they timed out, lower --rate or --clients, or raise --op-timeout, in `senkei run`. The first: %s",
			unknown, total, checker.Cause(first))
	case areMany(unknown):
		v.Kind = record.PromptUnknowns
		v.Reason = fmt.Sprintf("Without any fault, %d of %d operations ended in a way that leaves their outcome unknown. "+
			"The first: %s", unknown, total, checker.Cause(first))
	}
	return v
}

// startedAt returns when the store first acknowledged a change, or 0 if it never did. Earlier requests may have waited for
// the first election or for a client program's start, which says nothing about the load.
func startedAt(keys iter.Seq2[string, []history.Op]) (at time.Duration) {
	for _, ops := range keys {
		for i := range ops {
			if op := &ops[i]; op.Outcome == history.OK && op.Changed() && (at == 0 || op.End < at) {
				at = op.End
			}
		}
	}
	return at
}
