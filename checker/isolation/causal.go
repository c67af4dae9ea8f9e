package isolation

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"

	"senkei/history/txn"
)

// This file computes the orderings that causal consistency requires. A transaction's causal past consists of
// the earlier transactions of its session, the transactions that it read from, and in turn their causal
// pasts.
//
// The check must test quickly whether a writer is in that past, and vectorClocks does this. Its optimizations
// may only save memory and time: the answers must stay exact.

// vectorClocks answers the question "is this writer in the causal past of that transaction?". It holds a vector
// clock for each transaction.
//
// An ordinary vector clock has one entry per session, but a history may have very many sessions. So the writers
// are instead divided into chains, in which each writer is in the causal past of the next, and a clock has one
// entry per chain. An entry of 3 means that the chain's first 3 writers are in the transaction's causal past.
// Sessions that run one after another can share a chain, so there are about as many chains as concurrent
// clients.
type vectorClocks struct {
	chain []int32 // by transaction: the number of its chain, or none
	rank  []int32 // by transaction: its position in its chain, from 1
	// firstChain[i] is the first chain that has an entry in the clock of transaction i. Earlier chains need no
	// entry, because all their writers are in the transaction's causal past.
	firstChain []int32
	// past[i] is the vector clock of transaction i. It has one entry for each chain of writers, starting with
	// chain number firstChain[i]. An entry counts the chain's writers that are in the causal past of i, or are
	// i itself. Entries beyond the end of the slice count as 0.
	past [][]int32
	// unchained[i] lists the writers in the causal past of transaction i that belong to no chain, and so do not
	// appear in its clock.
	unchained map[int32][]int32
}

// These constants keep the vector clocks short. A clock has one entry for each chain of causally ordered
// writers, so the aim is to have few chains.
const (
	// enoughSuccessors is how many transactions must causally follow a writer for the writer to be tracked in
	// the vector clocks. A writer with fewer successors is listed by name in each of them instead.
	enoughSuccessors = 64
	// initialOpenChainsMax is the initial limit on how many chains of writers may be growing at the same time.
	// When the limit is exceeded, newClocks stops extending those chains, so that later vector clocks can drop
	// their entries.
	initialOpenChainsMax = 32
	// writersPerChain is the average length that chains of writers must reach before newClocks stops extending
	// them. If there are too many chains while they are still shorter than this, newClocks allows twice as many
	// chains instead.
	writersPerChain = 64
)

// countSuccessors estimates, for each transaction, how many other transactions have it in their causal past.
// The estimate may be too high, because a successor is counted once for each path that leads to it.
//
// The caller only needs to know whether a count reaches enoughSuccessors, so the counts are capped at that
// value.
func countSuccessors(order []int32, into *adjacency) []uint8 {
	known := make([]uint8, len(order))
	for _, i := range slices.Backward(order) {
		for _, before := range into.of(i) {
			known[before] = min(enoughSuccessors, known[before]+known[i]+1)
		}
	}
	return known
}

// newClocks computes the vector clocks. `into` lists each transaction's direct causal predecessors, and
// `order` must be a topological order of that graph. The result is nil if ctx ends first.
func (r *record) newClocks(ctx context.Context, order []int32, into *adjacency) *vectorClocks {
	n := len(order)
	c := &vectorClocks{
		chain:      make([]int32, n),
		rank:       make([]int32, n),
		firstChain: make([]int32, n),
		past:       make([][]int32, n),
		unchained:  map[int32][]int32{},
	}
	successors := countSuccessors(order, into)
	writes := func(i int32) bool {
		return slices.ContainsFunc(r.h.OpsOf(i), func(op txn.Op) bool { return op.Kind() == txn.Write })
	}
	var (
		lengths       []int32 // by chain: its length
		slab          []int32 // unused memory for clocks
		open          int32   // the first chain that still accepts writers; earlier chains are closed
		writers       int     // the number of writers in the open chains
		openChainsMax = initialOpenChainsMax
	)
	for _, i := range order {
		if ctx.Err() != nil {
			return nil
		}
		c.chain[i] = none
		first := int32(0)
		for _, before := range into.of(i) {
			first = max(first, c.firstChain[before])
		}
		size := len(lengths) - int(first)
		if len(slab) <= size {
			slab = make([]int32, max(1<<16, 2*size))
		}
		past := slab[: size : size+1]
		slab = slab[size+1:]
		var unchained []int32
		for _, before := range into.of(i) {
			if skip := int(first - c.firstChain[before]); skip < len(c.past[before]) {
				for l, n := range c.past[before][skip:] {
					past[l] = max(past[l], n)
				}
			}
			unchained = append(unchained, c.unchained[before]...)
			if successors[before] < enoughSuccessors && writes(before) {
				unchained = append(unchained, before)
			}
		}
		if len(unchained) > 0 {
			slices.Sort(unchained)
			c.unchained[i] = slices.Compact(unchained)
		}
		// Closed chains no longer grow. So once all their writers are in this transaction's past, the clock can
		// drop its entries for them.
		if closed := open - first; closed > 0 && slices.Equal(past[:closed], lengths[first:open]) {
			first, past = open, past[closed:]
		}
		c.firstChain[i], c.past[i] = first, past
		// A chain can be extended only by a transaction that causally follows its last writer. A writer with
		// few successors would probably block its chain for good, so it joins none.
		if successors[i] < enoughSuccessors || !writes(i) {
			continue
		}
		// Join the first open chain whose writers are all in this transaction's past, or else begin a new
		// chain.
		offset := max(0, int(open-first))
		for offset < len(past) && past[offset] != lengths[int(first)+offset] {
			offset++
		}
		chain := int(first) + offset
		if chain == len(lengths) {
			lengths, past = append(lengths, 0), append(past, 0)
		}
		lengths[chain]++
		past[offset] = lengths[chain]
		c.chain[i] = int32(chain)
		c.rank[i] = lengths[chain]
		c.past[i] = past
		writers++
		// Chains pile up over time, because a session that begins with a write has an empty past, and so must
		// begin a new chain. When there are too many, close them all, unless they are still short.
		switch {
		case len(lengths)-int(open) <= openChainsMax:
		case writers < writersPerChain*openChainsMax:
			openChainsMax *= 2
		default:
			open, writers = int32(len(lengths)), 0
		}
	}
	return c
}

// countInPast returns how many writers of the given causal chain are in the causal past of transaction i. If i
// is itself in the chain, the count includes i.
//
// To save memory, a clock may drop its entry for a chain once the whole chain is in the transaction's past.
// countInPast then returns math.MaxInt32, which stands for "all of them".
func (c *vectorClocks) countInPast(i, chain int32) int32 {
	switch at := int(chain - c.firstChain[i]); {
	case at < 0:
		return math.MaxInt32
	case at < len(c.past[i]):
		return c.past[i][at]
	default:
		return 0
	}
}

// isInPast reports whether the writer `other` is in the causal past of transaction i, or is i itself.
func (c *vectorClocks) isInPast(i, other int32) bool {
	if c.chain[other] == none {
		_, named := slices.BinarySearch(c.unchained[i], other)
		return named || i == other
	}
	return c.countInPast(i, c.chain[other]) >= c.rank[other]
}

// causalOrderings returns the constraints "this writer must precede that one" that causal consistency imposes.
// The rule is this: if T3 reads x from T1, and another writer of x, T2, is in the causal past of T3, then T2
// must precede T1.
//
// The method follows Møldrup and Pavlogiannis, "AWDIT: an optimal weak database isolation tester" (PLDI 2025).
func (r *record) causalOrderings(ctx context.Context, order []int32, into *adjacency) (orderings []ordering) {
	c := r.newClocks(ctx, order, into)
	if c == nil {
		return nil
	}
	writes := make([]keyVersion, 0, len(r.writer)-len(r.h.Keys))
	for s := len(r.h.Keys); s < len(r.writer); s++ {
		if c.chain[r.writer[s]] != none {
			writes = append(writes, keyVersion(s))
		}
	}
	slices.SortFunc(writes, func(a, b keyVersion) int {
		if r.key[a] != r.key[b] {
			return cmp.Compare(r.key[a], r.key[b])
		}
		x, y := r.writer[a], r.writer[b]
		return cmp.Or(cmp.Compare(c.chain[x], c.chain[y]), cmp.Compare(c.rank[x], c.rank[y]))
	})
	from := make([]int, len(r.h.Keys)+1) // by key: where its writes begin
	for n, s := range writes {
		from[r.key[s]+1] = n + 1
	}
	for k := range r.h.Keys {
		from[k+1] = max(from[k+1], from[k])
	}
	for n := range r.h.Txns {
		if ctx.Err() != nil {
			return nil
		}
		i := int32(n)
		for s := range r.versionsRead(i) {
			source := r.writer[s]
			require := func(w int32) {
				isImplied := w == source || (source != none && c.isInPast(source, w))
				if !isImplied {
					orderings = append(orderings, ordering{w, source, i})
				}
			}
			for _, w := range c.unchained[i] {
				if writesKey(r.h, w, r.key[s]) {
					require(w)
				}
			}
			// Go through the key's writers one causal chain at a time. Of a chain's writers in the reader's
			// past, only the last needs a constraint, because the others already precede that one.
			for all := writes[from[r.key[s]]:from[r.key[s]+1]]; len(all) > 0; {
				l := c.chain[r.writer[all[len(all)-1]]]
				known := c.countInPast(i, l) // excluding i itself
				if l == c.chain[i] {
					known--
				}
				begins := sort.Search(len(all), func(n int) bool { return c.chain[r.writer[all[n]]] >= l })
				inChain := all[begins:]
				all = all[:begins]
				seen := sort.Search(len(inChain), func(n int) bool { return c.rank[r.writer[inChain[n]]] > known })
				if seen > 0 {
					require(r.writer[inChain[seen-1]])
				}
			}
		}
	}
	return orderings
}
