package blackbox

import "math/bits"

// bitset is a set of operations. An open operation is represented by the bit at opInfo.slot.
type bitset []uint64

func (b bitset) has(slot int32) bool { return b[slot>>6]&(1<<(slot&63)) != 0 }
func (b bitset) bit(slot int32) int  { return int(b[slot>>6] >> (slot & 63) & 1) }
func (b bitset) set(slot int32)      { b[slot>>6] |= 1 << (slot & 63) }
func (b bitset) clear(slot int32)    { b[slot>>6] &^= 1 << (slot & 63) }

// addAll adds the elements of other to b, and reports whether any was new.
func (b bitset) addAll(other bitset) bool {
	var added uint64
	for i, word := range other {
		added |= word &^ b[i]
		b[i] |= word
	}
	return added != 0
}

func (b bitset) count() (n int) {
	for _, word := range b {
		n += bits.OnesCount64(word)
	}
	return n
}

func (b bitset) contains(other bitset) bool {
	for i, word := range other {
		if word&^b[i] != 0 {
			return false
		}
	}
	return true
}

// opSets says what a candidate linearization has done with the operations that are still open. It consists of
// two bitsets of equal length:
//   - changedState holds the operations that have changed the state. They cannot be run again.
//   - linearized holds all operations that have a position in the linearization, and so are allowed to
//     return.
//
// The sets differ for an operation that had no visible effect. If a register holds 1, write(1) is linearized
// but has not changed the state. The search may still move that write to a later position, where it does have
// an effect.
type opSets []uint64

func (sets opSets) changedState() bitset { return bitset(sets[:len(sets)/2]) }
func (sets opSets) linearized() bitset   { return bitset(sets[len(sets)/2:]) }

// compare decides whether one of two candidate linearizations makes the other redundant, given that their
// states are equal. It sets subsumes if the receiver can continue in every way that "other" can, and
// isRedundant if the reverse holds. It sets both if they are equivalent.
//
// A candidate can continue in every way that another can if two things hold:
//   - It has no extra operation in changedState, so it can still run every operation that the other can.
//   - It lacks none of the other's linearized operations, so it can pass every return that the other can.
//
// The second rule ignores the operations in assumedTimedOut. An operation that timed out is legal in every
// state, so a candidate that lacks it can always add it at the very end.
func (sets opSets) compare(other opSets, assumedTimedOut bitset) (subsumes, isRedundant bool) {
	// Err on the side of keeping both candidates. Keeping a redundant one only costs time, but dropping one
	// that is needed can cause a wrong verdict.
	var worse, better uint64
	for i, ignored := range assumedTimedOut {
		j := i + len(assumedTimedOut)
		worse |= sets[i]&^other[i] | other[j]&^sets[j]&^ignored
		better |= other[i]&^sets[i] | sets[j]&^other[j]&^ignored
	}
	return worse == 0, better == 0
}

// stage says what the search must do next with a candidate linearization.
type stage uint8

const (
	returningOpNext stage = iota // extend it with the operation that returns next
	otherOpsNext                 // extend it with each of the other open operations
	staleOpsNext                 // the same again, with the operations that timed out long ago
	expanded                     // nothing; every extension has been tried
	redundant                    // free it when it leaves its queue; another candidate has replaced it
)

// A candidate is one way to linearize the history up to some return.
//
// It does not list its operations, because only two things matter for how it can continue: the model state,
// and which of the open operations it includes. The latter is an opSets, which candidateStore keeps
// alongside.
type candidate struct {
	state       any
	hash        uint32 // hash of state; 0 if not computed yet
	key         uint32 // key in the hash table of its returnPoint; valid only if that table has buckets
	nextInList  int32  // the next candidate in its hash bucket, or in the free list
	nextInQueue int32  // the next candidate in its queue
	lastNode    int32  // index in search.orderTree of its last operation
	nextReturn  int32  // index in timeline.returns of the first return that it has not passed
	stage       stage
	// reorderings counts how often this candidate has linearized an update ahead of an operation that returns
	// sooner. That is rarely what really happened, so the search turns to candidates with a high count later.
	//
	// The count drops to zero when there is evidence that the candidate is right after all: a read matches
	// its state, or it gets further in the history than any other candidate.
	reorderings uint8
	// copyPassedReturn means that a copy of this candidate has already moved past the next return, because
	// the returning operation could be linearized without changing the state.
	//
	// The original stays behind in case that operation has an effect at a later position. For example,
	// write(1) has no effect on a register that holds 1, but it does if an open write(2) goes first.
	// Candidates that are derived from the original inherit the flag until they run the returning operation.
	// They skip search.tryReturningOp, which would repeat the copy's work.
	copyPassedReturn bool
	// returningOpApplied means that the search has already extended this candidate with the operation that
	// returns next, so search.tryOtherOps need not do so again.
	//
	// The flag is cleared if this candidate gains a read afterwards. The earlier extension lacks that read,
	// so it is worth making a new one.
	returningOpApplied bool
	// returningOpCannotChangeState means that the search has run the operation that returns next on this
	// state, and the model either refused it or returned an equal state. There is no need to run it again.
	returningOpCannotChangeState bool
	// triedReads is set once every open read-only operation has been tried on the state.
	triedReads bool
}
