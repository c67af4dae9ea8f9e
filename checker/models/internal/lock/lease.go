package lock

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// DecideLease checks the history in O(n log n) time, provided that every acknowledged acquire and release carries its
// token.
//
// Tokens increase, so they fix the order: acquire 5, release 5, acquire 7, and so on. DecideLease checks this order
// against real time. This history fails, because token 5 was issued after token 7:
//
//	acquire = 7   |---|
//	acquire = 5         |---|
//
// A violation comes with a subset of ops as proof. A release of token 5 would look illegal without its acquire, so
// if the subset has that release, it also has every acquire that may have got token 5. Any other operation may be
// omitted.
func DecideLease(ops []history.Op) (model.Decision, bool) {
	l, violation, applies := newTokenIndex(ops)
	if !applies || violation != nil {
		return decision.OrZero(violation), applies
	}
	early, late, found := decision.FindInversion(l.rankByToken(ops))
	if !found {
		return model.Decision{Legal: true}, true
	}
	proof := l.buildProof(ops, early.Position, late.Position)
	before, after := l.tokenOf(ops, early.Position), l.tokenOf(ops, late.Position)
	why := "token %d was given although %d had been given before"
	switch {
	case before == after:
		return decision.Violationf(proof, "token %d was released before it was given", after), true
	case !inspect.IsAcked(ops[late.Position]): // no answer shows that this acquire got the token
		return decision.Violationf(proof, "token %d was released, but it cannot have been given to anybody", after), true
	case ops[late.Position].In.F == history.Release:
		why = "the lease was released with token %d although %d had been given before"
	}
	return decision.Violationf(proof, why, after, before), true
}

// OrderLease returns a linearization in which the tokens ascend, and each acquire precedes the release of its
// token.
func OrderLease(ops []history.Op) []int {
	l, _, _ := newTokenIndex(ops)
	return decision.Linearize(l.rankByToken(ops))
}

// tokenIndex maps each token to the operations that acquired and released it.
type tokenIndex struct {
	acquired, released map[int64]int // positions, by token
	inferred           map[int]int64 // by position: the token assigned to an indeterminate acquire
}

// newTokenIndex finds, for each of a lease's fencing tokens, the operations that acquired and released it. This
// requires every acknowledged operation to carry its token. If one does not, applies is false.
//
// It returns a violation in any of these cases:
//
//   - A token is invalid.
//   - A token was issued twice, or released twice.
//   - A token was released although no acquire can have received it.
func newTokenIndex(ops []history.Op) (l tokenIndex, violation *model.Decision, applies bool) {
	l = tokenIndex{map[int64]int{}, map[int64]int{}, map[int]int64{}}
	var indeterminateAcquires []int // acquires of unknown outcome
	for i, op := range ops {
		if op.Outcome != history.OK {
			if op.Outcome == history.Unknown && op.In.F == history.Acquire {
				indeterminateAcquires = append(indeterminateAcquires, i)
			}
			continue
		}
		by, done, text := l.acquired, "given", op.Out.Value
		if op.In.F == history.Release {
			by, done, text = l.released, "released", op.In.Value
		}
		if text == history.Absent {
			return l, nil, false
		}
		token, isToken := inspect.ParseInt(text, math.MaxInt64)
		first, again := by[token]
		switch {
		case violation != nil:
		case !isToken || token < 1:
			violation = new(decision.Violationf([]int{i},
				"%s is not a token that a lease can have: the first one is at least 1", text))
		case again:
			violation = new(decision.Violationf(l.buildProof(ops, first, i), "token %d was %s twice", token, done))
		}
		by[token] = i
	}
	if violation != nil {
		return l, violation, true
	}
	var missing []int64 // released tokens without an acknowledged acquire
	for token := range l.released {
		if _, given := l.acquired[token]; !given {
			missing = append(missing, token)
		}
	}
	slices.Sort(missing)
	// missing holds the tokens that were released, although no acquire is known to have returned them. Each must
	// have been issued to an acquire of unknown outcome. Tokens increase over time, so match the lowest token with
	// the acquire that began first, and so on.
	for n, token := range missing {
		if n == len(indeterminateAcquires) {
			return l, new(decision.Violationf(nil, "token %d was released, but it cannot have been given to anybody",
				token)), true
		}
		l.inferred[indeterminateAcquires[n]] = token
	}
	return l, nil, true
}

// tokenOf returns the token that ops[i] acquired or released. If ops[i] is an acquire of unknown outcome, it
// returned no token, so the token must already be recorded in t.inferred. Any other operation must be acknowledged.
func (t tokenIndex) tokenOf(ops []history.Op, i int) int64 {
	if token, handed := t.inferred[i]; handed {
		return token
	}
	text := ops[i].Out.Value
	if ops[i].In.F == history.Release {
		text = ops[i].In.Value
	}
	token, _ := inspect.ParseInt(text, math.MaxInt64)
	return token
}

// buildProof returns the subset of the history that demonstrates a violation. The subset holds the contradicting
// operations at the given positions, plus the acquires that returned their tokens. If no acquire is known to have
// returned one of the tokens, the result is nil, which means "use the whole history".
func (t tokenIndex) buildProof(ops []history.Op, positions ...int) []int {
	proof := slices.Clone(positions)
	for _, i := range positions {
		acquire, given := t.acquired[t.tokenOf(ops, i)]
		if !given {
			return nil
		}
		proof = append(proof, acquire)
	}
	return proof
}

// rankByToken numbers the operations in the order that the tokens require. For example, acquire 5, release 5 and
// acquire 7 get the ranks 0, 1 and 2. The result is sorted by invocation, not by rank.
//
// Only operations that must have taken effect get a rank. These are the acknowledged operations, and the acquires
// of unknown outcome whose tokens were later released.
func (t tokenIndex) rankByToken(ops []history.Op) []decision.RankedOp {
	var ranked []decision.RankedOp
	for i, op := range ops {
		if _, handed := t.inferred[i]; handed || op.Outcome == history.OK {
			ranked = append(ranked, decision.RankedOp{Position: i, Invoke: op.Invoke, Complete: inspect.Deadline(op)})
		}
	}
	order := make([]*decision.RankedOp, len(ranked))
	for n := range ranked {
		order[n] = &ranked[n]
	}
	slices.SortFunc(order, func(a, b *decision.RankedOp) int {
		return cmp.Or(
			cmp.Compare(t.tokenOf(ops, a.Position), t.tokenOf(ops, b.Position)),
			cmp.Compare(ops[a.Position].In.F, ops[b.Position].In.F), // "acquire" < "release"
		)
	})
	for rank, r := range order {
		r.MinRank, r.MaxRank = rank, rank
	}
	return ranked
}
