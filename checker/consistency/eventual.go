package consistency

import (
	"fmt"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/history"
)

// checkEventual checks eventual consistency, as far as a finite history can show it. Eventual consistency
// means that if updates stop, all reads eventually return the last value written (Vogels, "Eventually
// consistent", 2009).
//
// The check looks at each session's last read of a key, provided that the read began after all writes to the
// key had ended. These last reads must agree. Earlier reads may return anything. If the key has a write of
// unknown outcome, a disagreement proves nothing, because that write may have taken effect between two last
// reads.
//
// Eventual consistency needs its own check. The other weak models do not imply it, because they allow a write
// to stay invisible forever.
//
// The result only describes the history: the replicas get no time to settle, so it never decides a verdict. A promise
// of eventual consistency is judged by final reads, which package converge defines.
func checkEventual(h history.History) Verdict {
	verdict := Verdict{Model: Eventual}
	var written, agreed int // counts of keys
	var doubt string
	quiet := quiescenceByKey(h.Ops)
	lastByKey := lastReads(h.Ops, quiet)
	for _, key := range slices.Sorted(maps.Keys(quiet)) {
		q, last := quiet[key], lastByKey[key]
		if q.end < 0 && !q.mayLandLate {
			continue
		}
		written++
		other := slices.IndexFunc(last, func(op *history.Op) bool { return op.Out.Value != last[0].Out.Value })
		switch {
		case len(last) < 2:
		case other < 0:
			agreed++
		case q.mayLandLate:
			doubt = fmt.Sprintf(
				"The last reads of %s differ, but a write of unknown outcome may have taken effect between them.",
				showKey(key))
		default:
			a, b := last[0], last[other]
			verdict.Status, verdict.Ops = checker.Invalid, []history.Op{*a, *b}
			verdict.Reason = fmt.Sprintf(
				"After all writes of %s had ended, %s's last read found %s and %s's last read found %s.",
				showKey(key), a.ClientName(), a.Out.Value, b.ClientName(), b.Out.Value)
			return verdict
		}
	}
	switch {
	case doubt != "":
		verdict.Reason = doubt
	case agreed == 0 || agreed < written:
		verdict.Reason = fmt.Sprintf("Two processes must have read a key after its last write had ended; "+
			"of %d keys that were written that is so for %d, whose reads agree.", written, agreed)
	default:
		verdict.Status = checker.Valid
	}
	return verdict
}

// quiescence records the point in the history after which a key was no longer written.
type quiescence struct {
	end         int  // position of the last completion of a write, or -1
	mayLandLate bool // a write of unknown outcome may still take effect at any later time
}

func quiescenceByKey(ops []history.Op) map[string]quiescence {
	keys := map[string]quiescence{}
	for i := range ops {
		op := &ops[i]
		q, met := keys[op.In.Key]
		if !met {
			q.end = -1
		}
		if _, _, stores, _ := effects(op); stores && op.Outcome != history.Failed {
			if op.Outcome == history.Unknown {
				q.mayLandLate = true
			} else {
				q.end = max(q.end, op.Complete)
			}
		}
		keys[op.In.Key] = q
	}
	return keys
}

// lastReads returns each process's last read of each key, sorted by process. It leaves out a read that began before
// all writes to the key had ended.
func lastReads(ops []history.Op, keys map[string]quiescence) map[string][]*history.Op {
	last := map[string]map[history.Process]*history.Op{}
	for i := range ops {
		op := &ops[i]
		reads, _, stores, _ := effects(op)
		isRead := op.Outcome == history.OK && reads && !stores
		if !isRead || op.Invoke <= keys[op.In.Key].end {
			continue
		}
		if last[op.In.Key] == nil {
			last[op.In.Key] = map[history.Process]*history.Op{}
		}
		last[op.In.Key][op.Process] = op
	}
	sorted := map[string][]*history.Op{}
	for key, byProcess := range last {
		for _, p := range slices.Sorted(maps.Keys(byProcess)) {
			sorted[key] = append(sorted[key], byProcess[p])
		}
	}
	return sorted
}
