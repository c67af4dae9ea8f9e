package models

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Decide applies where nothing is deleted and every change and every value that was found tells
// its revision. It takes O(n log n), however often values repeat.
//
// Left out may be what only finds; a change of known outcome, unless something that stays found
// its revision; and one of unknown outcome, unless something that stays found a value that it
// stores at a revision that no change tells. All stay that store what a swap that stays expects.
//
// Revisions rise with every change, so they rank the versions: an even number for the change that
// made one, the next odd one for what found it; what found nothing comes before all changes.
// A version whose revision no change tells was made by one of unknown outcome that stores its
// value: a swap that expects the value of the version before, or a write. These never end, so
// that only their beginnings matter. The lowest version gets the first that can make it, and a
// swap rather than a write, as a write can make others as well: whatever choice there is, it can
// be changed into this one version by version. All others never happened. What is left is to
// compare pairs of operations, see crossed.
//
// Changes that nobody saw may come between two versions whose revisions have a gap. That helps
// only swaps, to expect what the version before did not hold; where it might, the decision does
// not apply.
func (VersionedRegister) Decide(ops []history.Op) (model.Decision, bool) {
	ops, lowest := numbered(ops)
	d, applies := decideRevisions(ops)
	if lowest != nowhere && d.Proof != nil {
		r, _, _ := newRevisions(ops)
		d.Proof = r.prove(append(d.Proof, 0, lowest), "%s", d.Why).Proof
	}
	return d, applies
}

func decideRevisions(ops []history.Op) (model.Decision, bool) {
	r, wrong, applies := newRevisions(ops)
	if !applies || wrong != nil {
		return verdictOf(wrong), applies
	}
	if wrong, applies = r.fill(); !applies || wrong != nil {
		return verdictOf(wrong), applies
	}
	_, late, found := crossedBy(r.some, r.ends)
	if !found {
		return model.Decision{Legal: true}, true
	}
	early := cheapest(r.some, late, func(x ranked) int {
		if v := r.at[x.op]; v != nowhere && !told(ops[r.all[v].maker]) {
			return anyRank - 1 // that takes everything that may have made it
		}
		return x.least
	})
	return r.refute(early.op, late.op), true
}

// Order returns the order by rank. A change of unknown outcome stands in it if it was chosen to
// have made a version.
func (VersionedRegister) Order(ops []history.Op) []int {
	ops, _ = numbered(ops)
	r, _, _ := newRevisions(ops)
	r.fill()
	return inRankOrder(slices.DeleteFunc(r.some, func(x ranked) bool { return x == anyTime(x.op, &ops[x.op]) }))
}

// candidate is a change of unknown outcome, by its index in some operations, and the highest rank
// of what had ended before it.
type candidate struct{ index, after int }

// swap is what a compare-and-set asks for; a write expects nothing, and is no swap.
type swap struct {
	expect, value history.Value
	writes        bool
}

// candidates returns the changes of unknown outcome, by what they ask for and by invoke.
func (r *revisions) candidates() map[swap][]candidate {
	all, ended, after := map[swap][]candidate{}, 0, 0
	for index := range r.some {
		op := &r.ops[r.some[index].op]
		for ; ended < len(r.ends) && r.ends[ended].complete < op.Invoke; ended++ {
			after = max(after, r.some[r.ends[ended].index].least)
		}
		if op.Outcome == history.Unknown {
			asks := swap{op.In.Expect, op.In.Value, op.In.F == history.Write}
			all[asks] = append(all[asks], candidate{index, after})
		}
	}
	return all
}

// unmade says that nothing can have made a version, such as one whose value was seen twice and written once.
func (r *revisions) unmade(v *version) string {
	stored := 0
	for _, op := range r.ops {
		if value, changes := stores(op); changes && value == v.value {
			stored++
		}
	}
	for _, other := range r.all {
		if stored == 1 && other.value == v.value && other.revision != v.revision {
			return fmt.Sprintf("%s was seen at revisions %d and %d, but it was written only once", v.value, min(other.revision, v.revision), max(other.revision, v.revision))
		}
	}
	return fmt.Sprintf("%s was seen at revision %d, but no write can have stored it there", v.value, v.revision)
}

// fill finds what made the versions whose revisions no change tells, and checks what swaps
// expected.
func (r *revisions) fill() (wrong *model.Decision, applies bool) {
	left := r.candidates()
	stored := map[history.Value]bool{} // by changes of unknown outcome
	swapped := map[history.Value]bool{}
	for asks := range left {
		stored[asks.value] = true
		swapped[asks.value] = swapped[asks.value] || !asks.writes
	}
	before := version{}
	for n := range r.all {
		v := &r.all[n]
		switch {
		case v.maker == nowhere && !r.make(v, 2*(n+1), left, swap{before.value, v.value, false}) && !r.make(v, 2*(n+1), left, swap{"", v.value, true}):
			if swapped[v.value] {
				return nil, false
			}
			d := r.prove([]int{v.seen}, "%s", r.unmade(v))
			if stored[v.value] { // other versions, or what had ended before, leave none for this one
				d.Proof = nil
			}
			return &d, true
		case r.ops[v.maker].In.F == history.CAS && r.ops[v.maker].In.Expect != before.value:
			if expect := r.ops[v.maker].In.Expect; stored[expect] && v.revision > before.revision+1 {
				return nil, false
			}
			return &model.Decision{Why: "a compare-and-set found " + r.ops[v.maker].In.Expect.String() + " where there was " + before.value.String()}, true
		}
		before = *v
	}
	return nil, true
}

// make lets the first candidate that asks for this make the version of a rank, if it can.
func (r *revisions) make(v *version, rank int, left map[swap][]candidate, asks swap) bool {
	all := left[asks]
	if len(all) == 0 || all[0].after > rank {
		return false
	}
	chosen := &r.some[all[0].index]
	chosen.least, chosen.most = rank, rank
	v.maker, left[asks] = chosen.op, all[1:]
	return true
}

// refute explains two operations that crossed.
func (r *revisions) refute(early, late int) model.Decision {
	x, y := r.ops[early], r.ops[late]
	if r.at[late] == nowhere {
		return r.prove([]int{early, late}, "a read found nothing although revision %d was known", x.Out.Revision)
	}
	return r.prove([]int{early, late}, "revision %d was returned after revision %d, by a later operation", y.Out.Revision, x.Out.Revision)
}

// prove returns the decision that some operations prove, together with the changes that may have
// made the versions they show. If that involves a compare-and-set, the proof is all operations.
func (r *revisions) prove(some []int, why string, args ...any) model.Decision {
	type change struct {
		revision uint64
		value    history.Value
	}
	proof, found, made := slices.Clone(some), map[uint64]bool{}, map[change]bool{}
	for _, i := range some {
		_, finds := finding(&r.ops[i])
		found[r.ops[i].Out.Revision] = found[r.ops[i].Out.Revision] || finds
	}
	for i := range r.ops {
		op := &r.ops[i]
		if v, finds := finding(op); told(*op) && !finds && found[op.Out.Revision] {
			proof, made[change{op.Out.Revision, v}] = append(proof, i), true
		}
	}
	guessed := map[history.Value]bool{} // of no change of known outcome
	for _, i := range some {
		v, finds := finding(&r.ops[i])
		guessed[v] = guessed[v] || finds && !made[change{r.ops[i].Out.Revision, v}]
	}
	for i := range r.ops {
		op := &r.ops[i]
		if v, finds := finding(op); op.Outcome == history.Unknown && !finds && guessed[v] {
			proof = append(proof, i)
		}
	}
	if slices.ContainsFunc(proof, func(i int) bool {
		_, finds := finding(&r.ops[i])
		return r.ops[i].In.F == history.CAS && !finds
	}) {
		proof = nil
	}
	return refuted(proof, why, args...)
}

// numbered returns ops, whose results all tell revisions, with one for the value that the register
// began with: a step to it tells none. If any revision lets the others be ordered, so does this one.
//
// Suppose the lowest revision that any result shows belongs to the same value, and no change claims it. Then
// it is the first revision: if a change of unknown outcome had made it, no operation with a revision could
// have come before that change, so the order stays legal without the change. Otherwise nobody saw the first
// value's revision, and the lowest possible one leaves the most room.
//
// lowest is the position of an operation that shows which revision that is; nowhere if none has to.
func numbered(ops []history.Op) (all []history.Op, lowest int) {
	if len(ops) == 0 || !model.IsStep(ops[0]) {
		return ops, nowhere
	}
	lowest = nowhere
	made := false // by a change that tells it
	for i := 1; i < len(ops); i++ {
		r := ops[i].Out.Revision
		if !told(ops[i]) || r == 0 || lowest != nowhere && r > ops[lowest].Out.Revision {
			continue
		}
		_, finds := finding(&ops[i])
		if lowest == nowhere || r < ops[lowest].Out.Revision || !finds {
			lowest, made = i, !finds
		}
	}
	ops = slices.Clone(ops)
	ops[0].Out.Revision = 1
	if lowest != nowhere && !made && ops[lowest].Out.Value == ops[0].In.Value {
		ops[0].Out.Revision = ops[lowest].Out.Revision
	}
	return ops, lowest
}
