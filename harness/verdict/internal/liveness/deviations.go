package liveness

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

// This file keeps a store from being blamed for faults that did not follow the schedule. An expectation is written for
// the schedule, so it may well fail under other faults.

// checkWindow checks e in one window. A violation becomes Unknown if a deviation may be its cause.
func (e expectation) checkWindow(seen runData, window history.FaultInterval) checker.Verdict {
	check, known := checks[e.Of]
	if !known {
		return unknown("this version of Senkei does not know this expectation")
	}

	checkOn := func(seen runData) checker.Verdict { return check(e, seen, window) }
	v := seen.unlessMetByGrace(checkOn(seen), window.Start, checkOn)

	// checkRecovery looks for deviations itself, because its deadlines are not those of the window.
	if v.Status != checker.Invalid || e.Of == nemesis.ExpectRecovery {
		return v
	}
	d, found := e.findDeviation(seen, window)
	if !found {
		return v
	}

	// The violation may also show before the deviation, or after the store has served again.
	parts := []history.FaultInterval{{Start: window.Start, End: d.From}}
	if write, served := seen.firstWrite(d.To, window.End); served {
		parts = append(parts, history.FaultInterval{Start: write.End, End: window.End})
	}
	for _, part := range parts {
		if e.holdsThroughout() && part.Start < part.End {
			if inPart := e.checkWindow(seen, part); inPart.Status == checker.Invalid {
				return inPart
			}
		}
	}
	return unknown("%s, but %s", v.Reason, describeDeviation(d))
}

// holdsThroughout reports whether e must hold in every part of its window, and not only once.
func (e expectation) holdsThroughout() bool {
	return e.needsOutage() || e.Is == "true" || e.Is == "one"
}

// findDeviation returns a deviation that may explain why e was not met in the window.
func (e expectation) findDeviation(seen runData, window history.FaultInterval) (_ nemesis.Deviation, found bool) {
	for _, d := range seen.deviations {
		if e.mayBeUpsetBy(d, seen, window) {
			return d, true
		}
	}
	return nemesis.Deviation{}, false
}

func describeDeviation(d nemesis.Deviation) string {
	return fmt.Sprintf("the %s fault %s from %s to %s", d.Kind, deviationVerbs[d.Cause], formatTime(d.From), formatTime(d.To))
}

var deviationVerbs = map[nemesis.DeviationCause]string{
	nemesis.FaultUnconfirmed: "may or may not have been in force",
	nemesis.FaultUnhealed:    "may or may not have lasted",
	nemesis.FaultLate:        "was behind its schedule, and lasted",
	nemesis.FaultSkipped:     "was not injected as planned",
}

// mayBeUpsetBy reports whether a correct store may fail e in the window because of d.
func (e expectation) mayBeUpsetBy(d nemesis.Deviation, seen runData, window history.FaultInterval) bool {
	switch {
	case d.From >= window.End:
		// Logs may become equal at any time until the run ends, unless a fault is left.
		return e.Of == nemesis.ExpectLogs && d.IsUncertain() && !seen.observedUntil(d.To)
	case d.Step == e.Step && !d.IsUncertain():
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
func (e expectation) needsOutage() bool { return e.Is == "none" || e.Is == "false" }

// isLostDuring reports whether the confirmed faults alone left no majority throughout the window.
func (r runData) isLostDuring(window history.FaultInterval) bool {
	return slices.ContainsFunc(r.periods, func(p Period) bool {
		return p.Health == Lost && p.From <= window.Start && window.End <= p.To
	})
}
