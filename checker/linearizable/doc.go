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
// Throughout, a position is the index of an event in the history, and an operation's end is its completion. A
// bad prefix is a prefix that is not linearizable, and the culprit is the operation whose completion ends the
// shortest one.
package linearizable
