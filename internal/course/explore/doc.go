// Package explore is a bounded model checker for package raft. It enumerates every execution of a small
// cluster up to a given number of actions, with every message order, loss, timeout and crash. In each state
// it checks the safety properties of the Raft paper (Figure 3). It drives the same Raft core that real nodes
// run. It reads no clock and prints nothing. Start at Run.
//
// The search is breadth first, so a violation comes with a shortest trace. A state of the cluster takes only a
// few integers, because server states and sets of messages are interned in tables. The effect of an action on a
// server state is computed once and then cached.
//
// Several reductions keep the number of states small. For example, states that differ only in the servers'
// names count as one: from the initial state, a timeout of n1, n2 or n3 leads to the same state. A reduction
// must not hide any reachable violation. The comment on each reduction argues why it does not (see action.go,
// server.go and cluster_state.go).
package explore
