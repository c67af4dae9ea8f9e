// Package models provides the sequential specifications that histories are checked against: registers, locks, sets,
// queues, logs, a transactional store and others. Each implements model.Model and is pure. Start with Register, the
// simplest. Large states use the type dict, an immutable map that == compares by content.
//
// # Checking without a search
//
// Many models also implement model.Decider, which checks some histories without a search. A decider that is unsure
// must report that it does not apply, and a search takes over. Most deciders work in one of two ways:
//
//   - Sets, lists, logs, leases and versioned registers work out the order from the results. For
//     example, offset 3 comes before offset 4. They then check that order against real time (ranks.go).
//   - Queues and stacks work out when each element is certainly present. They then check each removal
//     against those times (queue_decide.go).
//
// A decider backs a violation with a proof: a subset of the history that is not linearizable either. Not every
// subset will do. Drop the write of 1, and a correct read of 1 looks wrong. So the comment on a Decide method
// usually lists the operations that are safe to omit.
//
// # Conventions
//
// A history is a slice, ops, that is sorted by invocation time. An operation's position is its index in that slice.
// Times are not clock readings: the events of the history are simply numbered in order.
//
// An operation is acknowledged if it is known to have succeeded, and indeterminate if its outcome is unknown. An
// indeterminate operation may take effect at any time after its invocation, or never.
package models
