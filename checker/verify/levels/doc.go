// Package levels checks certificates of isolation levels. [Certificate] is the entry point.
//
// The verifier does not search, and shares only the history's representation with the checker in package
// isolation. A test limits the number of lines in this package, so that a person can audit it in one sitting.
//
// A certificate proves its claim about a level in one of three ways:
//
//   - The level holds, as an order of the transactions shows. The verifier replays the order and checks every
//     read (order.go).
//   - The level is violated by a single read that no order can explain (reads.go).
//   - The level is violated because every branch of a case analysis ends in a dependency cycle (cases.go).
package levels
