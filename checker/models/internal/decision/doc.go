// Package decision holds the steps that the decision procedures of several models share: checking an inferred order
// against real time, and reporting a violation.
//
// A decision procedure checks some histories without a search. If it is unsure, it must report that it does not apply,
// and a search takes over. Most procedures work in one of two ways:
//
//   - Sets, lists, logs, leases and versioned registers work out the order from the results. For example, offset 3
//     comes before offset 4. They then check that order against real time, with [FindInversion].
//   - Queues and stacks work out when each element is certainly present. They then check each removal against those
//     times (package queue).
//
// A procedure backs a violation with a proof: a subset of the history that is not linearizable either. Not every subset
// will do. Drop the write of 1, and a correct read of 1 looks wrong. So the comment on a Decide function usually lists
// the operations that are safe to omit.
package decision
