// Package txnstore checks, prunes and explains the histories of a transactional store with several keys. Package isolation
// finds the cycles of dependencies, and [Divide] lets each key be checked as a register of its own.
package txnstore
