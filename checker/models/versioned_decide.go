package models

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Decide checks a history in O(n log n) time, without a search, even if values repeat. It requires that there
// are no deletes, and that every acknowledged update and observed value carries its revision.
//
// Revisions fix the order: reads of Absent, then the update that created revision 1, then the reads of
// revision 1, and so on. Decide checks this order against real time. For example, if a write returns revision
// 7, a later read must not return revision 5, even with the same value. Decide leaves the history undecided
// if the answer depends on a revision that nobody saw.
//
// A violation comes with a subset of ops as proof. Besides the operations that contradict each other, the subset
// has the updates that may have written the values which those operations saw. Without these updates, the values
// would seem to come from nowhere.
//
//   - For a read of "a" at revision 5, the update that returned revision 5. If there is none, every
//     indeterminate update that writes "a".
//   - For a compare-and-set from "a", every update that writes "a".
func (VersionedRegister) Decide(ops []history.Op) (model.Decision, bool) {
	ops, lowest := withInitialRevision(ops)
	d, applies := decideRevisions(ops)
	if lowest != noIndex && d.Proof != nil {
		r, _, _ := newRevisions(ops)
		d.Proof = r.prove(append(d.Proof, 0, lowest), "%s", d.Why).Proof
	}
	return d, applies
}

// decideRevisions implements Decide for a history in which the initial value, if any, already has a revision.
func decideRevisions(ops []history.Op) (model.Decision, bool) {
	r, violation, applies := newRevisions(ops)
	if !applies || violation != nil {
		return decisionOrZero(violation), applies
	}
	// A read may show a revision that no update returned, so an indeterminate update must have created it.
	// All other indeterminate updates are assumed to have had no effect.
	violation, applies = r.assignCreators()
	if !applies || violation != nil {
		return decisionOrZero(violation), applies
	}
	_, late, found := findInversionWithEnds(r.ranked, r.ends)
	if !found {
		return model.Decision{Legal: true}, true
	}
	early := cheapestInversion(r.ranked, late, func(x rankedOp) int {
		if v := r.at[x.op]; v != noIndex && !isAcked(ops[r.versions[v].creator]) {
			return anyRank - 1 // the proof would need every update that may have created the version
		}
		return x.minRank
	})
	return r.refute(early.op, late.op), true
}

// Order returns a linearization in which the revisions ascend. An update of unknown outcome is included only if
// it is needed to explain a revision that somebody observed.
func (VersionedRegister) Order(ops []history.Op) []int {
	ops, _ = withInitialRevision(ops)
	r, _, _ := newRevisions(ops)
	r.assignCreators()
	return inRankOrder(slices.DeleteFunc(r.ranked, func(x rankedOp) bool { return x == unranked(x.op, &ops[x.op]) }))
}

// A candidate is an indeterminate update that may have created a version.
type candidate struct {
	index int // the update's index in revisions.ranked
	// after is the earliest place in the order (the lowest rank) that the update can take, because the update
	// must follow every operation that ended before it began.
	after int
}

// updateArgs holds the arguments of an update. The field `writes` is true for a write, and false for a
// compare-and-set.
type updateArgs struct {
	expect, value history.Value
	writes        bool
}

// candidates returns the indeterminate updates, grouped by their arguments and sorted by Invoke.
func (r *revisions) candidates() map[updateArgs][]candidate {
	all, ended, after := map[updateArgs][]candidate{}, 0, 0
	for index := range r.ranked {
		op := &r.ops[r.ranked[index].op]
		for ; ended < len(r.ends) && r.ends[ended].complete < op.Invoke; ended++ {
			after = max(after, r.ranked[r.ends[ended].index].minRank)
		}
		if op.Outcome == history.Unknown {
			args := updateArgs{op.In.Expect, op.In.Value, op.In.F == history.Write}
			all[args] = append(all[args], candidate{index, after})
		}
	}
	return all
}

// describeUncreated returns the message for a version that an operation observed, although no update can have
// created it.
func (r *revisions) describeUncreated(v *version) string {
	stored := 0
	for _, op := range r.ops {
		if value, changes := storedValue(op); changes && value == v.value {
			stored++
		}
	}
	for _, other := range r.versions {
		if stored == 1 && other.value == v.value && other.revision != v.revision {
			return fmt.Sprintf("%s was seen at revisions %d and %d, but it was written only once",
				v.value, min(other.revision, v.revision), max(other.revision, v.revision))
		}
	}
	return fmt.Sprintf("%s was seen at revision %d, but no write can have stored it there", v.value, v.revision)
}

// assignCreators finds, for each revision that somebody saw, the update that wrote it. Usually an acknowledged
// update returned that revision. If none did, assignCreators picks an update of unknown outcome.
//
// It returns a violation if no update can have written some revision, or if a compare-and-set succeeded although
// the previous value was not the one that it expected.
//
// `applies` is false if the history must be left undecided. That happens if such a violation might be explained
// away by an extra update, whose revision nobody saw.
func (r *revisions) assignCreators() (violation *model.Decision, applies bool) {
	unused := r.candidates()
	stored := map[history.Value]bool{} // values of indeterminate updates
	swapped := map[history.Value]bool{}
	for args := range unused {
		stored[args.value] = true
		swapped[args.value] = swapped[args.value] || !args.writes
	}
	before := version{}
	for n := range r.versions {
		v := &r.versions[n]
		switch {
		case v.creator == noIndex && !r.assignCreator(v, 2*(n+1), unused, before.value):
			// No update can have produced v directly from the previous known value. But the register may have
			// gone through a value that nobody saw, and a compare-and-set of unknown outcome may have changed
			// that value to v.value. If there is such a compare-and-set, leave the history undecided.
			if swapped[v.value] {
				return nil, false
			}
			d := r.prove([]int{v.seen}, "%s", r.describeUncreated(v))
			if stored[v.value] { // candidates exist, but other versions use them up or they began too late
				d.Proof = nil
			}
			return &d, true
		case r.ops[v.creator].In.F == history.CAS && r.ops[v.creator].In.Expect != before.value:
			// A compare-and-set wrote v, but its expected value differs from the register's previous known
			// value. That is a violation, unless an unseen update came in between.
			//
			// Say that revision 5 holds "a", and a compare-and-set from "b" wrote revision 9. If an update of
			// unknown outcome could have written "b" at revision 6, 7 or 8, leave the history undecided.
			if expect := r.ops[v.creator].In.Expect; stored[expect] && v.revision > before.revision+1 {
				return nil, false
			}
			return &model.Decision{
				Why: "a compare-and-set found " + r.ops[v.creator].In.Expect.String() +
					" where there was " + before.value.String(),
			}, true
		}
		before = *v
	}
	return nil, true
}

// assignCreator picks an indeterminate update as the creator of version v, and reports whether it found one.
// The map `unused` holds the updates that are still unused.
//
// It prefers a compare-and-set that expects `previous`, the value of the version before v. Failing that, it
// takes a write.
func (r *revisions) assignCreator(
	v *version, rank int, unused map[updateArgs][]candidate, previous history.Value,
) bool {
	// Prefer a compare-and-set, and save the writes for later versions. A write can follow any value, while a
	// compare-and-set can follow only the value that it expects.
	return r.tryAssign(v, rank, unused, updateArgs{expect: previous, value: v.value}) ||
		r.tryAssign(v, rank, unused, updateArgs{value: v.value, writes: true})
}

// tryAssign looks in `unused` for an update of unknown outcome that has the given arguments, and that can have
// created version v. If it finds one, it records that update as v's creator, removes it from `unused`, and fixes
// its place in the order at `rank`.
//
// It returns false if there is no such update, or if the update began too late to take that place.
func (r *revisions) tryAssign(v *version, rank int, unused map[updateArgs][]candidate, args updateArgs) bool {
	// Only the update that began first needs to be tried. If it began too late, so did the others. Saving it for
	// a later version would gain nothing either: these updates have no deadline, so any other update that could
	// create v can also create a later version.
	all := unused[args]
	if len(all) == 0 || all[0].after > rank {
		return false
	}
	chosen := &r.ranked[all[0].index]
	chosen.minRank, chosen.maxRank = rank, rank
	v.creator, unused[args] = chosen.op, all[1:]
	return true
}

// refute returns the violation for two operations whose ranks contradict real time: r.ops[early] ended before
// r.ops[late] began, yet their revisions require the opposite order.
func (r *revisions) refute(early, late int) model.Decision {
	x, y := r.ops[early], r.ops[late]
	if r.at[late] == noIndex {
		return r.prove([]int{early, late}, "a read found nothing although revision %d was known", x.Out.Revision)
	}
	return r.prove([]int{early, late}, "revision %d was returned after revision %d, by a later operation",
		y.Out.Revision, x.Out.Revision)
}

// prove builds a violation from the positions of some operations that contradict each other. The violation
// includes a proof, which is a subset of the history that fails on its own. The proof consists of those
// operations, plus the updates that may have written the values that they saw.
func (r *revisions) prove(positions []int, why string, args ...any) model.Decision {
	type change struct {
		revision uint64
		value    history.Value
	}
	// For a read of "a" at revision 5, add the update that returned revision 5.
	proof, found, made := slices.Clone(positions), map[uint64]bool{}, map[change]bool{}
	for _, i := range positions {
		_, onlyObserved := accessedValue(&r.ops[i])
		found[r.ops[i].Out.Revision] = found[r.ops[i].Out.Revision] || onlyObserved
	}
	for i := range r.ops {
		op := &r.ops[i]
		if v, onlyObserved := accessedValue(op); isAcked(*op) && !onlyObserved && found[op.Out.Revision] {
			proof, made[change{op.Out.Revision, v}] = append(proof, i), true
		}
	}
	// If no acknowledged update wrote "a" at revision 5, add every update of unknown outcome that writes "a".
	guessed := map[history.Value]bool{} // observed values that no acknowledged update explains
	for _, i := range positions {
		v, onlyObserved := accessedValue(&r.ops[i])
		if onlyObserved && !made[change{r.ops[i].Out.Revision, v}] {
			guessed[v] = true
		}
	}
	for i := range r.ops {
		op := &r.ops[i]
		if v, onlyObserved := accessedValue(op); op.Outcome == history.Unknown && !onlyObserved && guessed[v] {
			proof = append(proof, i)
		}
	}
	// A compare-and-set that may have succeeded makes sense only together with the update that wrote its
	// expected value. Rather than look for that update, give up on finding a small subset. A nil proof stands
	// for the whole history.
	if slices.ContainsFunc(proof, func(i int) bool {
		_, onlyObserved := accessedValue(&r.ops[i])
		return r.ops[i].In.F == history.CAS && !onlyObserved
	}) {
		proof = nil
	}
	return violationf(proof, why, args...)
}

// withInitialRevision chooses a revision for the register's initial value. That value is written by ops[0], a
// synthetic write (see model.IsStep), which has no revision of its own. The result is a copy of ops in which
// ops[0] has one. If there is no initial value, ops is returned unchanged.
//
// The choice depends on the operation that shows the oldest revision, so the proof of a violation must include
// that operation. `lowest` is its position, or noIndex if there is no such operation or no initial value.
func withInitialRevision(ops []history.Op) (all []history.Op, lowest int) {
	if len(ops) == 0 || !model.IsStep(ops[0]) {
		return ops, noIndex
	}
	lowest = noIndex
	made := false // whether an update returned the lowest revision
	for i := 1; i < len(ops); i++ {
		r := ops[i].Out.Revision
		higher := lowest != noIndex && r > ops[lowest].Out.Revision
		if !isAcked(ops[i]) || r == 0 || higher {
			continue
		}
		_, onlyObserved := accessedValue(&ops[i])
		if lowest == noIndex || r < ops[lowest].Out.Revision || !onlyObserved {
			lowest, made = i, !onlyObserved
		}
	}
	ops = slices.Clone(ops)
	// By default, give the initial value the lowest possible revision, so that it precedes the revisions of all
	// updates.
	ops[0].Out.Revision = 1
	// But a read may have revealed the true revision. If the oldest revision in the history was returned
	// together with the initial value, and no update claims to have created it, take it to be the initial
	// revision.
	//
	// An update of unknown outcome might instead have written the same value again at that revision. That makes
	// no difference, because no result can tell the two writes apart.
	if lowest != noIndex && !made && ops[lowest].Out.Value == ops[0].In.Value {
		ops[0].Out.Revision = ops[lowest].Out.Revision
	}
	return ops, lowest
}
