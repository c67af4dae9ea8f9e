package versioned

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Decide checks a history in O(n log n) time, without a search, even if values repeat. It requires that there are
// no deletes, and that every acknowledged update and observed value carries its revision.
//
// Revisions fix the order: reads of Absent, then the update that created revision 1, then the reads of revision 1,
// and so on. Decide checks this order against real time. For example, if a write returns revision 7, a later read
// must not return revision 5, even with the same value. Decide leaves the history undecided if the answer depends
// on a revision that nobody saw.
//
// A violation comes with a subset of ops as proof. No value in that subset may seem to come from nowhere. So if the
// subset has a read of "a" at revision 5, it also has the update that returned revision 5, or else every update of
// unknown outcome that writes "a". If it has a compare-and-set from "a", it also has every update that writes "a".
func Decide(ops []history.Op) (model.Decision, bool) {
	ops, oldestOp := withInitialRevision(ops)
	d, applies := decideRevisions(ops)
	if oldestOp != noIndex && d.Proof != nil {
		r, _, _ := newRevisions(ops)
		d.Proof = r.newViolation(append(d.Proof, 0, oldestOp), "%s", d.Why).Proof
	}
	return d, applies
}

// decideRevisions does the main work of [Decide]. ops must come from withInitialRevision, which
// gives the register's initial value a revision like that of any other write.
func decideRevisions(ops []history.Op) (model.Decision, bool) {
	r, violation, applies := newRevisions(ops)
	if !applies || violation != nil {
		return decision.OrZero(violation), applies
	}
	// If a read shows a revision that no update returned, then an update of unknown outcome must have created that
	// revision. Choose those updates, and assume that all other updates of unknown outcome had no effect.
	violation, applies = r.assignCreators()
	if !applies || violation != nil {
		return decision.OrZero(violation), applies
	}
	_, late, found := decision.FindInversionWithEnds(r.ranked, r.ends)
	if !found {
		return model.Decision{Legal: true}, true
	}
	early := decision.CheapestInversion(r.ranked, late, func(x decision.RankedOp) int {
		if v := r.at[x.Position]; v != noIndex && !inspect.IsAcked(ops[r.versions[v].creator]) {
			return decision.AnyRank - 1 // the proof would need every update that may have created the version
		}
		return x.MinRank
	})
	return r.refute(early.Position, late.Position), true
}

// DecideWatched works like [Decide]. It treats a watch as a read of the last version that the watch returned.
// The proof of a violation is always the whole of ops.
func DecideWatched(ops []history.Op) (model.Decision, bool) {
	r, violation, applies := newRevisions(ops)
	if applies && violation == nil {
		violation, applies = r.assignCreators()
	}
	if !applies {
		return model.Decision{}, false
	}
	if violation != nil {
		return model.Decision{Why: violation.Why, Suspects: violation.Suspects}, true
	}
	if _, _, found := decision.FindInversionWithEnds(r.ranked, r.ends); found {
		return model.Decision{
			Why: "an old revision was returned, or given to a change, although a newer one was known",
		}, true
	}
	return model.Decision{Legal: true}, true
}

// Order returns a linearization in which the revisions ascend. An update of unknown outcome is included only if
// it is needed to explain a revision that somebody observed.
func Order(ops []history.Op) []int {
	ops, _ = withInitialRevision(ops)
	r, _, _ := newRevisions(ops)
	r.assignCreators()
	isUnranked := func(x decision.RankedOp) bool { return x == newUnrankedOp(x.Position, &ops[x.Position]) }
	return decision.Linearize(slices.DeleteFunc(r.ranked, isUnranked))
}

// A candidate is an indeterminate update that may have created a version.
type candidate struct {
	index int // the update's index in revisions.ranked
	// minRank is the earliest place in the linearization that the update can take, given that it must follow every
	// operation that ended before it began.
	minRank int
}

// updateArgs holds the arguments of an update. The field writes is true for a write, and false for a
// compare-and-set.
type updateArgs struct {
	expect, value history.Value
	writes        bool
}

// candidates returns the indeterminate updates, grouped by their arguments and sorted by Invoke.
func (r *revisions) candidates() map[updateArgs][]candidate {
	all, ended, minRank := map[updateArgs][]candidate{}, 0, 0
	for index := range r.ranked {
		op := &r.ops[r.ranked[index].Position]
		for ; ended < len(r.ends) && r.ends[ended].Complete < op.Invoke; ended++ {
			minRank = max(minRank, r.ranked[r.ends[ended].Index].MinRank)
		}
		if op.Outcome == history.Unknown {
			args := updateArgs{op.In.Expect, op.In.Value, op.In.F == history.Write}
			all[args] = append(all[args], candidate{index, minRank})
		}
	}
	return all
}

// describeUncreated returns the message for a violation in which an operation saw the value and revision in v, but
// no update can account for them. It also returns the positions of the operations that the message is about.
func (r *revisions) describeUncreated(v *version) (why string, suspects []int) {
	stored := 0
	for _, op := range r.ops {
		if value, changes := inspect.StoredValue(op); changes && value == v.value {
			stored++
		}
	}

	why = fmt.Sprintf("%s was seen at revision %d, but no write can have stored it there", v.value, v.revision)
	for _, other := range r.versions {
		if stored != 1 || other.seen == noIndex || other.value != v.value || other.revision == v.revision {
			continue
		}
		// The revision of an initial value is only the lowest that it can have. Nobody need have seen it there.
		if !model.IsStep(r.ops[other.seen]) {
			why = fmt.Sprintf("%s was seen at revisions %d and %d, but it had been written only once by then",
				v.value, min(other.revision, v.revision), max(other.revision, v.revision))
		}
		return why, []int{other.seen, v.seen}
	}
	return why, []int{v.seen}
}

// assignCreators finds, for each revision that somebody saw, the update that wrote it. Usually an acknowledged
// update returned that revision. If none did, assignCreators picks an update of unknown outcome.
//
// It returns a violation if no update fits some revision, or if a compare-and-set succeeded although the previous
// value was not the one that it expected. The second result is false if the history must be left undecided.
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
			// We found no update for this revision, but we tried only those that can directly follow the previous
			// known value. Say that the register held "a" and was next seen holding "c". It may have held "b" in
			// between, unseen, and a compare-and-set from "b" to "c" may have timed out. So if any compare-and-set
			// of unknown outcome writes this revision's value, leave the history undecided.
			if swapped[v.value] {
				return nil, false
			}
			why, suspects := r.describeUncreated(v)
			d := r.newViolation([]int{v.seen}, "%s", why)
			d.Suspects = suspects
			if stored[v.value] { // candidates exist, but other versions use them up or they began too late
				d.Proof = nil
			}
			return &d, true
		case r.ops[v.creator].In.F == history.CAS && r.ops[v.creator].In.Expect != before.value:
			// Say that revision 5 holds "a", and the next known revision, 9, was written by a compare-and-set from
			// "b". That is a violation, unless "b" was written at revision 6, 7 or 8 and nobody saw it. So leave
			// the history undecided if there is such a gap in the revisions, and an update of unknown outcome could
			// have filled it with the expected value.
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

// assignCreator handles a revision, v, that somebody saw but that no update returned. It picks an update of unknown
// outcome that can have written v, and reports whether it found one.
//
// unused holds the updates that have not been picked for an earlier revision. previous is the register's value
// before v, and rank is the place in the linearization that the update must take.
func (r *revisions) assignCreator(
	v *version, rank int, unused map[updateArgs][]candidate, previous history.Value,
) bool {
	// Try a compare-and-set first, and then a write. A compare-and-set fits only after the value that it expects,
	// while a write fits anywhere. So an unused write is more likely to be useful for a later revision.
	return r.tryAssign(v, rank, unused, updateArgs{expect: previous, value: v.value}) ||
		r.tryAssign(v, rank, unused, updateArgs{value: v.value, writes: true})
}

// tryAssign tries to explain the revision v by an update of unknown outcome that has the given arguments. The
// update would have to take the place rank in the linearization. tryAssign returns false if unused has no such
// update that began early enough for that place.
//
// On success, it records the update as v.creator, gives it that rank, and removes it from unused.
func (r *revisions) tryAssign(v *version, rank int, unused map[updateArgs][]candidate, args updateArgs) bool {
	// Try only the update that began first. If even that one began too late to have written v, so did the others.
	//
	// If it fits, there is no reason to keep it for a later revision and use a second update for v. An update of
	// unknown outcome can take effect arbitrarily late, so that second update can write the later revision just as
	// well.
	all := unused[args]
	if len(all) == 0 || all[0].minRank > rank {
		return false
	}
	chosen := &r.ranked[all[0].index]
	chosen.MinRank, chosen.MaxRank = rank, rank
	v.creator, unused[args] = chosen.Position, all[1:]
	return true
}

// refute returns the violation for two operations that are out of order: r.ops[early] ended before r.ops[late]
// began, yet the revisions that they returned require the opposite order.
func (r *revisions) refute(early, late int) model.Decision {
	x, y := r.ops[early], r.ops[late]
	if r.at[late] == noIndex {
		return r.newViolation([]int{early, late}, "a read found nothing although revision %d was known",
			x.Out.Revision)
	}
	return r.newViolation([]int{early, late}, "revision %d was returned after revision %d, by a later operation",
		y.Out.Revision, x.Out.Revision)
}

// newViolation returns a Decision that reports a contradiction among the operations at the given positions.
//
// The Decision's proof is a subset of the history that is illegal by itself. It holds the contradicting operations.
// For each read among them, it also holds the updates that may have written the value that was read.
func (r *revisions) newViolation(positions []int, why string, args ...any) model.Decision {
	type change struct {
		revision uint64
		value    history.Value
	}
	// A read would look illegal without the update that it saw. So collect the revisions that the reads in the
	// proof returned, and add the acknowledged updates that created those revisions to the proof.
	proof, found, made := slices.Clone(positions), map[uint64]bool{}, map[change]bool{}
	for _, i := range positions {
		_, onlyObserved := accessedValue(&r.ops[i])
		found[r.ops[i].Out.Revision] = found[r.ops[i].Out.Revision] || onlyObserved
	}
	for i := range r.ops {
		op := &r.ops[i]
		if v, onlyObserved := accessedValue(op); inspect.IsAcked(*op) && !onlyObserved && found[op.Out.Revision] {
			proof, made[change{op.Out.Revision, v}] = append(proof, i), true
		}
	}
	// If no acknowledged update explains a read in the proof, an update of unknown outcome may have written the
	// value. We cannot tell which one, so add every such update of that value to the proof.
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
	d := decision.Violationf(proof, why, args...)
	d.Suspects = positions
	return d
}

// withInitialRevision chooses a revision for the register's initial value. That value is written by ops[0], a
// synthetic write (see model.IsStep), which has no revision of its own. The result is a copy of ops in which ops[0]
// has one. If there is no initial value, ops is returned unchanged.
//
// The second result is the position of the operation on which the choice was based, or noIndex if there is none.
// The proof of a violation must include that operation.
func withInitialRevision(ops []history.Op) (all []history.Op, oldestOp int) {
	if len(ops) == 0 || !model.IsStep(ops[0]) {
		return ops, noIndex
	}
	// Find the operation that returned the lowest revision in the history. On a tie, prefer an update to a read.
	oldestOp = noIndex
	made := false // whether an update returned the lowest revision
	for i := 1; i < len(ops); i++ {
		r := ops[i].Out.Revision
		higher := oldestOp != noIndex && r > ops[oldestOp].Out.Revision
		if !inspect.IsAcked(ops[i]) || r == 0 || higher {
			continue
		}
		_, onlyObserved := accessedValue(&ops[i])
		if oldestOp == noIndex || r < ops[oldestOp].Out.Revision || !onlyObserved {
			oldestOp, made = i, !onlyObserved
		}
	}
	ops = slices.Clone(ops)
	// ops[0] writes the initial value. Unless a read reveals its real revision (see below), give it revision 1, the
	// lowest possible, so that it precedes all updates.
	ops[0].Out.Revision = 1
	// Say that the initial value is "a", and the lowest revision in the history is 4. If a read returned "a" at
	// revision 4, and no update returned revision 4, then take 4 to be the revision of the initial value.
	//
	// An update of unknown outcome might instead have written "a" again at revision 4. That makes no difference,
	// because no result can tell the two writes apart.
	if oldestOp != noIndex && !made && ops[oldestOp].Out.Value == ops[0].In.Value {
		ops[0].Out.Revision = ops[oldestOp].Out.Revision
	}
	return ops, oldestOp
}
