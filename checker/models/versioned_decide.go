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
// A violation comes with a subset of ops as proof. So that no value in that subset seems to come from
// nowhere, it keeps the following updates, and may omit all others:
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

// Order returns a linearization in which the revisions ascend. It includes an indeterminate update only if
// assignCreators chose that update as the creator of a revision.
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

// assignCreators finds the update that created each version. If no acknowledged update returned the version's
// revision, it picks an indeterminate update. There are three outcomes:
//
//   - (nil, true): every version has a valid creator.
//   - (violation, true): a version has no creator, or a compare-and-set expected the wrong value.
//   - (nil, false): undecided. A creator is missing or wrong, but a version that nobody saw may explain that.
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
			// None of the unused updates fits after the previous known version. But there may be a version in
			// between that nobody saw. An indeterminate compare-and-set could then have changed that
			// version's value to v.value, so the history is undecided.
			if swapped[v.value] {
				return nil, false
			}
			d := r.prove([]int{v.seen}, "%s", r.describeUncreated(v))
			if stored[v.value] { // candidates exist, but other versions use them up or they began too late
				d.Proof = nil
			}
			return &d, true
		case r.ops[v.creator].In.F == history.CAS && r.ops[v.creator].In.Expect != before.value:
			// The compare-and-set did not expect the previous known value. Say that revision 5 holds "a", and
			// a compare-and-set from "b" created revision 9. If an indeterminate update could have written
			// "b" in between, the history may still be legal, so leave it undecided.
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
	// Use up compare-and-sets first. A write fits after any value, so it is more useful later.
	//
	// Among updates with the same arguments, take the one that began first, because it is the most likely to
	// fit. Saving it for later would gain nothing: an indeterminate update can take effect arbitrarily late,
	// so any update that fits this version also fits later versions.
	return r.tryAssign(v, rank, unused, updateArgs{expect: previous, value: v.value}) ||
		r.tryAssign(v, rank, unused, updateArgs{value: v.value, writes: true})
}

// tryAssign tries to make an indeterminate update with the arguments `args` the creator of version v. It
// takes the earliest such update out of `unused`, and sets that update's place in the order to `rank`.
//
// It returns false if there is no such update, or if the update began too late to take that place.
func (r *revisions) tryAssign(v *version, rank int, unused map[updateArgs][]candidate, args updateArgs) bool {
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

// prove returns a violation whose proof starts from the operations at `positions`. If one of those operations
// saw a version, prove adds every update that may have created that version.
func (r *revisions) prove(positions []int, why string, args ...any) model.Decision {
	type change struct {
		revision uint64
		value    history.Value
	}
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
	// If the proof has a compare-and-set that may have succeeded, the proof must also show where the expected
	// value came from. Rather than look for the update that wrote that value, use the whole history as the
	// proof.
	if slices.ContainsFunc(proof, func(i int) bool {
		_, onlyObserved := accessedValue(&r.ops[i])
		return r.ops[i].In.F == history.CAS && !onlyObserved
	}) {
		proof = nil
	}
	return violationf(proof, why, args...)
}

// withInitialRevision returns a copy of ops in which the register's initial value has a revision. That value
// is written by ops[0], a synthetic write (see model.IsStep). If there is no initial value, ops is returned
// unchanged.
//
// `lowest` is the position of an operation that shows the oldest revision. It is noIndex if there is none, or
// if there is no initial value.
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
	// Revision 1 leaves the most room for later revisions.
	ops[0].Out.Revision = 1
	// Say that the oldest known revision is 5, and that a read found the initial value there. Unless some
	// update returned revision 5, assume that the initial value has that revision. This is safe even if an
	// indeterminate update wrote the same value again, because no result can tell the two writes apart.
	if lowest != noIndex && !made && ops[lowest].Out.Value == ops[0].In.Value {
		ops[0].Out.Revision = ops[lowest].Out.Revision
	}
	return ops, lowest
}
