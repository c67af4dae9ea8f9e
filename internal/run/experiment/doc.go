// Package experiment holds what all commands share that make runs: one, many, or the same one again.
//
// It has four parts:
//
//   - A [Spec] is the input of a run: its settings, the choices of its seed, and its planned faults. It is stored before
//     the run begins, and never changed.
//   - A [Runner] turns a spec into a judged [Run]. Package runsetup does so on real nodes, and package simrunner on
//     virtual time. Package experimenttest has a fake, so that a policy can be tested without a build.
//   - A [Loop] plays many runs, several at a time, and owns their budget.
//   - A [Target] is a recorded failure, and says whether another run has the same one.
//
// The policies live in other packages, and see nothing of a run but these parts: shrink looks for a smaller run, proof
// tests a fix, why branches a failed run, seedsearch draws the runs of a sweep, and hunt chooses attacks.
package experiment
