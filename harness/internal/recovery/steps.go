package recovery

import (
	"slices"
	"time"

	"senkei/history"
)

// This file composes the steps of a probe's scripts from the kinds of operation that have had an effect.

// step is one operation of a [script].
type step struct {
	kind kind
	// node is the node that must serve the step. If it is empty, any node will do.
	node history.NodeID
	// needsOnlyAnswer is set if a refusal will do.
	needsOnlyAnswer bool
	// needsNewValue is set for a read that must return something else than the reads before the script's first update.
	needsNewValue bool
	// mayFail is set for the read of a key without a value, if the store may take that for an error.
	mayFail bool
	// mayBeFull is set for the update of a key that seemed full. If it has no effect, the store limits its keys.
	mayBeFull bool
	// isForced is set for a release by another client than the holder. The store may refuse it.
	isForced bool

	succeededAt time.Duration // when the step last had an effect, or 0
	failures    []history.Op  // the latest attempt on each node and key, if it failed
}

// stepsOf returns a step for each of the kinds that has had an effect.
func (b *Baseline) stepsOf(kinds ...kind) (steps []step) {
	for _, k := range kinds {
		if b.kinds[k] != nil {
			steps = append(steps, step{kind: k})
		}
	}
	return steps
}

// kindsToAnswer returns the kinds of operation that perhaps only the leader serves, but that the other nodes are known
// not to leave waiting: at most one that reads, and one that stores.
func (b *Baseline) kindsToAnswer() (kinds []kind) {
	reads, updates := b.stepsOf(readingKinds...), b.stepsOf(storingKinds...)
	for _, steps := range [][]step{reads, updates} {
		if len(steps) == 0 || b.clients.AskLeader || b.sharing.isShared(steps[0].kind) {
			continue
		}

		// A follower that refuses reads may still hold updates back until it leads.
		k := steps[0].kind
		isRefused := b.sharing.followersAnswer() && (k.isReadOnly() || len(reads) == 0)
		if isRefused || b.sharing.seemsShared(k) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// pin returns the steps, of which node n must serve those that it owes.
func (b *Baseline) pin(n history.NodeID, steps []step) []step {
	steps = slices.Clone(steps)
	for i := range steps {
		if b.owes(n, steps[i].kind) {
			steps[i].node = n
		}
	}
	return steps
}

// pinOnKey is like pin, for steps on the given key. It is empty for a new key.
func (b *Baseline) pinOnKey(n history.NodeID, key string, steps []step) []step {
	if !b.holds(n, key) {
		return steps
	}
	return b.pin(n, steps)
}

// readsThrough returns the steps that read key through each of the nodes that owes that. If none does, any node may
// serve them.
func (b *Baseline) readsThrough(key string, nodes ...history.NodeID) (steps []step) {
	reads := b.stepsOf(readingKinds...)
	for _, n := range nodes {
		if b.OwesReads(n) && b.holds(n, key) {
			steps = append(steps, b.pin(n, reads)...)
		}
	}
	if len(steps) == 0 {
		return reads
	}
	return steps
}

// emptyReadsThrough is like readsThrough, for a key that may have no value.
func (b *Baseline) emptyReadsThrough(key string, nodes ...history.NodeID) []step {
	steps := b.readsThrough(key, nodes...)
	for i := range steps {
		steps[i].mayFail = !b.readsEmptyKeys
	}
	return steps
}

// updatesThrough returns the steps that use every kind of operation on key through node n, except lasting watches. The
// updates are read back through the given readers.
func (b *Baseline) updatesThrough(n history.NodeID, key string, readers ...history.NodeID) []step {
	steps := b.pinOnKey(n, key, b.stepsOf(storingKinds...))
	if b.kinds[kind(history.Watch)] != nil {
		// A watch starts just before the latest change. The second write keeps that from being revision 0, to which
		// stores give special meanings.
		steps = append(steps, b.pinOnKey(n, key, b.stepsOf(kind(history.Write), kind(history.Watch)))...)
	}

	// The checker rejects a stale read, unless the store may lag. Then the script itself waits for the update to show.
	for _, read := range b.readsThrough(key, readers...) {
		read.needsNewValue = b.clients.Lag > 0 && b.HasStored()
		steps = append(steps, read)
	}

	if removals := b.stepsOf(removingKinds...); len(removals) > 0 {
		steps = slices.Concat(steps, b.pinOnKey(n, key, removals), b.emptyReadsThrough(key, n))
	}

	// Locks and IDs cannot be read. Only a second round shows that the store has kept the updates of the first.
	if len(b.stepsOf(readingKinds...)) == 0 {
		steps = slices.Repeat(steps, 2)
	}
	return steps
}

// newKeySteps returns the steps that test node n on a new key.
func (b *Baseline) newKeySteps(n history.NodeID) []step {
	return append(b.emptyReadsThrough("", n), b.updatesThrough(n, "", n)...)
}

// oldKeySteps returns the steps that test one of the workload's keys.
//
// They first read the key through every node, because it may have been damaged since its final read, and an update
// could repair it. Updating it through every node too would take too long. So they use the nodes that have left a failure
// on the key or, if none has, node n.
func (b *Baseline) oldKeySteps(key string, n history.NodeID) []step {
	all := b.clients.Nodes
	updaters := slices.DeleteFunc(slices.Clone(all), func(n history.NodeID) bool {
		return !b.keys[key].hasFailureOn(n) || !b.sharing.updates.isShared
	})
	if len(updaters) == 0 {
		updaters = []history.NodeID{n}
	}

	steps := b.oldKeyReads(key)
	if b.restrictions.limitsKeys {
		return steps
	}

	for _, updater := range updaters {
		steps = append(steps, b.updatesThrough(updater, key, all...)...)
	}
	return steps
}

// oldKeyReads returns the steps that read one of the workload's keys through every node.
func (b *Baseline) oldKeyReads(key string) []step {
	if !b.keys[key].isWritten {
		return b.emptyReadsThrough(key, b.clients.Nodes...)
	}
	return b.readsThrough(key, b.clients.Nodes...)
}

// canProbeBriefly reports whether [Baseline.briefKeySteps] suit the store. Its keys must be registers that take further
// writes. Its reads must not lag, because only an update tells a node that lags from one that is stuck.
func (b *Baseline) canProbeBriefly() bool {
	isPlainRegister := b.kinds[kind(history.Write)] != nil && b.kinds[kind(history.Watch)] == nil
	return isPlainRegister && !b.restrictions.limitsKeys && b.clients.Lag == 0
}

// briefKeySteps is like oldKeySteps, but demands only those updates that have left a failure on the key. If none has, it
// demands one write through node n, because a fault may damage a key that the workload has left.
func (b *Baseline) briefKeySteps(key string, n history.NodeID) []step {
	var updates []step
	for _, f := range b.keys[key].failures {
		kinds := []kind{f.kind}
		switch {
		case f.kind.isReadOnly():
			continue
		case f.kind.is(history.CAS): // it needs a value that the script knows
			kinds = []kind{kind(history.Write), f.kind}
		}
		updates = append(updates, b.pinOnKey(f.node, key, b.stepsOf(kinds...))...)
	}
	if len(updates) == 0 {
		updates = b.pinOnKey(n, key, b.stepsOf(kind(history.Write)))
	}
	return append(b.oldKeyReads(key), updates...)
}
