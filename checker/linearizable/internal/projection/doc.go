// Package projection makes the history of a register cheaper to search for violations. To tell whether a read of 5 is
// stale, for example, we only need to track whether the register holds 5. All other values can be treated as one.
//
// [Of] rewrites a history in this way, and [Model] is the sequential specification of the result. Both work for
// any object that holds a single value (a model.Cell).
package projection
