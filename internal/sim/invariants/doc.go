// Package invariants checks a cluster of reference nodes after every step, and reports the first violation of Raft's
// rules or of the store's contract with its clients. It observes the servers' messages, writes, applied changes,
// replies and disks. It needs no client history, modifies nothing, and reuses none of the logic of package raft.
//
// Create one [Ledger] per run, and tell it what happens:
//
//   - [Ledger.Started], [Ledger.Stopped] and [Ledger.Wiped] record a server's lifecycle.
//   - [Ledger.Requested] records a client's request.
//   - [Ledger.Stepped] checks a server's step.
//
// Three methods report the results of the checks:
//
//   - [Ledger.Broken] returns the first serious violation, which ends the checking.
//   - [Ledger.Slight] returns the first violation that has done no harm yet.
//   - [Ledger.Difference] returns the first deviation from the node's design, which need not be a bug.
//
// The Ledger keeps three records: a copy of each server's log, every entry that any log has
// ever held, and the one global sequence of committed entries (the "chain"). It applies the chain to an
// independent store, which supplies the expected states and replies.
//
// Each rule is a variable whose comment states the rule and cites its source. "Paper" is Ongaro and
// Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, extended version. "Thesis" is
// Ongaro, "Consensus: Bridging Theory and Practice", 2014.
package invariants
