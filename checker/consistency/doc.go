// Package consistency checks register histories against models weaker than linearizability: sequential
// consistency, causal consistency, the four session guarantees and eventual consistency.
//
// [Check] reports which of these a history satisfies, typically after it was found not to be linearizable.
// [Sessions] checks only the session guarantees. [StaleReads] relaxes a property so that writes stay
// linearizable while reads may be stale.
//
// Check traces each read to the write that it saw, and computes the causal order with vector clocks. Causal
// consistency and the session guarantees are checked against that order. For example, if a process writes x=1
// and then x=2, and another reads 2 and then 1, the second read returns a causally older version. That
// violates monotonic reads, and so causal and sequential consistency too.
//
// If the history says too little or a limit is reached, a model's verdict is Unknown. The package reads no
// clock and starts no goroutines.
package consistency
