package models

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Lease is a lock that expires on its own (Gray and Cheriton, "Leases", 1989). The checker does not trust clocks, so it
// cannot know when a lease expired. An acquire may therefore find the lease free at any time, and overlapping holders
// are never reported.
//
// Only the tokens are checked, as for a FencedLock. Each token must be greater than all earlier tokens. Only the latest
// token can release the lease, and it can do so only once.
type Lease struct{}

func (Lease) ID() string   { return "lease" }
func (Lease) Name() string { return "lease" }

// Admit accepts acquire, and release with an optional integer token.
func (Lease) Admit(in history.Input) error { return FencedLock{}.Admit(in) }

// Init returns a free lease that has issued no token. The first token is at least 1.
func (Lease) Init() FencedLockState { return FencedLockState{} }

// Step applies op. An acquire may succeed even while the lease is held, because the lease could have expired
// at any time.
func (Lease) Step(s FencedLockState, op history.Op) (next FencedLockState, ok bool) {
	if op.In.F == history.Acquire {
		s.Held = false
	}
	return FencedLock{}.Step(s, op)
}

// Why explains why Step refuses op in state s, by contrasting op with the lease's actual holder or last token.
func (Lease) Why(s FencedLockState, op history.Op) string {
	switch {
	case op.In.F == history.Acquire:
		return fmt.Sprintf("it was given token %s although %d or a greater one had been given before",
			op.Out.Value, s.Token)
	case !s.Held:
		return fmt.Sprintf("it released the lease with token %s although that was free", op.In.Value)
	default:
		return fmt.Sprintf("it released the lease with token %s but that was %s", op.In.Value, s)
	}
}

var _ model.Decider[FencedLockState] = Lease{}

// Decide checks the history in O(n log n) time, provided that every acknowledged acquire and release carries its
// token.
//
// Tokens increase, so they fix the order: acquire 5, release 5, acquire 7, and so on. Decide checks this order
// against real time. This history fails, because token 5 was issued after token 7:
//
//	acquire = 7   |---|
//	acquire = 5         |---|
//
// A violation comes with a subset of ops as proof. A release of token 5 would look illegal without its acquire, so
// if the subset has that release, it also has every acquire that may have got token 5. Any other operation may be
// omitted.
func (Lease) Decide(ops []history.Op) (model.Decision, bool) {
	l, violation, applies := newTokenIndex(ops)
	if !applies || violation != nil {
		return decisionOrZero(violation), applies
	}
	early, late, found := findInversion(l.rankByToken(ops))
	if !found {
		return model.Decision{Legal: true}, true
	}
	proof := l.buildProof(ops, early.op, late.op)
	before, after := l.tokenOf(ops, early.op), l.tokenOf(ops, late.op)
	why := "token %d was given although %d had been given before"
	switch {
	case before == after:
		return violationf(proof, "token %d was released before it was given", after), true
	case !isAcked(ops[late.op]): // no answer shows that this acquire got the token
		return violationf(proof, "token %d was released, but it cannot have been given to anybody", after), true
	case ops[late.op].In.F == history.Release:
		why = "the lease was released with token %d although %d had been given before"
	}
	return violationf(proof, why, after, before), true
}

// Order returns a linearization in which the tokens ascend, and each acquire precedes the release of its
// token.
func (Lease) Order(ops []history.Op) []int {
	l, _, _ := newTokenIndex(ops)
	return inRankOrder(l.rankByToken(ops))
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
		token, isToken := parseInt(text, math.MaxInt64)
		first, again := by[token]
		switch {
		case violation != nil:
		case !isToken || token < 1:
			violation = new(violationf([]int{i}, "%s is not a token that a lease can have: the first one is at least 1",
				text))
		case again:
			violation = new(violationf(l.buildProof(ops, first, i), "token %d was %s twice", token, done))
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
			return l, new(violationf(nil, "token %d was released, but it cannot have been given to anybody",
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
	token, _ := parseInt(text, math.MaxInt64)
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
func (t tokenIndex) rankByToken(ops []history.Op) []rankedOp {
	var ranked []rankedOp
	for i, op := range ops {
		if _, handed := t.inferred[i]; handed || op.Outcome == history.OK {
			ranked = append(ranked, rankedOp{op: i, invoke: op.Invoke, complete: deadlineOf(op)})
		}
	}
	order := make([]*rankedOp, len(ranked))
	for n := range ranked {
		order[n] = &ranked[n]
	}
	slices.SortFunc(order, func(a, b *rankedOp) int {
		return cmp.Or(
			cmp.Compare(t.tokenOf(ops, a.op), t.tokenOf(ops, b.op)),
			cmp.Compare(ops[a.op].In.F, ops[b.op].In.F), // "acquire" < "release"
		)
	})
	for rank, r := range order {
		r.minRank, r.maxRank = rank, rank
	}
	return ranked
}
