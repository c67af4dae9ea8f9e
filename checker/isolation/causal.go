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
	// firstChain lets a vector clock omit its leading entries. Each entry covers one chain of causally ordered
	// writers. If firstChain[i] is 5, then every writer in chains 0 to 4 causally precedes transaction i, and
	// past[i] begins with the entry for chain 5.
	firstChain []int32
	// past[i] is the vector clock of transaction i. It has an entry for each chain, a series of writers in
	// which each causally precedes the next. An entry of 3 means that the first 3 writers of that chain precede
	// i, or are i itself.
	//
	// The slice begins at chain number firstChain[i]. Entries beyond its end count as 0.
	past [][]int32
	// unchained[i] lists, in ascending order, the writers that causally precede transaction i but that the
	// vector clocks do not track. These are the writers that few transactions follow; see trackedSuccessorsMin.
	unchained map[int32][]int32
}

// These constants keep the vector clocks short. A clock has one entry for each chain of causally ordered
// writers, so the aim is to have few chains.
const (
	// trackedSuccessorsMin decides which writers the vector clocks track: those that at least this many
	// transactions causally follow. For any other writer, it is cheaper to give each of its few successors an
	// explicit note of it, in vectorClocks.unchained.
	trackedSuccessorsMin = 64
	// initialOpenChainsMax keeps the vector clocks from growing with the length of the history. A clock has an
	// entry for each chain of causally ordered writers, and can drop an entry only after its chain has been
	// closed to new writers. newClocks considers closing the chains once more than this many are open. The
	// limit doubles if the history turns out to need more.
	initialOpenChainsMax = 32
	// writersPerChain tells whether a history really needs as many vector clock entries as it has. Each entry
	// covers a chain of causally ordered writers. If newClocks reaches its limit on chains while they average
	// fewer writers than this, the history has many concurrent writers, and newClocks doubles the limit.
	writersPerChain = 64
)

// countSuccessors estimates, for each transaction, how many other transactions have it in their causal past.
// The estimate may be too high, because a successor is counted once for each path that leads to it.
//
// The caller only needs to know whether a count reaches trackedSuccessorsMin, so the counts are capped at that
// value.
func countSuccessors(order []int32, into *adjacency) []uint8 {
	known := make([]uint8, len(order))
	for _, i := range slices.Backward(order) {
		for _, before := range into.of(i) {
			known[before] = min(trackedSuccessorsMin, known[before]+known[i]+1)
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
		firstOpen     int32   // the first chain that still accepts writers; earlier chains are closed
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
			if successors[before] < trackedSuccessorsMin && writes(before) {
				unchained = append(unchained, before)
			}
		}
		if len(unchained) > 0 {
			slices.Sort(unchained)
			c.unchained[i] = slices.Compact(unchained)
		}
		// Shorten the vector clock `past` if possible. It has an entry for each chain of causally ordered
		// writers, and the chains below firstOpen accept no more writers. If transaction i follows every writer
		// in those chains, their entries can never change again, so drop them.
		if closed := firstOpen - first; closed > 0 && slices.Equal(past[:closed], lengths[first:firstOpen]) {
			first, past = firstOpen, past[closed:]
		}
		c.firstChain[i], c.past[i] = first, past
		// Only writers need to be tracked in the vector clocks. Leave out a writer with few causal successors
		// too. Tracking it would put it at the end of a chain of writers, which only one of its successors
		// could then extend. That chain would probably never grow again, and would waste an entry in every
		// later clock.
		if successors[i] < trackedSuccessorsMin || !writes(i) {
			continue
		}
		// Add transaction i to a chain of writers, in which each must causally follow the one before. Pick the
		// first chain that still accepts writers, and whose last writer precedes i. If there is none, begin a
		// new chain.
		offset := max(0, int(firstOpen-first))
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
		// Every chain of writers costs an entry in each vector clock, and new chains keep appearing: a session
		// that begins with a write follows nobody, so it cannot extend an existing chain. Keep their number in
		// check.
		switch {
		case len(lengths)-int(firstOpen) <= openChainsMax:
		case writers < writersPerChain*openChainsMax:
			// We reached the limit after only a few writers, so the history really needs this many chains.
			openChainsMax *= 2
		default:
			// Stop adding writers to the existing chains, so that later vector clocks can drop their entries.
			firstOpen, writers = int32(len(lengths)), 0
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
			// Each writer of this key that causally precedes the reader must also precede `source`. The writers
			// are sorted into chains, in which each precedes the next. So it is enough to find, in each chain,
			// the last writer that precedes the reader, and to add the constraint for that one.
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
