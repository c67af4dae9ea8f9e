// Package blackbox checks linearizability against an ordinary porcupine.Model. It treats the model as a black
// box: it can call the step function, but does not know what the operations mean. Start at [CheckOperations]
// or [CheckEvents].
//
// # Three searches
//
// The searches take turns, and the first to finish decides. share.go divides the time among them.
//
//   - A [guidedSearch] sorts the operations by time, and repairs that order where the model refuses it. For most long
//     histories it needs little more than one step per operation. It cannot prove a violation.
//   - The frontier [search] tries every order that can make a difference, usually in far fewer steps than Porcupine.
//   - A [callOrderSearch] is Porcupine's algorithm. It is there for the histories on which that happens to be fast,
//     and the other two are not.
//
// # Why a verdict can be trusted
//
// Ok needs an order that the model's Step has accepted from a new initial state; see [Model.replay]. No shortcut,
// hint or Equal function can thus cause it.
//
// Illegal needs a search that has ruled out every order. If the frontier search has dropped an order because of a
// guess about the model, [partitionCheck.concludeSearch] repeats it without that guess. The call-order search assumes
// only what Porcupine does. Both assume that Step is pure, which a [contractProbe] tests before the verdict is given.
//
// # The frontier search
//
// The search walks through the history from one return to the next. It linearizes an operation only when a
// return forces it to (Lowe, "Testing for linearizability", 2017). Take a register that holds 0:
//
//	A: |-------- write(1) --------|
//	B:    |------------ read = 0 ------------|
//	C:       |-- read = 1 --|
//
// C returns first, so the search tries C first. The model refuses it, because the state is 0. Something else
// must have happened before C, so the search tries the other open operations, which are those that have been
// called but have not returned. B is legal and leaves the state at 0. A changes the state to 1, and now C is
// legal. When A and B return, they are already linearized. The result is B, A, C.
//
// Usually several operations could come next, so the search keeps many candidate linearizations. A
// [candidate] does not need to list its operations. It holds only the model state, and two bits for each open
// operation. Its size thus depends on the concurrency, not on the length of the history.
//
// # Why there are two bits
//
// The first bit, "linearized", says that the operation has a position in the linearization, so that it may
// return. The second, "changedState", says that the operation changed the state at that position. Above, A
// gets both bits, while B and C get only the first.
//
// An operation that left the state unchanged has no influence on any other, so the search is free to move it
// later. Suppose that B were write(0). It would also be legal at the start and leave the state at 0. If a
// later read needed that write to come after A, the search would simply run B again at that point.
//
// So there is never a reason to hold back an operation that leaves the state unchanged. The search linearizes
// it at once, without having to know whether it is a read. Only changes of the state create alternatives.
//
// # Shortcuts
//
// Redundant candidates are dropped. If two candidates have the same state at the same return, and one can
// continue in every way that the other can, the search keeps only that one. See [opSets.compare].
//
// Reads need no bookkeeping. If the model's ReadOnly hint says that the returning operation is a read, and
// the read is legal, there is nothing to choose. The search usually moves on without storing a candidate.
//
// A write erases other writes. When the search runs write(2), it also counts an open write(1) as linearized,
// because write(1) could have happened just before without being seen. The model's Overwrites hint says which
// operations are writes. Without the hint, a slow search infers that, and verifies its result (see infer.go).
//
// Operations that timed out can go last. Porcupine's users give such an operation a return time at the end of
// the history, and their models allow it in every state. So the search assumes that any operation that
// returns after the last call can wait until the end, and avoids trying every subset of them. If the
// assumption may have caused a failure, [partitionCheck.concludeSearch] repeats the search without it.
//
// # Scheduling
//
// A model can split a history into independent partitions, such as one per key. Each gets a [partitionCheck],
// and the [scheduler] decides which of those runs next. Within one search, the [frontier] decides which
// candidate to extend next.
package blackbox
