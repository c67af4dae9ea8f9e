package recovery

import (
	"slices"

	"senkei/history"
)

// This file learns what a store refuses by design, so that a probe does not demand it. The evidence is a failure before
// the first fault that no later success contradicts.

// restrictions says how a store differs from one that serves every request on every node.
type restrictions struct {
	// placesKeys is set if each key lives on only some of the nodes, and the others refuse it.
	placesKeys bool
	// limitsKeys is set if a key can be full, and then takes no further update. The history only suggests that, and the
	// probe confirms it; see [Probe.beginFullKeys].
	limitsKeys bool
}

// access is the reading or the updating of a key through one node.
type access struct {
	node     history.NodeID
	isUpdate bool
}

// accesses records how the nodes have treated one key.
type accesses struct {
	served      []access
	failedEarly []access // before the first fault
	// failedUpdates counts the updates that failed before the first fault, through a node that had taken one. A
	// successful update resets it.
	failedUpdates int
}

func accessOf(k kind, n history.NodeID) access { return access{node: n, isUpdate: !k.isReadOnly()} }

// add takes in an operation on the key. isEarly says that no fault has begun yet.
func (a *accesses) add(op history.Op, isEarly bool) {
	k := kindOf(op.In)
	this := accessOf(k, op.Node)

	if op.Outcome == history.OK {
		if !slices.Contains(a.served, this) {
			a.served = append(a.served, this)
		}
		if k.stores() {
			a.failedUpdates = 0
		}
		return
	}

	if !isEarly || isRoutineRefusal(op) {
		return
	}
	if !slices.Contains(a.failedEarly, this) {
		a.failedEarly = append(a.failedEarly, this)
	}
	if k.stores() && slices.Contains(a.served, this) {
		a.failedUpdates++
	}
}

// findRestrictions returns the restrictions that the history shows.
func (b *Baseline) findRestrictions() (r restrictions) {
	hasReads := len(b.stepsOf(readingKinds...)) > 0
	for _, name := range b.order {
		a := b.keys[name].accesses

		// The final reads ask every node for every key, so a node that merely stumbled has served the key since.
		for _, failed := range a.failedEarly {
			if failed.isUpdate && hasReads { // followers may refuse updates of any key, so reads tell better
				continue
			}
			hasServed := slices.ContainsFunc(a.served, func(served access) bool { return served.node == failed.node })
			r.placesKeys = r.placesKeys || !hasServed && len(a.served) > 0 && b.servesAnyKey(failed.node)
		}
	}
	return r
}

// keysThatSeemFull returns the keys that stopped taking updates before the first fault, and never took another.
func (b *Baseline) keysThatSeemFull() (keys []string) {
	for _, name := range b.order {
		if b.keys[name].accesses.failedUpdates >= FailuresMin {
			keys = append(keys, name)
		}
	}
	return keys
}

func (b *Baseline) servesAnyKey(n history.NodeID) bool {
	isServed := func(k kind) bool { return b.served(k, n) }
	return slices.ContainsFunc(readingKinds, isServed) || slices.ContainsFunc(storingKinds, isServed)
}

// holds reports whether node n is known to serve key, or a new key if that is empty.
func (b *Baseline) holds(n history.NodeID, key string) bool {
	if !b.restrictions.placesKeys {
		return true
	}
	return key != "" && slices.ContainsFunc(b.keys[key].accesses.served, func(a access) bool { return a.node == n })
}
