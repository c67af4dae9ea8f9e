package models

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Lease is a lock that expires by itself (Gray and Cheriton, "Leases", 1989). When it did, no
// client can tell: clocks are no evidence. So an acquire may find it free at any time, and what is
// judged is what the tokens show, as of a FencedLock: each is greater than all before, and only the
// last one releases, once. That two held it at a time is never said.
type Lease struct{}

func (Lease) ID() string   { return "lease" }
func (Lease) Name() string { return "lease" }

// Admit knows acquire, and release with a whole number or of whatever lease there is.
func (Lease) Admit(in history.Input) error { return FencedLock{}.Admit(in) }

// Init returns free, with no token given; the first token is at least 1.
func (Lease) Init() FencedLockState { return FencedLockState{} }

// Step applies op. Before an acquire, whatever lease there was may have expired.
func (Lease) Step(s FencedLockState, op history.Op) (next FencedLockState, ok bool) {
	if op.In.F == history.Acquire {
		s.Held = false
	}
	return FencedLock{}.Step(s, op)
}

// Why says what the lease was instead.
func (Lease) Why(s FencedLockState, op history.Op) string {
	switch {
	case op.In.F == history.Acquire:
		return fmt.Sprintf("it was given token %s although %d or a greater one had been given before", op.Out.Value, s.Token)
	case !s.Held:
		return fmt.Sprintf("it released the lease with token %s although that was free", op.In.Value)
	default:
		return fmt.Sprintf("it released the lease with token %s but that was %s", op.In.Value, s)
	}
}

var _ model.Decider[FencedLockState] = Lease{}

// Decide applies if every acquire and release of known outcome tells its token. It takes O(n log n).
//
// Tokens only grow, so they put what was done in order: first comes the acquire of a token, then its
// release, then the acquire of the next token. There is nothing else to find out but whether real time
// agrees. Here it does not, because 7 had been given when the client that got 5 began to ask:
//
//	acquire = 7   |---|
//	acquire = 5         |---|
//
// Left out may be every release, and the acquire of a token that nothing which stays releases. So may
// what has an unknown outcome, unless a release needs it: an acquire that nobody heard of may have
// given any token that nobody else got. Of these the first to begin goes to the least token, which has
// to be given first.
func (Lease) Decide(ops []history.Op) (model.Decision, bool) {
	l, wrong, applies := newLeases(ops)
	if !applies || wrong != nil {
		return verdictOf(wrong), applies
	}
	early, late, found := crossed(l.ranked(ops))
	if !found {
		return model.Decision{Legal: true}, true
	}
	before, after := l.tokenOf(ops, early.op), l.tokenOf(ops, late.op)
	why := "token %d was given although %d had been given before"
	switch {
	case before == after:
		return refuted(l.proof(ops, early.op, late.op), "token %d was released before it was given", after), true
	case ops[late.op].In.F == history.Release:
		why = "the lease was released with token %d although %d had been given before"
	}
	return refuted(l.proof(ops, early.op, late.op), why, after, before), true
}

// Order returns the operations by their tokens.
func (Lease) Order(ops []history.Op) []int {
	l, _, _ := newLeases(ops)
	return inRankOrder(l.ranked(ops))
}

// leases is what is known of tokens.
type leases struct {
	acquired, released map[int64]int // positions, by token
	handed             map[int]int64 // by position: the token that an acquire of unknown outcome must have given
}

// newLeases reads ops. applies is false if somebody was not told a token. Else wrong is set if one was
// given or released twice, or released by somebody to whom it cannot have been given.
func newLeases(ops []history.Op) (l leases, wrong *model.Decision, applies bool) {
	l = leases{map[int64]int{}, map[int64]int{}, map[int]int64{}}
	var unheard []int // acquires of unknown outcome
	for i, op := range ops {
		if op.Outcome != history.OK {
			if op.Outcome == history.Unknown && op.In.F == history.Acquire {
				unheard = append(unheard, i)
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
		token, isToken := whole(text, math.MaxInt64)
		first, again := by[token]
		switch {
		case wrong != nil:
		case !isToken || token < 1:
			wrong = new(refuted([]int{i}, "%s is not a token that a lease can have: the first one is at least 1", text))
		case again:
			wrong = new(refuted(l.proof(ops, first, i), "token %d was %s twice", token, done))
		}
		by[token] = i
	}
	if wrong != nil {
		return l, wrong, true
	}
	var missing []int64 // tokens that were released, and that nobody is known to have been given
	for token := range l.released {
		if _, given := l.acquired[token]; !given {
			missing = append(missing, token)
		}
	}
	slices.Sort(missing)
	for n, token := range missing {
		if n == len(unheard) {
			return l, new(refuted(nil, "token %d was released, but it cannot have been given to anybody", token)), true
		}
		l.handed[unheard[n]] = token
	}
	return l, nil, true
}

// tokenOf returns the token that an operation of known outcome, or one that was handed a token, is about.
func (l leases) tokenOf(ops []history.Op, i int) int64 {
	if token, handed := l.handed[i]; handed {
		return token
	}
	text := ops[i].Out.Value
	if ops[i].In.F == history.Release {
		text = ops[i].In.Value
	}
	token, _ := whole(text, math.MaxInt64)
	return token
}

// proof returns two operations with the acquires of the tokens that they release; nil if somebody did
// not hear of one of these.
func (l leases) proof(ops []history.Op, some ...int) []int {
	proof := slices.Clone(some)
	for _, i := range some {
		acquire, given := l.acquired[l.tokenOf(ops, i)]
		if !given {
			return nil
		}
		proof = append(proof, acquire)
	}
	return proof
}

// ranked returns what must have happened, by Invoke, with its place in the order of the tokens.
func (l leases) ranked(ops []history.Op) []ranked {
	var some []ranked
	for i, op := range ops {
		if _, handed := l.handed[i]; handed || op.Outcome == history.OK {
			some = append(some, ranked{op: i, invoke: op.Invoke, complete: endOf(op)})
		}
	}
	order := make([]*ranked, len(some))
	for n := range some {
		order[n] = &some[n]
	}
	slices.SortFunc(order, func(a, b *ranked) int {
		return cmp.Or(cmp.Compare(l.tokenOf(ops, a.op), l.tokenOf(ops, b.op)), cmp.Compare(ops[a.op].In.F, ops[b.op].In.F)) // "acquire" < "release"
	})
	for rank, r := range order {
		r.least, r.most = rank, rank
	}
	return some
}
