package hunt

import "time"

// This file decides how many runs are played at a time. A run mostly waits, for elections and timeouts, so several can
// share a machine.

const (
	// lanesMax is the largest number of runs at a time, unless the user gives another.
	lanesMax = 3
	// heavyStartTime is the time to start from which a store is taken to need the machine for itself.
	heavyStartTime = 15 * time.Second
)

// laneMode says whether runs may share the machine.
//
//	exclusive        sideBySide ◄──► crowded
//
// Invariant: in the mode exclusive, no run has neighbors.
type laneMode uint8

const (
	// exclusive means that two clusters of the store could meet, so runs always take turns.
	exclusive laneMode = iota
	// sideBySide means that runs may share the machine.
	sideBySide
	// crowded means that a cluster has failed to start beside another, so runs take turns. The two may have wanted the
	// same subnet, or more memory than there is.
	crowded
)

func (m laneMode) String() string { return [...]string{"exclusive", "side by side", "crowded"}[m] }

// firstLaneMode returns the mode in which a hunt begins.
func (h *Hunt) firstLaneMode() laneMode {
	// Local processes of an unknown store may have fixed ports or paths, through which two clusters would meet. So may
	// containers that are allowed to mount a path of this machine.
	isContained := h.Setup.Runtime == "docker" && len(h.Setup.ComposeAllow) == 0
	if isContained || h.System.IsReference() {
		return sideBySide
	}
	return exclusive
}

// becomeCrowded makes runs take turns. It may be called again for a run that was under way.
func (h *liveHunt) becomeCrowded() {
	if h.laneMode == exclusive {
		panic(illegalTransition("the lanes", h.laneMode, crowded))
	}
	h.laneMode = crowded
}

// becomeSideBySide lets runs share the machine again, because the crowding turned out to have another cause.
func (h *liveHunt) becomeSideBySide() {
	if h.laneMode != crowded {
		panic(illegalTransition("the lanes", h.laneMode, sideBySide))
	}
	h.laneMode = sideBySide
}

// lanes returns how many runs may be played at a time.
func (h *liveHunt) lanes() int {
	// The first run is alone until the store has served for a second, which shows how heavy it is.
	isKnownToBeLight := h.throughput() > 0 && h.startTime() < heavyStartTime
	if h.laneMode == sideBySide && isKnownToBeLight {
		return h.JobsMax()
	}
	return 1
}
