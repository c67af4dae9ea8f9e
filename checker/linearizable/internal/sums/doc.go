// Package sums checks linearizability for objects that only additions change, such as a counter or the accounts of a
// bank. Call [New] and then [Sums.Decide].
//
// Additions commute, so their order between two reads does not matter. The search therefore steps from read
// to read. At each step it solves a subset-sum problem: it looks for pending additions that make up the
// difference between the current sum and the next read's result.
//
// For example, let a counter start at 0 while add(1), add(2) and add(4) are all pending. A read of 5 forces
// the subset {1, 4}. A later read may return 5 or 7. A later read of 6 is a violation, because no subset of
// the remaining {2} sums to 1.
//
// Each addition is used at most once. If an addition completed before a read began, the read must include it.
// An unacknowledged addition, whose outcome is unknown, need not be used at all.
//
// To save time, a search may skip some subsets. If such a search finds no order, that proves nothing, so it
// never leads to the answer Illegal.
//
// A counter that only rises has a faster method, [Sums.DecideRising], which copes with hundreds of
// unacknowledged additions.
//
// Subset sums are found by meeting in the middle (Horowitz and Sahni, "Computing partitions with applications
// to the knapsack problem", 1974).
package sums
