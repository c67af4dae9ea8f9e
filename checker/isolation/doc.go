// Package isolation checks which isolation levels allow a history of transactions on registers or append-only
// lists. [Check] is the entry point, and [Property] adapts one level to package checker.
//
// # Method
//
// The checker first traces every read to the write that it saw, so that it knows the writer and the readers of
// each version of each key. Some anomalies, such as an aborted read, are visible whatever the order of the
// transactions. Tracing finds these, and records each as a [Flaw].
//
// The checker then builds a graph whose edges are the orderings that the level requires. For serializability, each
// transaction is one node. For snapshot isolation, each transaction is two nodes: its start and its commit. The level
// holds if the writes to each key can be ordered so that the graph is acyclic.
//
// Reads of lists reveal most of the order of writes. Where the order of two writes is unknown, the checker must
// choose one, and either choice adds edges. (The literature calls a graph with such choices a polygraph.) If
// one order would close a cycle, the checker takes the other; this is called pruning. The remaining choices are
// made by a search that learns from its conflicts, like a SAT solver. The levels below snapshot isolation need
// no search, because their rules add edges directly.
//
// For example, take two transactions on keys that begin empty:
//
//	T1: read x = nothing, write y = 1
//	T2: read y = nothing, write x = 1
//
// T1 missed T2's write, so T1 starts before T2 commits, and likewise T2 starts before T1 commits. With one node per
// transaction these edges form a cycle (write skew), so the history is not serializable. With two nodes, both starts
// can precede both commits, so snapshot isolation holds.
//
// To explain a violation, the checker finds the strongly connected components of the graph and the shortest
// cycle of each anomaly in them. If no single cycle shows the violation, the checker takes the transactions
// that caused the search to fail, and shrinks them to a small set that still violates the level. It then shows
// that every order of the writes in that set leads to a cycle. Each of these stages has its own budget, which
// counts work rather than time.
//
// # Invariants
//
//   - A valid verdict carries an order that satisfies the level; see [Verdict.Order].
//   - If some of a history's transactions violate a level by themselves (see [Part]), the whole history
//     violates the level too. [Analysis.Explain] relies on this when it explains a violation with a few
//     transactions.
//   - If several transactions wrote the same value, a read of that value may have seen any of them. The checker
//     reports a violation only if the level is violated whichever writer the read saw. If the checker cannot
//     decide that, the verdict is unknown.
//
// # Sources
//
//   - Adya, "Weak consistency: a generalized theory and optimistic implementations for distributed
//     transactions" (1999), defines the dependencies and the anomalies G0 to G2.
//   - Kingsbury and Alvaro, "Elle: inferring isolation anomalies from experimental observations"
//     (2020), recovers the order of writes from reads of lists.
//   - Cerone and Gotsman, "Analysing snapshot isolation" (2016), shows that snapshot isolation
//     allows only cycles with two adjacent read-write edges.
//   - Biswas and Enea, "On the complexity of checking transactional consistency" (2019), gives the
//     rules for read committed, read atomic and causal consistency.
//   - Cobra (Tan et al., 2020) and PolySI (Huang et al., 2023) prune a polygraph by reachability before
//     they search it.
package isolation
