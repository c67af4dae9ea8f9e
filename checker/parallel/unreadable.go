package parallel

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// unreadableValues collects the operations whose answers count as results, but had no readable value. A corrupt value looks
// like that, so a single one keeps a history from being valid.
type unreadableValues struct {
	count int
	first history.Op
	// incomplete holds those that a fault may have cut off. They wait until the faults are known.
	incomplete []history.Op
}

func (u *unreadableValues) add(op *history.Op) {
	switch op.ErrKind {
	case history.ValueUnreadable:
		u.addCertain(op)
	case history.ValueIncomplete:
		u.incomplete = append(u.incomplete, *op)
	}
}

func (u *unreadableValues) addCertain(op *history.Op) {
	if u.count == 0 || op.Invoke < u.first.Invoke {
		u.first = *op
	}
	u.count++
}

// Unreadable says which answers had no readable value, or returns "" if there were none. It is the part of
// [Evidence.Missing] that also holds for a handful of operations.
func (e *Evidence) Unreadable() string {
	all := e.unreadable
	for _, op := range e.unreadable.incomplete {
		mayHaveCutOff := func(fault history.FaultInterval) bool {
			overlaps := fault.Start <= op.End && op.Start <= fault.End
			return overlaps && violation.MayHit(fault, op.Node)
		}
		if !slices.ContainsFunc(e.faults, mayHaveCutOff) {
			all.addCertain(&op)
		}
	}

	if all.count == 0 {
		return ""
	}
	return fmt.Sprintf("%s had no readable value; %s",
		textfmt.Count(all.count, "answer"), checker.Cause(all.first))
}
