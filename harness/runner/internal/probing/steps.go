package probing

import (
	"slices"
	"time"

	"senkei/history"
)

// This file composes the steps of a probe's scripts from the forms of request that have had an effect.

// step is one operation of a [script].
type step struct {
	form
	demand demand
	// node is the node that must serve the step. If it is empty, any node will do.
	node history.NodeID
	// prefix is that of a range read. If it is empty, the script's key is the prefix.
	prefix string
	// repeat, if not nil, is the request to send in place of the form's sample.
	repeat *history.Input

	page        int64         // the offset up to which a poll has read an old log
	succeededAt time.Duration // when the step was last met, or 0
}

// demand says which result meets a step.
type demand int

const (
	effect    demand = iota // see [hadEffect]
	success                 // with or without an effect
	anyResult               // the store may refuse the request by design
	newValue                // a read returns something else than the reads before the script's first update
	noValue                 // a read finds that the key is deleted
)

// stepsOf returns a step for each of the functions whose plain form has had an effect.
func (b *Baseline) stepsOf(functions ...history.Func) (steps []step) {
	for _, f := range functions {
		steps = append(steps, b.stepsOfForms(form{function: f})...)
	}
	return steps
}

// stepsOfForms returns a step for each of the forms that has worked.
func (b *Baseline) stepsOfForms(forms ...form) (steps []step) {
	for _, f := range forms {
		leavesTombstone := b.leavesTombstones && f.function == history.Delete
		if b.samples[f] != nil && !leavesTombstone {
			steps = append(steps, step{form: f})
		}
	}
	return steps
}

// demanding gives the steps another demand, and returns them.
func demanding(d demand, steps []step) []step {
	for i := range steps {
		steps[i].demand = d
	}
	return steps
}

// pin joins lists of steps on key, and makes node n serve those that it owes. key is empty for a new key.
func (b *Baseline) pin(n history.NodeID, key string, lists ...[]step) []step {
	steps := slices.Concat(lists...)
	for i := range steps {
		if b.owes(n, steps[i].form, key) {
			steps[i].node = n
		}
	}
	return steps
}

// throughEach returns the steps for each of the nodes that owes one of them. If none does, any node may serve them once.
func throughEach(nodes []history.NodeID, stepsThrough func(history.NodeID) []step) (lists [][]step) {
	for _, n := range nodes {
		if steps := stepsThrough(n); slices.ContainsFunc(steps, func(s step) bool { return s.node != "" }) {
			lists = append(lists, steps)
		}
	}
	if len(lists) == 0 {
		return [][]step{stepsThrough("")}
	}
	return lists
}

// inTurn repeats steps on key through the nodes, one after another, as [throughEach] says.
func (b *Baseline) inTurn(nodes []history.NodeID, key string, steps []step) []step {
	return slices.Concat(throughEach(nodes, func(n history.NodeID) []step { return b.pin(n, key, steps) })...)
}

// readSteps returns the steps that read key through the nodes.
func (b *Baseline) readSteps(key string, mayBeEmpty bool, nodes ...history.NodeID) []step {
	steps := b.inTurn(nodes, key, b.stepsOf(reading...))
	if mayBeEmpty && !b.readsEmptyKeys {
		return demanding(anyResult, steps)
	}
	return steps
}

// updateSteps returns the steps that use every form of update on key through node n, and read the result back through
// the given readers.
func (b *Baseline) updateSteps(key string, n history.NodeID, readers ...history.NodeID) []step {
	steps := b.pin(n, key, b.stepsOf(storing...))
	if watch := b.stepsOf(history.Watch); len(watch) > 0 {
		// A watch starts just before the latest change. The second write keeps that from being revision 0, to which
		// stores give special meanings.
		steps = append(steps, b.pin(n, key, b.stepsOf(history.Write), watch)...)
	}

	// The checker rejects a stale read, unless the store may lag. Then the script itself waits for the update to show.
	stored, removed := b.readSteps(key, false, readers...), b.readSteps(key, true, n)
	if b.clients.Lag > 0 && b.HasStored() {
		stored = demanding(newValue, stored)
		if b.readsEmptyKeys && len(b.stepsOf(history.Delete)) > 0 {
			removed = demanding(noValue, removed)
		}
	}
	steps = append(steps, stored...)
	removals := b.pin(n, key, b.stepsOf(removing...))
	if len(removals) > 0 {
		steps = slices.Concat(steps, removals, removed)
	}

	// Locks and IDs cannot be read. Only a second round shows that the store has kept the updates of the first.
	staysLocked := len(removals) == 0 && len(b.stepsOf(history.Acquire)) > 0
	if len(stored) == 0 && !staysLocked {
		return slices.Repeat(steps, 2)
	}
	return steps
}

// oldKeySteps returns the steps that test one of the workload's keys.
//
// They first read the key through every node, because it may have been damaged since its final read, and an update
// could repair it. Updating it through every node too would take too long. So they use the nodes that have left a failure
// on the key or, if none has, node n.
func (b *Baseline) oldKeySteps(key string, n history.NodeID) []step {
	k, all := b.keys[key], b.clients.Nodes
	updaters := slices.DeleteFunc(slices.Clone(all), func(n history.NodeID) bool {
		return !slices.ContainsFunc(k.failures, func(a attempt) bool { return a.node == n && b.owes(n, a.form, key) })
	})
	if b.clients.Object == history.OnIDs { // they have no read that would reach every node
		updaters = all
	} else if len(updaters) == 0 {
		updaters = []history.NodeID{n}
	}

	var updates []step
	for _, updater := range updaters {
		updates = append(updates, b.updateSteps(key, updater, all...)...)
	}
	return append(b.readSteps(key, k.updates == 0, all...), updates...)
}

// rangeSteps returns the step that reads the keys with the prefix, if the store has range reads.
func (b *Baseline) rangeSteps(prefix string) []step {
	steps := b.stepsOf(history.Range)
	for i := range steps {
		steps[i].prefix = prefix
	}
	return steps
}

// variantSteps returns the steps that repeat the remaining forms: those that are not plain, or have several keys.
func (b *Baseline) variantSteps() []step {
	steps := demanding(success, b.stepsOfForms(emptyDelete, creatingCAS, mismatchedCAS)) // the checker judges the answers
	if b.samples[creatingCAS] == nil && b.samples[refusedCreation] != nil {
		steps = slices.Concat(steps, b.stepsOf(history.Write), demanding(success, b.stepsOfForms(refusedCreation)))
	}

	// The write tells the newest revision, and some stores take an empty range for an error.
	if ranges := append(b.rangeSteps(""), demanding(success, b.stepsOfForms(pastRange))...); len(ranges) > 0 {
		steps = slices.Concat(steps, b.stepsOf(history.Write), ranges)
	}
	for _, batch := range b.stepsOfForms(form{function: history.Batch}, deletingBatch) {
		steps = append(append(steps, batch), b.rangeSteps(groupOf(b.samples[batch.form][0]))...)
	}
	return append(steps, b.stepsOfForms(wideTxn, wideRead)...)
}

// surveySteps returns the steps with which the nodes take turns at a request, to make a streak; see [sharing].
func (b *Baseline) surveySteps(request step) (steps []step) {
	turn := []step{request}
	if request.function == history.Acquire {
		turn = b.stepsOf(history.Acquire, history.Release)
	}

	for _, n := range b.clients.Nodes {
		// If followers leave requests waiting, it would take too long to ask them all.
		hasServed := slices.ContainsFunc(slices.Concat(reading, storing), func(f history.Func) bool { return b.served(f, n) })
		if hasServed || b.sharingOf(request.form).hasFollowers() {
			for _, s := range turn {
				steps = append(steps, step{form: s.form, node: n})
			}
		}
	}
	return slices.Repeat(steps, switchesMin+1)
}
