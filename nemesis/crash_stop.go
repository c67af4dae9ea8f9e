package nemesis

import (
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file holds the fault budget of the crash-stop model, in which a node that crashes never returns. A store that
// keeps its log and its votes only in memory can promise no more: a node that came back empty could vote twice, or help
// to elect a leader that lacks committed entries.
//
//   - A kill is final. Nothing restarts its targets.
//   - In a whole run, only a minority of each role crashes. That holds for roles without a quorum too, because nothing
//     says how many of their nodes the store needs. So a role of one or two nodes loses none.
//   - No fault may restart a node, or aim at what a disk keeps for a restart.
//   - A cluster does not both lose nodes and remove members, because together they could take its majority for good.
//
// [BindCrashStop] enforces the budget. plan_crash_stop.go only keeps drawn schedules within it.

// ErrBeyondCrashStop means that a store with the promise crash-stop need not survive a fault.
var ErrBeyondCrashStop = errors.New("the store promises only crash-stop")

// StopsForGood reports whether f ends the processes of its targets, and leaves their restart to its healing. In the
// crash-stop model, such a fault is never healed.
func StopsForGood(f Fault) bool {
	switch f := f.(type) {
	case Kill, Terminate:
		return true
	case Defined:
		return f.definition.Effect == Crashes && !f.definition.Momentary
	default:
		return false
	}
}

// StopsForGood reports whether the function [StopsForGood] holds for the faults of this kind.
func (k Kind) StopsForGood() bool { return StopsForGood(k.zero) }

// CheckNoRestart returns an error if f makes sense only for a store whose nodes can restart.
func CheckNoRestart(f Fault) error {
	if StopsForGood(f) {
		return nil
	}

	restarting := []cluster.Capability{cluster.CanKill, cluster.CanTroubleDisks, cluster.CanLimitMemory, cluster.CanReplace}
	needsRestart := slices.ContainsFunc(f.Needs(), func(can cluster.Capability) bool { return slices.Contains(restarting, can) })
	if d, _ := DefinitionOf(f); needsRestart || d.Effect == Crashes {
		return fmt.Errorf("%w, and this fault needs nodes that can restart", ErrBeyondCrashStop)
	}
	return nil
}

// BindCrashStop is like f.Bind, for a store with the promise crash-stop. If f would exceed that promise, given the nodes
// in v.Crashed, the error wraps [ErrBeyondCrashStop].
func BindCrashStop(f Fault, v View) (Fault, error) {
	bound, err := f.Bind(v)
	if err != nil {
		return nil, err
	}
	if err := CheckNoRestart(bound); err != nil {
		return Bound(bound, err)
	}

	if len(bound.Damage().Removed) > 0 && len(v.Crashed) > 0 {
		return Bound(bound, fmt.Errorf("no member may be removed after %s crashed for good", textfmt.JoinCommas(v.Crashed)))
	}
	if !StopsForGood(bound) {
		return bound, nil
	}
	for _, d := range v.Held {
		if len(d.Removed) > 0 {
			return Bound(bound, fmt.Errorf("no node may crash for good while %s is not a member", textfmt.JoinCommas(d.Removed)))
		}
	}
	return Bound(bound, checkMinorities(v.Roles.For(v.Nodes), slices.Concat(v.Crashed, HitBy(bound))))
}

// checkMinorities returns an error unless the crashed nodes are a minority of each role.
func checkMinorities(roles cluster.Roles, crashed []history.NodeID) error {
	for _, r := range roles {
		lost := len(r.Nodes) - len(OtherNodes(r.Nodes, crashed))
		if most := MaxMinority(len(r.Nodes)); lost > most {
			return fmt.Errorf("%w, so at most %d of %s may crash in a run, and this makes %d",
				ErrBeyondCrashStop, most, textfmt.JoinCommas(r.Nodes), lost)
		}
	}
	return nil
}

// CrashesMax returns how many nodes of a cluster may crash in the crash-stop model.
func CrashesMax(roles cluster.Roles) (most int) {
	for _, r := range roles {
		most += MaxMinority(len(r.Nodes))
	}
	return most
}
