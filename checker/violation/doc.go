// Package violation relates the consistency violations that the checker found to the faults that were
// injected during the run. It decides which faults an explanation mentions, which of several violations a
// report shows, and by which operations. No such choice changes a verdict.
//
// The proof of a violation is a checker.Core: a small set of operations that has no linearization. The
// culprit is the operation whose completion made the history non-linearizable.
package violation
