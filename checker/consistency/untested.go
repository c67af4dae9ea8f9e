package consistency

import (
	"slices"

	"senkei/checker"
	"senkei/history"
)

// A history can satisfy a model only because nobody asked the right question. If some processes only write and the
// others only read, no store can break "read your writes". This file finds the models that a history could not have
// refuted, whatever the store had answered.

// TestedBy returns res with [Verdict.Untested] set for each model that holds, but that ops do not put to the test. [Check]
// applies it to the whole history. A run applies it again without its final reads, which wait for the replicas.
func (res Result) TestedBy(ops []history.Op) Result {
	if res.Of(Linearizable).Status == checker.Valid {
		return res
	}

	// A store whose replicas lag passes for sequential until a process looks for its own write.
	readsOwnWrite := rereads(ops, history.Op.Changed)
	const needsOwnRead = "a process that reads a key after it has written it, before any final reads"
	tests := map[string]struct {
		isMade bool
		needs  string
	}{
		Sequential:     {readsOwnWrite, needsOwnRead},
		Causal:         {readsOwnWrite, needsOwnRead},
		ReadYourWrites: {readsOwnWrite, needsOwnRead},
		MonotonicReads: {rereads(ops, isPlainRead), "a process that reads a key twice"},
		MonotonicWrites: {readsBackwards(ops, history.Op.Changed),
			"a process that writes one key and next another, and a process that reads them in the opposite order"},
		WritesFollowReads: {readsBackwards(ops, isPlainRead),
			"a process that reads one key and next writes another, and a process that reads them in the opposite order"},
	}

	res.Verdicts = slices.Clone(res.Verdicts)
	for i, v := range res.Verdicts {
		test, hasTest := tests[v.Model]
		if hasTest && !test.isMade && v.Status == checker.Valid {
			res.Verdicts[i].Untested = true
			res.Verdicts[i].Reason = "Nothing breaks it, but a test needs " + test.needs + "."
		}
	}
	return res
}

// isPlainRead reports whether op is a successful read. A refused compare-and-set does not count: it takes the path of
// writes, and so says nothing about the replicas that serve reads.
func isPlainRead(op history.Op) bool { return op.In.F == history.Read && op.Outcome == history.OK }

// processKey is a key as one process uses it.
type processKey struct {
	process history.Process
	key     string
}

// rereads reports whether some process reads a key on which it has performed an operation of the given kind.
func rereads(ops []history.Op, isOfKind func(history.Op) bool) bool {
	used := map[processKey]bool{}
	for _, op := range ops {
		k := processKey{op.Process, op.In.Key}
		if used[k] && isPlainRead(op) {
			return true
		}
		if isOfKind(op) {
			used[k] = true
		}
	}
	return false
}

// readsBackwards reports whether some process performs an operation of the given kind on a key x and next writes a key
// y, while another process reads y and later x.
func readsBackwards(ops []history.Op, isOfKind func(history.Op) bool) bool {
	latest := map[history.Process]string{} // the key of each process's latest operation of the kind
	writesAfter := map[string][]processKey{}
	hasRead := map[processKey]bool{}

	for _, op := range ops {
		k := processKey{op.Process, op.In.Key}
		if isPlainRead(op) {
			for _, write := range writesAfter[k.key] {
				if write.process != op.Process && hasRead[processKey{op.Process, write.key}] {
					return true
				}
			}
			hasRead[k] = true
		}

		x, hasLatest := latest[op.Process]
		if hasLatest && op.Changed() && x != k.key {
			writesAfter[x] = append(writesAfter[x], k)
			delete(latest, op.Process)
		}
		if isOfKind(op) {
			latest[op.Process] = k.key
		}
	}
	return false
}
