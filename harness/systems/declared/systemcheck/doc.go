// Package systemcheck implements `senkei system check`: a short test of a description against a live cluster. A mistake in
// a description could later be blamed on the store, so a [Validation] looks for such mistakes first.
//
// It runs fixed sequences of operations on a healthy node, and compares each result with a model (see scripts.go). It
// changes a key between the steps of a compare-and-set (see steps.go). It then pauses, kills and restarts a node, and
// checks that the operations are given the right outcomes (see crash.go). Last, it tries a partition.
package systemcheck
