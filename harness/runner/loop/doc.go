// Package loop drives a cluster. It issues a generator's operations, records their outcomes, and injects and heals the
// faults of a schedule. Live and simulated runs use the same loop, because it takes all times from the cluster's clock.
// It starts no goroutines and reaches no verdicts.
//
// Create an [Injector] for the schedule, and pass it to [New] as a [Task]. Add clients with
// [Loop.Enlist], choose a generator with [Loop.Issue], and call [Loop.Run] for each phase of the
// run. All events go to a [Recorder].
//
// The injector has four parts:
//
//   - lifecycle.go takes each fault from its plan to its healing, and attempts.go keeps the record.
//   - scenes.go plays scenes, in the order that scene_queue.go chooses.
//   - steering.go adapts the clients' requests to the faults, as loads.go says.
//   - warnings.go words whatever did not go as planned.
package loop
