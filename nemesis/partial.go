package nemesis

import (
	"context"
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file finds out what a failed injection did to its targets. For example, a kill of three nodes fails if one of
// them has already exited, but the other two die all the same.

// MayBePartial reports whether [Partial] can tell how much of f took effect. That is so for the faults that stop nodes.
func MayBePartial(f Fault) bool {
	switch f.(type) {
	case Kill, Terminate, Power, Crash, Restart, Pause:
		return true
	default:
		return false
	}
}

// Partial returns the part of f that took effect although its injection or confirmation ended in failure. It returns
// nil if no target is known to have been hit. Call it before f is healed.
//
// A target that had exited by itself counts as killed, because the healing restarts it with the others.
func Partial(ctx context.Context, c cluster.Cluster, f Fault, failure error) Fault {
	isHit := func(n history.NodeID) bool { return hasMotion(ctx, c, n, cluster.Stopped, cluster.Mixed) }
	part := f
	switch f.(type) {
	case Pause:
		isHit = func(n history.NodeID) bool { return hasMotion(ctx, c, n, cluster.Frozen) }
	case Power, Crash:
		// The disks lose their unsynced data only once all targets have been killed without an error.
		part = Kill{TargetsOf(f)}
	case Restart:
		// A target that runs may have been restarted already. If only the confirmation failed, all have.
		isDown := isHit
		progress, isIncomplete := errors.AsType[*incompleteRestart](failure)
		isHit = func(n history.NodeID) bool {
			return !isIncomplete || slices.Contains(progress.killed, n) || slices.Contains(progress.killing, n) && isDown(n)
		}
	}

	hit := slices.DeleteFunc(slices.Clone(HitBy(f)), func(n history.NodeID) bool { return !isHit(n) })
	if len(hit) == 0 {
		return nil
	}
	return WithTargets(part, Targets{Names: hit})
}

// hasMotion reports whether the processes of node n are seen in one of the given states.
func hasMotion(ctx context.Context, c cluster.Cluster, n history.NodeID, motions ...cluster.ProcessState) bool {
	is, err := inspect(ctx, c, n)
	return err == nil && slices.Contains(motions, is.State)
}

// incompleteRestart is the error of a [Restart], together with its progress.
type incompleteRestart struct {
	error
	killed  []history.NodeID // were seen stopped, and may be running again
	killing []history.NodeID // the targets of the latest kill, which may have failed
}

func (e *incompleteRestart) Unwrap() error { return e.error }
