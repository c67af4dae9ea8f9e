// Package models provides the sequential specifications that histories are checked against: registers, locks, sets,
// queues, logs, a transactional store and others. Each implements model.Model and is pure. Start with Register, the
// simplest. Large states are a dict.Map, an immutable map that == compares by content.
//
// # Algorithms
//
// A model's Step says which histories are legal. Its other methods help the checker: they decide some histories without
// a search (model.Decider), speed up a search (model.Hints), and put a violation into words (model.Explainer). The
// algorithms behind those methods lie under internal, in one package for each family:
//
//   - register: Register
//   - kv: KV
//   - versioned: VersionedRegister and WatchedRegister
//   - growonly: Set and List
//   - appendlog: Log
//   - queue: FIFOQueue, UnorderedQueue, PriorityQueue and Stack
//   - lock: Mutex, OwnedMutex, FencedLock, Lease and Semaphore
//   - sum: Counter and Bank
//   - uniqueid: IDs
//   - txnstore: Store
//
// The families share four packages. Package inspect classifies operations, decision checks an inferred order against
// real time, prose builds sentences, and collection explains lost and repeated elements.
//
// # Conventions
//
// A history is a slice, ops, that is sorted by invocation time. An operation's position is its index in that slice.
// Times are not clock readings: the events of the history are simply numbered in order.
//
// An operation is acknowledged if it is known to have succeeded, and indeterminate if its outcome is unknown. An
// indeterminate operation may take effect at any time after its invocation, or never.
package models
