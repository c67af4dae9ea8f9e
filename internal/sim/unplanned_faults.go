package sim

import (
	"fmt"
	"strconv"
	"strings"

	"senkei/history"
)

// This file handles unplanned faults: those that are not in the run's fault schedule, such as random message
// loss. It passes them to Options.Fault, so that they appear in the history.
//
// The constants below are their kinds. Scheduled faults never use these names.
const (
	kindNoise    = "noise"    // background loss, duplication and delay of messages
	kindCrash    = "crash"    // a server that dies during a write, or by its own fault
	kindOperator = "operator" // a request of the careless administrator
)

// beginFault reports, through Options.Fault, that a fault outside the run's schedule has begun. It returns a
// function that reports the end of the fault. Only the first call of that function has any effect.
func (w *World) beginFault(kind, text string, targets ...history.NodeID) (end func()) {
	var heal func()
	switch {
	case w.opts.FaultOn != nil:
		heal = w.opts.FaultOn(kind, text, targets...)
	case w.opts.Fault != nil:
		heal = w.opts.Fault(kind, text)
	}
	return func() {
		if heal != nil {
			heal()
			heal = nil
		}
	}
}

// beginLastingFault reports that an unscheduled fault has begun, and returns a function that reports the end of
// the fault. Calling that function is optional: if the fault is still open when World.Settle heals the cluster,
// Settle ends it.
func (w *World) beginLastingFault(kind, text string, targets ...history.NodeID) (end func()) {
	end = w.beginFault(kind, text, targets...)
	w.endFaults = append(w.endFaults, end)
	return end
}

// beginNoise adds one fault to the history for all background noise: randomly lost, duplicated and delayed
// messages. The fault lasts until the cluster is healed at the end of the run. If the run has no noise,
// beginNoise does nothing.
func (w *World) beginNoise() {
	n := w.opts.Network
	var parts []string
	for _, noise := range []struct {
		chance int // in 10,000
		text   string
	}{
		{n.Loss, "of messages lost"}, {n.Duplicate, "of messages duplicated"}, {n.Reorder, "of messages reordered"},
		{n.Late, "of " + strings.TrimSpace(n.LateKind+" messages") + " late"}, {n.Echo, "of old messages repeated"},
		{w.opts.Clients.Loss, "of clients' messages lost"},
	} {
		if noise.chance > 0 {
			parts = append(parts, strconv.FormatFloat(float64(noise.chance)/100, 'f', -1, 64)+" % "+noise.text)
		}
	}
	if len(parts) > 0 {
		w.beginLastingFault(kindNoise, strings.Join(parts, ", "))
	}
}

// reportCutOff reports that World.Settle has isolated the node n for the rest of the run. This appears in the
// history as a fault that never ends.
func (w *World) reportCutOff(n history.NodeID) {
	text := fmt.Sprintf("%s cut off for good", n)
	if w.slot(n).server.process == nil {
		text = fmt.Sprintf("%s down and cut off for good", n)
	}
	w.beginFault(history.CutOffForGood, text, n)
}
