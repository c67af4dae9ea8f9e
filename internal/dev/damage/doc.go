// Package damage tests that every answer of a run is checked, and that every explanation is true. It holds only tests.
//
// For each workload and promise, the workload's own generators drive a correct store for a dozen operations. One answer
// is then damaged: it becomes stale, empty, repeated, reordered or foreign, or loses a row. A specification, which tries
// every order of the operations, says whether the history still keeps the promise. The verdict of the whole run must
// agree.
//
// The specification follows the definitions in docs/checking/correctness.md, docs/reference/workloads.md and
// docs/checking/transactions.md, and calls no checker.
//
// A second test reads the explanations of faulty runs as a user would. Each sentence must consist of known clauses, each
// clause must be true of the whole recorded history, and each operation that a headline names must be drawn. The
// faulty stores also mix up keys, and hide writes until after the final reads. Each history is checked once more as a
// file, in which values may repeat and objects may have initial values.
package damage
