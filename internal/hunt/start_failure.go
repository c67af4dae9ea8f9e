package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/runner"
	"senkei/internal/base/dockerapi"
	"senkei/internal/run/tally"
)

// This file finds out why a cluster did not come up, and what follows from that.

// startFailure is the cause that the hunt blames for a cluster that never served.
type startFailure uint8

const (
	// badSetup means that the description, the store or this machine is broken. It ends the hunt with an error.
	badSetup startFailure = iota
	// interruption means that the hunt stopped the run itself.
	interruption
	// nodeExit means that a node exited in a cluster that has started before. The run is undecided.
	nodeExit
	// crowding means that other clusters were running. The attacks are tried again, alone.
	crowding
	// badVariant means that a cluster which the user did not describe failed on its own. Its attacks are impossible.
	badVariant
)

// blameStart returns the cause for which the cluster of r never served.
func (h *liveHunt) blameStart(r *run) startFailure {
	lacksDiskSpace := errors.Is(r.err, runner.ErrDiskFull) || errors.Is(r.err, syscall.ENOSPC)
	lacksImage := errors.Is(r.err, dockerapi.ErrImageUnavailable)
	lacksRuntime := errors.Is(r.err, record.ErrRuntimeFailed)

	switch {
	case r.stopped:
		return interruption
	case lacksDiskSpace || lacksImage || lacksRuntime: // no variant of the cluster can do without them
		return badSetup
	case r.standing == trusted && !h.hasServed():
		return badSetup
	case r.standing == trusted && errors.Is(r.err, cluster.ErrExited):
		return nodeExit
	case len(r.neighbors) > 0:
		return crowding
	case r.standing == onTrial:
		return badVariant
	}
	return badSetup
}

// finishUnstarted is [liveHunt.finish] for a run whose cluster did not come up.
func (h *liveHunt) finishUnstarted(ctx context.Context, r *run) error {
	switch h.blameStart(r) {
	case badSetup:
		r.countTries()
		return r.err

	case interruption:
		// The error of an interrupted start says what the cluster was waiting for.
		if r.err != nil && !h.hasServed() {
			h.note(r, "the cluster had not started: %s", shortLine(r.err.Error()))
		}
		r.countTries()

	case nodeExit:
		r.result.Checks = checker.Verdict{Summary: checker.SummaryUnknown, Reason: shortLine(r.err.Error())}
		h.note(r, "%s", r.result.Checks.Reason)
		if len(r.neighbors) > 0 {
			h.becomeCrowded()
		}
		h.record(r)

	case crowding:
		h.note(r, "the store did not serve beside another cluster, so runs now take turns")
		h.warnOfCrowding(ctx, r)
		h.becomeCrowded()
		r.returnTries()

	case badVariant:
		// The variant fails alone too, so its earlier neighbors were not to blame.
		if h.laneMode == crowded {
			h.becomeSideBySide()
		}
		cause, _ := h.explainNoService(ctx, r)
		h.ruleOutVariant(r.variant, cause)
		r.returnTries()

		// Only the next run can tell whether the store starts at all, so it gets the whole budget.
		if !h.hasServed() {
			h.startBudget()
		}
	}
	return nil
}

// warnOfCrowding keeps the failure of r in the verdict, because the run is not counted, and its retry may pass.
func (h *liveHunt) warnOfCrowding(ctx context.Context, r *run) {
	if r.standing == trusted {
		text := "A cluster did not start beside another: " + shortLine(r.err.Error())
		h.tally.AddWarning(tally.Warning{Topic: "crowded start", Text: text})
		return
	}

	if cause, nodeFailed := h.explainNoService(ctx, r); nodeFailed {
		text := fmt.Sprintf("A node failed before its cluster had served, in %s: %s", r.dir, cause)
		h.tally.AddWarning(tally.Warning{Topic: "early node failure", Text: text})
	}
}

// explainNoService says why the cluster of r never served, and whether a node failed.
func (h *liveHunt) explainNoService(ctx context.Context, r *run) (cause string, nodeFailed bool) {
	// Without an error of their own, the nodes may have started, and then crashed.
	if r.err == nil || errors.Is(r.err, errNoService) {
		if result, err := h.Check(ctx, r.dir); err == nil && len(result.Failures) > 0 {
			return shortLine(result.Failures[0].Reason), true
		}
	}
	return shortLine(cmp.Or(r.err, errNoService).Error()), errors.Is(r.err, cluster.ErrExited)
}
