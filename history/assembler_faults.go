package history

import "time"

// This file turns the harness's own events into History.Faults and History.Leaders. A fault has up to three
// events, which share its ID: the injection begins, the fault is confirmed to be in force, and the healing
// begins.

// addFaultEvent applies a nemesis event to History.Faults. A successful injection opens a FaultInterval, and a
// successful healing closes that FaultInterval.
//
// Healing a fault that is not in force is not an error, because the harness heals every fault once more at
// the end of a run.
func (a *Assembler) addFaultEvent(e *Event, position int) error {
	if e.Fault == nil && e.Phase == "" {
		if !e.Understood {
			a.notes.unknownFaults.add(e.F)
		}
		return nil
	}
	isKnownPhase := e.Phase == phaseBegin || e.Phase == phaseInject || e.Phase == phaseHeal
	if e.Fault == nil || !isKnownPhase {
		return a.errorf(`a fault's event needs both a number "fault" and a "phase" that is "inject" or "heal"; ` +
			`add them, or leave both out`)
	}
	at, begun := time.Duration(e.Time), a.pendingFaults[*e.Fault]
	delete(a.pendingFaults, *e.Fault)
	if e.Error != "" {
		return nil
	}
	i, inForce := a.activeFaults[*e.Fault]
	switch {
	case e.Phase == phaseBegin:
		a.pendingFaults[*e.Fault] = FaultInterval{From: position, To: Never, Start: at}
	case e.Phase == phaseInject && inForce:
		return a.errorf("fault %d is injected while it is in force; heal it before, or give this one another number",
			*e.Fault)
	case e.Phase == phaseInject:
		a.activeFaults[*e.Fault] = len(a.h.Faults)
		s := FaultInterval{ID: *e.Fault, Kind: e.F, Text: e.Text, From: position, To: Never, Start: at}
		s.Targets, s.Links = e.Targets, e.Links
		a.h.Faults = append(a.h.Faults, s.extendBackTo(begun))
	case inForce:
		a.h.Faults[i].To, a.h.Faults[i].End = position, at
		delete(a.activeFaults, *e.Fault)
	}
	return nil
}

// addMonitorEvent records a leader change, and skips any other event of Monitor.
func (a *Assembler) addMonitorEvent(e *Event, position int) error {
	if e.F != funcLeader {
		return nil
	}
	term, err := parseTerm(e.Value)
	if err != nil || e.Node == "" {
		return a.errorf(`a leader's event needs a "node" and its term, a whole number, as "value"; add them`)
	}
	a.h.Leaders = append(a.h.Leaders, LeaderChange{
		Position: position, Time: time.Duration(e.Time), Node: e.Node, Term: term,
	})
	return nil
}

// closeOpenFaults makes each fault that was never healed last until the end of the history. It sets the fault's
// FaultInterval.End to the highest timestamp of any operation, leader change or fault.
//
// Operations that were streamed to Options.Each are missing from h.Ops, so the caller must pass their highest
// timestamp as latestStreamed.
func (h *History) closeOpenFaults(latestStreamed time.Duration) {
	latest := latestStreamed
	for i := range h.Ops {
		latest = max(latest, h.Ops[i].Start, h.Ops[i].End)
	}
	for _, l := range h.Leaders {
		latest = max(latest, l.Time)
	}
	for _, s := range h.Faults {
		latest = max(latest, s.Start)
		if s.To != Never {
			latest = max(latest, s.End)
		}
	}
	for i := range h.Faults {
		if h.Faults[i].To == Never {
			h.Faults[i].End = latest
		}
	}
}
