package isolation

import "senkei/history/txn"

// realTimeNodes encodes real-time order in about two edges per transaction, however many transactions overlap.
// It cuts time into intervals at each completion of a transaction, and adds an auxiliary graph node for every
// interval in which some transaction began. The edges are:
//
//   - from each interval's node to the next
//   - from an interval's node to the start of each transaction that began in the interval
//   - from each commit to the first interval node after the transaction ended
type realTimeNodes struct {
	first int32   // the node of the first interval
	until []int32 // until[n] counts the interval nodes that lie before the nth completion
}

func newRealTimeNodes(h *txn.History, first int32) realTimeNodes {
	m := realTimeNodes{first, make([]int32, len(h.Txns)+2)}
	for i := range h.Txns {
		m.until[h.Txns[i].Began+1] = 1
	}
	for n := 1; n < len(m.until); n++ {
		m.until[n] += m.until[n-1]
	}
	return m
}

func (m realTimeNodes) count() int { return int(m.until[len(m.until)-1]) }

// nodeAfter returns the auxiliary graph node for the time just after `ended` transactions had completed. If no
// transaction began at that time, there is no such node, and the result is the next later one.
//
// Txn.Began is the number of transactions that had completed when a transaction began. So m.nodeAfter(t.Began)
// is the node for the time at which t began.
func (m realTimeNodes) nodeAfter(ended int32) int32 { return m.first + m.until[ended] }

// addEdges generates the edges that encode real-time order in g. It calls before(a, b) for each edge from
// node a to node b.
func (m realTimeNodes) addEdges(g *graph, before func(a, b int32)) {
	for n := 1; n < m.count(); n++ {
		before(m.first+int32(n-1), m.first+int32(n))
	}
	for n := range g.r.h.Txns {
		i, t := int32(n), &g.r.h.Txns[n]
		if !g.r.tookEffect[i] {
			continue
		}
		before(m.nodeAfter(t.Began), g.start(i))
		// Put the commit of transaction i before all transactions that began after i ended. Transactions are
		// numbered from 0 in order of completion, so once i has ended, i+1 transactions have completed. If no
		// transaction began after that, there is no node to link to.
		if t.Outcome == txn.Committed && int(m.until[i+1]) < m.count() {
			before(g.commit(i), m.nodeAfter(i+1))
		}
	}
}
