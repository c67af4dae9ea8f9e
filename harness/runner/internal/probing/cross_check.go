package probing

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file turns the steps that a probe gives up on into gaps, and decides which of them accuse the store.

// watchLagMax is how long a cross-check waits for a watch that works to deliver a new change.
const watchLagMax = 10 * time.Second

// Stop gives up on the steps that are failing. The probe issues no further operations, and ignores those that are open.
func (p *Probe) Stop(now time.Duration) {
	for _, s := range p.scripts {
		if s.isFailing() && s.gap == nil {
			s.gap = s.describeFailure(p.baseline, now)
			s.gap.MayBeChance = p.intermittence.isEvident() && s.survey == nil
			s.furthest = s.failedAt
			s.at = min(s.at, s.furthest)
			p.failed = append(p.failed, s)
		}
	}
	p.isStopped, p.stages, p.waiting, p.scripts = true, nil, nil, nil
}

// describeFailure returns the gap of the step that last failed. until is when the probe stopped trying.
func (s *script) describeFailure(b *Baseline, until time.Duration) *recovery.Gap {
	failed := s.steps[s.failedAt]

	what := recovery.NoEffect
	switch {
	case s.survey != nil:
		what = recovery.Unresponsive
	case failed.isWatch():
		what = recovery.MuteWatch
	case (failed.demand == newValue || failed.demand == noValue) && s.lastFailure.Outcome == history.OK:
		what = recovery.StaleNode
	case failed.isReadOnly() && s.oldKey != "" && failed.node == "":
		what = recovery.Unreadable
	}

	gap := newGap(what, s.lastFailure, s.failures, until)
	if what == recovery.NoEffect {
		gap.Function, gap.Variant = string(failed.function), failed.variant
	}
	if failed.node != "" {
		gap.Nodes = []history.NodeID{failed.node}
		gap.Conclusive = s.hangs >= recovery.FailuresMin
	}
	if key := cmp.Or(s.oldKey, failed.prefix); key != "" {
		gap.Keys, gap.KeyCount = []string{key}, 1
	}
	for _, other := range s.steps {
		if other.form == failed.form && s.lastFailure.Outcome != history.OK && other.node == failed.node {
			gap.LastSuccess = max(gap.LastSuccess, other.succeededAt)
		}
	}

	// An old lock may be held by a connection that its client has replaced since. Different transfers may cancel out.
	isLock := failed.function == history.Acquire || failed.function == history.Release
	gap.Unclear = gap.Unclear || isLock && s.oldKey != "" || what == recovery.StaleNode && s.refusals > 0
	gap.MayBeFull = s.lastFailure.Outcome == history.Failed && failed.stores() && (s.oldKey != "" || failed.form == wideTxn)

	// A balance, or the retention of a log, may forbid just these arguments.
	if op := s.lastFailure; failed.repeat != nil {
		gap.Unclear, gap.Cause = true, fmt.Sprintf("%s's %s%s ended with: %s", op.ClientName(), op.In, op.On(), textfmt.Shorten(op.Err, 200))
	}
	return &gap
}

// CrossCheck resumes a stopped probe, to find out whether a correct design could explain its gaps. Keys and roles may
// have moved, and old revisions may be gone. So each step that failed is offered to every node in turn, at a new
// revision. Its gap is conclusive if no node serves it even so. No operation may be open.
//
// After that, the probe reads the workload's keys that it has not reached.
func (p *Probe) CrossCheck() {
	p.isStopped = false
	p.stages = []func(time.Duration){p.beginRereads}
	for _, s := range p.failed {
		if s.gap.Conclusive || s.survey != nil {
			continue
		}
		for i := range s.steps {
			s.steps[i].node = ""
		}
		s.via = max(0, slices.Index(p.baseline.clients.Nodes, s.lastFailure.Node))
		s.failures, s.due, s.avoidsPast = 0, 0, true

		// A failed update may have had its effect, so the next node gets a fresh start. A watch needs a new change.
		if !s.steps[s.furthest].isReadOnly() {
			s.via = (s.via + 1) % len(p.baseline.clients.Nodes)
			s.restart()
		} else if s.watch != nil {
			s.restart()
		}
		p.begin(s)
	}
}

// addCrossCheck takes in another attempt at the step that left the gap of s, and ends the script once the result is clear.
func (p *Probe) addCrossCheck(s *script, op history.Op, isMet bool) {
	s.crossChecks++
	isLagging := s.isWithinLag || s.watch != nil && op.Outcome == history.OK && op.End < s.updatedAt+watchLagMax
	switch {
	case !isMet && (s.crossChecks < p.CrossChecksMax() || isLagging):
		return
	case !isMet:
		s.gap.Conclusive, s.gap.Nodes = true, nil
		if s.gap.Failures >= recovery.FailuresMin { // a cross-check does not make up for too few attempts
			s.gap.Failures += s.crossChecks
			s.gap.Until = op.End
		}
		if s.tryOnOldKey(p.baseline, op) {
			return
		}
	case s.gap.Conclusive: // only an old key has taken it
		s.gap.Conclusive, s.gap.MayBeFull = false, true
	case len(s.gap.Nodes) > 0 && s.gap.Nodes[0] != op.Node: // another node has served it
	case op.In.F == history.Follow || formOf(op.In) == pastRange:
		s.gap.MayBeCompacted = true
	default:
		s.gap.MayBeChance = true
	}
	s.at = len(s.steps)
}

// tryOnOldKey moves a cross-check to one of the workload's keys, if all nodes have refused op on a new one. The store may
// limit the number of its keys. It reports whether it has done so.
func (s *script) tryOnOldKey(b *Baseline, op history.Op) bool {
	written := slices.IndexFunc(b.order, func(key string) bool { return b.keys[key].updates > 0 })
	isRefusedUpdate := op.Outcome == history.Failed && formOf(op.In).stores() && !isRoutineRefusal(op)
	if !isRefusedUpdate || s.oldKey != "" || written < 0 || len(b.stepsOf(op.In.F)) == 0 {
		return false
	}

	s.steps = b.stepsOf(op.In.F)
	if op.In.F == history.CAS {
		s.steps = b.stepsOf(history.Read, history.CAS)
	}
	s.oldKey, s.furthest = b.order[written], len(s.steps)-1
	s.crossChecks, s.failures, s.due = 0, 0, 0
	s.restart()
	return true
}

// CrossChecksMax returns how often [Probe.CrossCheck] tries a step: at least twice through each node.
func (p *Probe) CrossChecksMax() int { return 2*len(p.baseline.clients.Nodes) + 1 }

// Finish adds the gaps of a stopped probe to the record.
func (p *Probe) Finish(r *recovery.Record) {
	b := p.baseline
	writes := recovery.WriteProbe{LastWrite: b.lastUpdate, Succeeded: p.hasStored}

	for _, s := range p.failed {
		if p.hasStored || !s.steps[s.furthest].stores() || s.survey != nil {
			r.Gaps = recovery.Gaps(r.Gaps).With(*s.gap)
			continue
		}

		// A store that takes no update at all is read-only, whichever forms were tried through whichever nodes.
		writes.Failures += s.gap.Failures
		writes.Unclear, writes.Cause, writes.Until = s.gap.Unclear, s.gap.Cause, max(writes.Until, s.gap.Until)

		// The script got no further than this function, and others may have worked for longer.
		writes.Function = s.steps[s.furthest].function
		writes.LastWrite = cmp.Or(b.lastUpdateBy[writes.Function], b.lastUpdate)
	}

	if writes.Failures > 0 || writes.Succeeded && !b.HasStored() {
		r.Writes = &writes
	}
}
