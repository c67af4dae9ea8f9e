// Package invariants checks a cluster of reference nodes after every step, and reports the first violation of Raft's
// rules or of the store's contract with its clients. It observes the servers' messages, writes, applied changes,
// replies and disks. It needs no client history, modifies nothing, and reuses none of the logic of package raft.
//
// Create one [Checker] per run, and tell it what happens:
//
//   - [Checker.Started], [Checker.Stopped] and [Checker.Wiped] record a server's lifecycle.
//   - [Checker.Requested] records a client's request.
//   - [Checker.Stepped] checks a server's step.
//
// Three methods report the results of the checks:
//
//   - [Checker.Broken] returns the first serious violation, which ends the checking.
//   - [Checker.Slight] returns the first violation that has done no harm yet.
//   - [Checker.Difference] returns the first deviation from the node's design, which need not be a bug.
//
// The Checker keeps three records: a copy of each server's log, every entry that any log has
// ever held, and the one global sequence of committed entries (the "chain"). It applies the chain to an
// independent store, which supplies the expected states and replies.
//
// Each rule is a variable whose comment states the rule and cites its source. "Paper" is Ongaro and
// Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, extended version. "Thesis" is
// Ongaro, "Consensus: Bridging Theory and Practice", 2014.
package invariants
