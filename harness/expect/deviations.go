package expect

import (
	"fmt"
	"slices"

	"senkei/history"
	"senkei/nemesis"
)

// This file keeps a store from being blamed for faults that did not follow the schedule. An expectation is written for
// the schedule, so it may well fail under other faults.

// describeDeviation returns a clause on a deviation that may explain why e was not met in the window, or "".
func (e Expectation) describeDeviation(seen runData, window history.Span) string {
	for _, d := range seen.deviations {
		if e.mayBeUpsetBy(d, seen, window) {
			return fmt.Sprintf("the %s fault %s from %s to %s", d.Kind, deviationVerbs[d.Cause], formatTime(d.From), formatTime(d.To))
		}
	}
	return ""
}

var deviationVerbs = map[nemesis.DeviationCause]string{
	nemesis.FaultUnconfirmed: "may or may not have been in force",
	nemesis.FaultLate:        "was behind its schedule, and lasted",
	nemesis.FaultSkipped:     "was not injected as planned",
}

// mayBeUpsetBy reports whether a correct store may fail e in the window because of d.
func (e Expectation) mayBeUpsetBy(d nemesis.Deviation, seen runData, window history.Span) bool {
	switch {
	case d.From >= window.End:
		// Logs may become equal at any time until the run ends, unless a fault is left.
		return e.Of == nemesis.ExpectLogs && d.Cause == nemesis.FaultUnconfirmed && !seen.observedUntil(d.To)
	case d.Step == e.Step && d.Cause != nemesis.FaultUnconfirmed:
		return false // the window follows the step's own fault
	case e.needsOutage():
		return d.To > window.Start && !seen.isLostDuring(window)
	case d.Cause == nemesis.FaultSkipped:
		// A missing fault does no harm, but another step may have relied on it for an election.
		return d.To > window.Start && e.Is == "new" && !e.Fault
	}

	// A fault that stays too long also uses up the time that the schedule left for recovery. So the doubt lasts until
	// the store has served again.
	_, hasRecovered := seen.firstWrite(d.To, window.Start)
	return !hasRecovered
}

// needsOutage reports whether e expects the faults to stop the store.
func (e Expectation) needsOutage() bool { return e.Is == "none" || e.Is == "false" }

// isLostDuring reports whether the confirmed faults alone left no majority throughout the window.
func (r runData) isLostDuring(window history.Span) bool {
	return slices.ContainsFunc(r.periods, func(p Period) bool {
		return p.Health == Lost && p.From <= window.Start && window.End <= p.To
	})
}
