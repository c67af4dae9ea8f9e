// Package linearizable checks histories for linearizability.
//
// [Of] turns a sequential model into a property that checks a history key by key. [Beginning] does the same
// for objects with initial values, and [Certify] turns a verdict into a certificate that can be verified
// independently.
//
// Each key first goes to a fast, specialized algorithm, if one applies. Otherwise several general searches
// compete under one budget, and the first answer wins. A violation is then reduced to a few operations and
// described in words. The subpackages do most of this work:
//
//   - linearizable/zones decides registers in which every write has a different value.
//   - linearizable/sums decides counters and banks.
//   - linearizable/search holds the general searches.
//   - linearizable/relax looks for violations in short stretches of a history.
//   - linearizable/porcupine runs the Porcupine checker, as a cross-check.
//   - linearizable/minimize shrinks a violation, and linearizable/explain describes it.
//
// These packages share a few terms:
//
//   - A position is the index of an event (an invocation or a completion) in the history.
//   - The end of an operation is its completion.
//   - A bad prefix is an initial part of the history that is not linearizable.
//   - The culprit is the operation whose completion first makes the history non-linearizable.
package linearizable
