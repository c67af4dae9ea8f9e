package damage

import (
	"slices"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
)

// This file says what each promise means.

// allows reports whether a verdict, Valid or Invalid, is right for the run.
func (r run) allows(verdict checker.Status) bool {
	if r.hasWatches() {
		return r.allowsForWatches(verdict)
	}
	return r.isLegal() == (verdict == checker.Valid)
}

// isLegal reports whether the run keeps its promise. For a pair that is not judged, see isJudged, it asks for sequential
// consistency, which implies the weaker promises.
func (r run) isLegal() bool {
	isSession := r.workload.Name == "session"
	switch {
	case r.inventsValue(), r.test.StoreWideRevisions && !r.revisionsRise():
		return false
	case r.workload.Object == history.OnStore:
		return r.isIsolated() && r.losesNoWrite()
	case r.test.PromisedModel == "eventual" && r.isJudged():
		return r.converges()
	case (isSession || r.isWeak()) && !r.losesNoWrite():
		return false
	case isSession && r.keepsSessionGuarantees(): // the workload asks for no more
		return true
	case r.test.PromisedModel == "causal" && r.isJudged():
		return r.isCausal()
	case r.isWeak():
		return hasOrder(r.Ops, inSession, r.atomically)
	case r.test.StaleReads:
		return r.isLinearizableWithStaleReads()
	default:
		return r.isLinearizable()
	}
}

func (r run) isWeak() bool {
	return slices.Contains([]string{"sequential", "causal", "eventual"}, r.test.PromisedModel)
}

// isJudged reports whether Senkei has a model for the run's promise and workload. If not, the manual says that the run
// is "unknown unless linearizable".
func (r run) isJudged() bool {
	kind, name := r.workload.Object, r.workload.Name
	hasPlainRegisters := name == "register" || name == "session"
	switch {
	case r.hasWatches() && r.mayRewrite():
		return false
	case r.test.PromisedModel == "sequential":
		return hasPlainRegisters || kind == history.OnStore
	case r.test.PromisedModel == "causal":
		return hasPlainRegisters
	case r.test.PromisedModel == "eventual":
		return slices.Contains([]history.Object{history.OnRegister, history.OnSet, history.OnCounter, history.OnLog}, kind)
	case r.test.Level == "read-atomic", r.test.Level == "causal":
		return !r.hasLists()
	case r.test.Crash == record.KeepsNothing:
		return kind != history.OnStore
	default:
		return true
	}
}

// judgesRevisions reports whether the revisions in the answers are part of the workload's property.
func (r run) judgesRevisions() bool {
	hasRevisions := r.workload.Name == "versioned-register" || r.workload.Name == "watch"
	return hasRevisions && (r.isFile || r.test.PromisedModel != "eventual") // a file is checked without the promise
}

// crash is the function of an operation that stands for a kill of all nodes.
const crash history.Func = "crash"

// isLinearizable reports whether each operation can have taken effect at one moment while it was open. So does a crash,
// which undoes any of the updates that the promise lets it take. A read of such an update binds the store only until then.
func (r run) isLinearizable() bool {
	ops := r.Ops
	for _, f := range r.Faults { // at most one, during which no operation succeeds
		before := filter(ops, func(op history.Op) bool { return op.Invoke < f.From })
		if !hasOrder(before, inRealTime, r.atomically) {
			return false
		}
		ops = filter(ops, func(op history.Op) bool { return op.Invoke > f.From || !isLookup(op) || !r.showsLosable(op) })
		ops = append(ops, history.Op{ID: -1, In: history.Input{F: crash}, Outcome: history.OK, Invoke: f.From, Complete: f.To})
	}

	return hasOrder(ops, inRealTime, func(order []step, op history.Op) []step {
		if op.In.F == crash {
			return r.crashesAfter(order, op)
		}
		steps := r.atomically(order, op)
		for i := range steps {
			steps[i].isMemoryless = len(r.Faults) == 0 || op.Invoke > r.Faults[0].To
		}
		return steps
	})
}

func (r run) isLosable(update history.Op) bool {
	return update.Outcome == history.Unknown || r.test.Crash == record.KeepsNothing
}

func (r run) showsLosable(lookup history.Op) bool {
	for _, read := range singleKeyed([]history.Op{lookup}) {
		for _, v := range r.found(read) {
			if writer, _ := writerOf(singleKeyed(r.Ops), read.In.Key, v); r.isLosable(writer) {
				return true
			}
		}
	}
	return false
}

// crashesAfter returns a step for each subset of the updates that the crash may leave.
func (r run) crashesAfter(order []step, crash history.Op) []step {
	ways := []step{{Op: crash, after: state{}, isMemoryless: true}}
	for _, update := range filter(order, func(s step) bool { return !isLookup(s.Op) }) {
		var next []step
		for _, way := range ways {
			if got := execute(r.workload.Object, way.after, update.In, update.choice); r.explains(got, update.Op) {
				kept := way
				kept.after = got.next
				next = append(next, kept)
			}

			if update.Outcome == history.Unknown {
				way.mayRecur = append(slices.Clip(way.mayRecur), update.Op)
			}
			if r.isLosable(update.Op) {
				next = append(next, way)
			}
		}
		ways = next
	}
	return ways
}

// isLinearizableWithStaleReads lets a lookup take effect at any moment before its end. In the end, some node must be
// up to date.
func (r run) isLinearizableWithStaleReads() bool {
	return slices.ContainsFunc(r.test.Nodes, func(fresh history.NodeID) bool {
		return hasOrder(r.Ops, func(a, b history.Op) bool {
			mayBeStale := isLookup(b) && b.In.F != history.Dequeue && !(r.isFinal(b) && b.Node == fresh)
			return inRealTime(a, b) && !mayBeStale
		}, r.atomically)
	})
}

// revisionsRise reports whether each change has a higher revision than any that was shown before it began. Only
// changes of different keys may share one, or two deletes.
func (r run) revisionsRise() bool {
	return !anyPair(r.Ops, func(a, change history.Op) bool {
		if isLookup(change) || change.Out.Revision == 0 {
			return false
		}
		isShared := !isLookup(a) && a.In.Key == change.In.Key && a.In != change.In && a.Out.Revision == change.Out.Revision
		return isShared || inRealTime(a, change) && a.Out.Revision >= change.Out.Revision
	})
}

// found returns the values and elements that op has found in the store.
func (r run) found(op history.Op) []history.Value {
	var all []history.Value
	switch f := op.In.F; {
	case !succeeded(op), r.workload.Object == history.OnCounter, r.workload.Object == history.OnBank:
	case op.Out.Swapped:
		all = append(all, op.In.Expect)
	case f == history.Watch:
		for v := range op.Out.Value.Versions() {
			all = append(all, v.Value)
		}
	case !isLookup(op) && f != history.Dequeue && f != history.Drain:
	case history.IsWhole(op.Out.Value):
		all = append(all, op.Out.Value)
	default:
		all = splitRows(op.Out.Value)
	}
	return filter(all, func(v history.Value) bool { return v != history.Absent })
}

// writerOf returns the update that stores v under the key. No workload writes a value twice.
func writerOf(ops []history.Op, key string, v history.Value) (history.Op, bool) {
	for _, op := range ops {
		if mayHaveUpdated(op) && op.In.Key == key && op.In.Value == v {
			return op, true
		}
	}
	return history.Op{}, false
}

// inventsValue reports whether an answer holds a value twice, or one that nobody had begun to write. No promise
// allows that.
func (r run) inventsValue() bool {
	ops := singleKeyed(r.Ops)
	for _, op := range ops {
		if op.In.F.SpansKeys() {
			if r.inventsChange(op) {
				return true
			}
			continue
		}

		found := r.found(op)
		for i, v := range found {
			writer, ok := writerOf(ops, op.In.Key, v)
			if !ok || inRealTime(op, writer) || slices.Contains(found[:i], v) && op.In.F != history.Watch {
				return true
			}
		}
	}
	return false
}

// losesNoWrite reports whether the final reads of some node show all acknowledged updates.
func (r run) losesNoWrite() bool {
	if r.test.Crash == record.KeepsNothing {
		r.Ops = slices.Clone(r.Ops)
		for i, op := range r.Ops {
			if succeeded(op) && op.Invoke < r.Faults[0].To {
				r.Ops[i].Outcome = history.Unknown
			}
		}
	}
	return slices.ContainsFunc(r.test.Nodes, func(n history.NodeID) bool {
		return r.showAllUpdates(func(read history.Op) bool { return read.Node == n })
	})
}

// showAllUpdates reports whether the chosen final reads of each key can follow all its acknowledged updates. The store
// may order those as it likes, but keeps the order of each client, and puts a compare-and-set after the write that it
// has replaced.
func (r run) showAllUpdates(isChosen func(read history.Op) bool) bool {
	ops := filter(singleKeyed(r.Ops), func(op history.Op) bool { return !isLookup(op) || r.isFinal(op) && isChosen(op) })
	for i, op := range ops {
		replaces := func(cas history.Op) bool { return cas.Out.Swapped && cas.In.Expect == op.In.Value }
		if op.Outcome == history.Unknown && op.In.Value != history.Absent && slices.ContainsFunc(ops, replaces) {
			ops[i].In.F, ops[i].Outcome = history.Write, history.OK // it has certainly taken effect
		}
	}

	precedes := func(a, b history.Op) bool {
		isReplaced := b.Out.Swapped && !isLookup(a) && b.In.Expect == a.In.Value && a.In.Value != history.Absent
		return isReplaced || inRealTime(a, b) && (r.isFinal(b) || a.Process == b.Process)
	}

	for _, key := range keysOf(ops) {
		if !hasOrder(filter(ops, func(op history.Op) bool { return op.In.Key == key }), precedes, r.unconditionally) {
			return false
		}
	}
	return true
}

// unconditionally is the semantics of a replica that applies an update which another replica has accepted.
func (r run) unconditionally(order []step, op history.Op) []step {
	if op.In.F == history.CAS && !isLookup(op) {
		op.In.F, op.Out.Swapped = history.Write, false
	}
	if r.workload.Object == history.OnStore {
		r.workload.Object = history.OnRegister
		if r.hasLists() {
			r.workload.Object = history.OnSet // only the isolation level orders the elements
		}
	}
	return r.atomically(order, op)
}

// converges reports whether each lookup shows some of the updates that had begun, and the final reads show them all.
func (r run) converges() bool {
	if !r.showAllUpdates(func(history.Op) bool { return true }) {
		return false
	}

	// All replicas of a log agree on its offsets.
	if r.workload.Object == history.OnLog {
		return hasOrder(r.Ops, func(a, b history.Op) bool { return inRealTime(a, b) && !isLookup(a) && r.isFinal(b) }, r.atomically)
	}

	for _, lookup := range filter(r.Ops, func(op history.Op) bool { return isLookup(op) && op.In.F != history.Watch }) {
		begun := filter(r.Ops, func(op history.Op) bool {
			return mayHaveUpdated(op) && op.In.Key == lookup.In.Key && !inRealTime(lookup, op)
		})
		if succeeded(lookup) && !r.showsSubset(lookup, nil, begun) {
			return false
		}
	}
	return true
}

// showsSubset reports whether the lookup can follow the order and some of the updates.
func (r run) showsSubset(lookup history.Op, order []step, updates []history.Op) bool {
	if len(updates) == 0 {
		return len(r.atomically(order, lookup)) > 0
	}
	return r.showsSubset(lookup, order, updates[1:]) || r.showsSubset(lookup, r.unconditionally(order, updates[0]), updates[1:])
}

func keysOf(ops []history.Op) (keys []string) {
	for _, op := range ops {
		keys = append(keys, op.In.Key)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
