package versioned

import (
	"fmt"
	"slices"
	"strconv"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file reconstructs the versions of a register from the revisions that operations returned. Decide and
// DecideWatched both use it.
//
// It also gives each operation a rank, a number that says where the operation must come in a linearization (see
// [decision.RankedOp]). The update that created the first version has rank 2, and the reads of that version have rank
// 3. The second version has the ranks 4 and 5, and so on.

// noIndex marks a missing position or index.
const noIndex = -1

// A version is one entry in the register's change history, such as "it held 3 at revision 7". Each update
// creates a new version.
type version struct {
	revision uint64
	value    history.Value
	creator  int // position of the update that created it, or noIndex
	seen     int // position of an operation that shows it, or noIndex
}

// revisions holds the register's versions, as inferred from the results.
type revisions struct {
	ops      []history.Op
	versions []version // ascending
	at       []int32   // by position: index in versions of the version created or observed, or noIndex
	// ranked says where each operation must come in a linearization. For an acknowledged operation, that follows
	// from the revision number in its result. An update of unknown outcome has no result, so it stays unconstrained
	// unless assignCreators decides that it wrote a particular revision.
	ranked []decision.RankedOp
	// ends caches decision.SortCompletions(ranked).
	ends []decision.Completion
}

// newRevisions reconstructs the register's versions from the results in ops. It returns a violation if two
// operations contradict each other about a revision.
//
// The last result is false if the versions cannot be reconstructed, for example because a result lacks its
// revision; see distinctRevisions.
func newRevisions(ops []history.Op) (r *revisions, violation *model.Decision, applies bool) {
	numbers, applies := distinctRevisions(ops)
	if !applies {
		return nil, nil, false
	}
	r = &revisions{
		ops:      ops,
		versions: make([]version, len(numbers)),
		at:       make([]int32, len(ops)),
		ranked:   make([]decision.RankedOp, 0, len(ops)),
	}
	for n := range r.versions {
		r.versions[n] = version{revision: numbers[n], creator: noIndex, seen: noIndex}
	}
	for i := range ops {
		op := &ops[i]
		r.at[i] = noIndex
		switch v, onlyObserved := accessedValue(op); {
		case op.Outcome == history.Failed:
		case op.Outcome == history.Unknown && op.In.F.IsRead():
		case op.In.F == history.Watch:
			if d := r.recordWatch(i, numbers); violation == nil {
				violation = d
			}
		case op.Outcome == history.Unknown:
			r.ranked = append(r.ranked, newUnrankedOp(i, op))
		case isAbsentRead(op):
			r.ranked = append(r.ranked, newRankedOp(i, op, 1))
		default:
			n, _ := slices.BinarySearch(numbers, op.Out.Revision)
			r.at[i] = int32(n)
			if d := r.recordVersion(&r.versions[n], i, v, onlyObserved); violation == nil {
				violation = d
			}
			rank := 2 * (n + 1)
			if onlyObserved {
				rank++
			}
			r.ranked = append(r.ranked, newRankedOp(i, op, rank))
		}
	}
	r.ends = decision.SortCompletions(r.ranked)
	return r, violation, true
}

// recordWatch records the versions that the watch r.ops[i] returned. numbers holds all known revisions, in
// ascending order. recordWatch returns a violation if the watch skipped a version, returned versions out of
// order, or disagrees with another operation about a version's value.
func (r *revisions) recordWatch(i int, numbers []uint64) (violation *model.Decision) {
	op := &r.ops[i]
	after, _ := strconv.ParseUint(string(op.In.Value), 10, 64)
	first, found := slices.BinarySearch(numbers, after)
	if found {
		first++
	}
	next := first
	for e := range op.Out.Value.Versions() {
		if next == len(numbers) || e.Revision != numbers[next] {
			return &model.Decision{
				Why: fmt.Sprintf("a watch after revision %d did not return every later revision in order", after),
			}
		}
		if d := r.recordVersion(&r.versions[next], i, e.Value, true); violation == nil {
			violation = d
		}
		next++
	}
	watch := newRankedOp(i, op, 2*next+1)
	if next == first {
		watch.MinRank = 0 // a watch that returned nothing may come arbitrarily early
	}
	r.ranked = append(r.ranked, watch)
	return violation
}

// newRankedOp returns a decision.RankedOp whose place in the linearization is known to be exactly rank. i is op's index
// in the history.
func newRankedOp(i int, op *history.Op, rank int) decision.RankedOp {
	return decision.RankedOp{Position: i, Invoke: op.Invoke, Complete: inspect.Deadline(*op), MinRank: rank, MaxRank: rank}
}

// newUnrankedOp builds a decision.RankedOp for op, the operation at position i, that allows op to take any place (rank)
// in the linearization.
func newUnrankedOp(i int, op *history.Op) decision.RankedOp {
	return decision.RankedOp{Position: i, Invoke: op.Invoke, Complete: history.Never, MaxRank: decision.AnyRank}
}

// distinctRevisions returns the distinct revisions in the results, in ascending order. It returns false if
// the history cannot be decided from its revisions, which is so in these cases:
//
//   - The history has a delete.
//   - A result lacks its revision. A read of Absent needs none.
//   - A refused compare-and-set found Absent, or found the very value that it expected.
func distinctRevisions(ops []history.Op) (numbers []uint64, applies bool) {
	numbers = make([]uint64, 0, len(ops))
	for i := range ops {
		op := &ops[i]
		switch v, onlyObserved := accessedValue(op); {
		case op.Outcome == history.Failed:
		case op.In.F == history.Watch:
			for e := range op.Out.Value.Versions() {
				numbers = append(numbers, e.Revision)
			}
		case op.In.F == history.Delete:
			return nil, false
		case !inspect.IsAcked(*op) || isAbsentRead(op):
		case op.Out.Revision == 0:
			return nil, false
		case onlyObserved && op.In.F == history.CAS && v == op.In.Expect:
			return nil, false
		case onlyObserved && op.In.F == history.CAS && v == history.Absent:
			return nil, false
		default:
			numbers = append(numbers, op.Out.Revision)
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers), true
}

// isAbsentRead reports whether op is a read that returned Absent. In a history without deletes, such a read
// must precede all updates.
func isAbsentRead(op *history.Op) bool {
	return inspect.IsAcked(*op) && op.In.F == history.Read && op.Out.Value == history.Absent
}

// accessedValue returns the value that op stored or observed. The second result is true if op only observed
// it.
func accessedValue(op *history.Op) (v history.Value, onlyObserved bool) {
	if op.In.F == history.Write || inspect.MaySwap(op) {
		return op.In.Value, false
	}
	return op.Out.Value, true
}

// recordVersion records that, according to r.ops[i], version v holds the given value. onlyObserved is true if
// the operation saw the version, and false if it created the version.
//
// It returns a violation if v is already known to hold a different value, or if two updates claim to have
// created v.
func (r *revisions) recordVersion(v *version, i int, value history.Value, onlyObserved bool) *model.Decision {
	switch {
	case v.seen == noIndex:
		v.seen, v.value = i, value
		if !onlyObserved {
			v.creator = i
		}
	case v.revision == 1 && model.IsStep(r.ops[v.seen]) && (value != v.value || !onlyObserved):
		// Nobody saw the initial value at this revision. It is only the lowest that the value can have.
		return new(r.newViolation([]int{i, v.seen}, "%s was seen at revision 1, which leaves none for the initial value", value))
	case value != v.value:
		return new(r.newViolation([]int{i, v.seen}, "revision %d was seen with two values, %s and %s",
			v.revision, v.value, value))
	case onlyObserved:
	case v.creator != noIndex:
		return new(r.newViolation([]int{i, v.creator}, "two changes were given revision %d", v.revision))
	default:
		v.creator = i
	}
	return nil
}
