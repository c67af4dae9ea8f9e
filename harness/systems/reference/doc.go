// Package reference translates a history's operations into requests to the reference store, and its answers
// back into results. The system "node" uses it over HTTP and the simulator uses it directly, so both mean the
// same. It is pure. Start at Begin.
//
//	step.go      Step: one request, and what its result leads to; what there is for each object
//	register.go  registers, counters, names that are given once, and texts: a value a key
//	watch.go     changes of a register as they happen
//	lists.go     lists, sets, queues and logs: the elements of a key, one behind the other
//	locks.go     locks with and without tokens: a key that is there while one is held
//	store.go     transactions, and banks, which have a key for each account
package reference
