// Package explain describes why a set of operations is not linearizable.
//
//   - [Follow] shows how far a legal order gets, and which operations the model then refuses.
//   - [Essential] picks the operations whose results contradict each other.
//   - [Plainly] puts that contradiction into words, if the model has no explanation of its own.
//   - [AboutFaults] names the faults that were active at the time.
package explain
