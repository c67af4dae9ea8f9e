// Package sim runs a cluster on virtual time. A single-threaded event loop simulates the network, the disks,
// the clocks and the clients, and can inject faults into each. The servers run one of two kinds of code:
//
//   - The reference node is Senkei's own Raft implementation.
//   - A user's node is any code that implements the interface of package machine.
//
// Create a [World] with [New], start operations with [World.Invoke], and call [World.Await] to advance time
// and collect their results. [Runtime] offers a World as a cluster.Cluster, so that the harness can drive it
// like a real cluster.
//
// A simulation is deterministic: the same options and calls give the same run, byte for byte. It reads no
// real clock, runs nothing concurrently, and derives all randomness from its seed.
//
// The simulator checks the nodes as they run, and reports each violation as a [Finding]. The function [Rules]
// lists the checks. Most of them live in three subpackages:
//
//   - "invariants" checks a cluster of reference nodes after every step.
//   - steps predicts exactly what a reference node will do in each step, and compares.
//   - "rules" works with any node. It checks that the node's reported status obeys the Raft paper.
package sim
