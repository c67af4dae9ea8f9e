// Package steps checks each step of one reference server against a model of its design. Given the server's state and
// inputs, it verifies that the server behaved exactly as packages raft and replica specify.
//
// This catches a bug the first time that the faulty code runs. By contrast, the checks in the "invariants"
// package see only the damage that a bug does to a cluster, which may take a rare combination of faults.
//
// Call New each time a server starts, and Checker.Stepped after every step.
//
// # Method
//
// A Checker holds the server's state before and after the step. It also keeps its own model of the
// server's pending writes, replies owed, followers' progress, read rounds and open requests. From
// these it predicts the step, and compares the prediction with the server's new state and effects.
//
// For example, a follower receives a new entry from its leader. The Checker predicts that the follower appends
// the entry now, and acknowledges it in the step that makes it durable. If the follower replies earlier, it has
// sent a message that nothing called for, which breaks rule D44. If it does not reply in that step, it breaks
// rule D43.
//
// # Uncertainty
//
// A step may process several inputs, and the states between them are not observable. Such a step is
// called batched. A value that depends on a hidden state is "in doubt": the judge tracks it as a range
// (see span) or marks it unknown, and checks only the facts that hold in every case.
//
// # Invariants
//
//   - All rules are design rules. They describe exactly how the node behaves, so even a harmless
//     change to the node requires a change to a rule. Each rule constant holds the ID of a row in
//     package rulebook.
//   - The rules use only one server's inputs, outputs and state. They know nothing of faults, and
//     need no grace period.
//   - The judge computes quorums and sizes itself, because the node's functions may be wrong.
//
// # Sources
//
// The method is refinement checking at run time: each step of the implementation must be a step that
// the specification allows. The specification is Figures 2 and 13 of the "paper" (Ongaro and
// Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, extended version), the
// extensions in the "thesis" (Ongaro, "Consensus: Bridging Theory and Practice", 2014), and the
// documented contracts of packages raft and replica.
package steps
