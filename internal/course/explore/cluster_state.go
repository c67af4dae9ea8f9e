package explore

import (
	"encoding/binary"
	"slices"

	"senkei/node/raft"
)

// This file defines clusterState, which is one state of the whole cluster. It has three kinds of part:
//   - The state of each server.
//   - The outbox of each server, which holds every message that it has sent.
//   - A record of past events that only the invariants need, such as who led each term (see history.go).
//
// To save memory, each distinct part and message is stored once, in a table, and a clusterState holds only IDs.
// Many cluster states share these values, so never modify them.

// clusterState is a state of the whole cluster. To save memory, its fields hold only IDs of values in the
// explorer's tables.
//
// The network is the set of all messages ever sent, grouped by sender into outboxes. Any of these messages can be
// delivered at any time, and repeatedly. This models loss, delay, reordering and duplication (§5.1 and §5.5 of the Raft
// paper), so there is no need to count how often a message was sent.
type clusterState struct {
	server  [NodesMax]uint32 // each server's state
	outbox  [NodesMax]uint32 // the messages that each server has sent
	history uint32           // the record of past leaders and commits that the invariants check
}

// renaming is a permutation of the servers' names: r[i] = j means that the server allNames[i] is renamed to
// allNames[j]. For example, {1, 0, 2} swaps the first two names, n1 and n2, and leaves n3 alone.
type renaming []int

var allNames = []raft.ID{"n1", "n2", "n3", "n4", "n5"}

func (r renaming) name(id raft.ID) raft.ID {
	if id == raft.None {
		return id
	}
	return allNames[r[slices.Index(allNames, id)]]
}

// renamings returns all permutations of n names, starting with the identity.
func renamings(n int) []renaming {
	if n == 0 {
		return []renaming{{}}
	}
	var all []renaming
	for at := n - 1; at >= 0; at-- {
		for _, r := range renamings(n - 1) {
			all = append(all, slices.Insert(slices.Clone(r), at, n-1))
		}
	}
	return all
}

// initialState returns the state of a new cluster.
func (ex *explorer) initialState() (w clusterState) {
	for i, id := range ex.names {
		s := &server{id: id}
		ex.restart(s)
		w.server[i] = ex.internServer(s)
		w.outbox[i] = ex.internOutbox(nil)
	}
	w.history = ex.internHistory(safetyHistory{})
	return w
}

// internServer returns the ID of a server state in ex.servers, and adds the state if it is new.
func (ex *explorer) internServer(s *server) uint32 {
	return ex.servers.intern(s, ex.renamings, func(b []byte, r renaming) []byte { return ex.appendServer(b, s, r) })
}

// outcomeKey is the key of the explorer's outcome cache: the ID of a server state, and an input to that server.
type outcomeKey struct {
	server uint32
	input  input
}

// outcome is the cached result of an action on a server. It is a compact form of the effect type, in which
// the new server state and the set of sent messages are replaced by their IDs.
type outcome struct {
	server   uint32
	outbox   uint32 // the messages sent
	panicked string // see effect.panicked
}

// step applies a move to a cluster state, and returns the new state. If the move fails an assertion in the Raft
// core, step also returns the assertion's message.
func (ex *explorer) step(w *clusterState, m move) (to clusterState, panicked string) {
	i := m.server
	key := outcomeKey{w.server[i], m.input}
	o, known := ex.outcomes[key]
	if !known {
		o = ex.outcome(ex.act(ex.servers.items[w.server[i]], m.input))
		ex.outcomes[key] = o
	}
	to = *w
	if o.panicked == "" {
		to.server[i] = o.server
		to.outbox[i] = ex.union(w.outbox[i], o.outbox)
		to.history = ex.observe(w.history, m, ex.servers.items[o.server])
	}
	return to, o.panicked
}

func (ex *explorer) outcome(e effect) outcome {
	if e.panicked != "" {
		return outcome{panicked: e.panicked}
	}
	return outcome{server: ex.internServer(e.next), outbox: ex.internOutbox(e.sent)}
}

// internMessages interns the messages and returns their IDs. It drops PreVote messages unless Options.PreVotes is set.
func (ex *explorer) internMessages(messages []raft.Message) (numbers []uint32) {
	for _, m := range messages {
		if m.Type == raft.PreVote && !ex.options.PreVotes {
			continue
		}
		describe := func(b []byte, r renaming) []byte { return appendMessage(b, m, r) }
		numbers = append(numbers, ex.messages.intern(m, ex.renamings, describe))
	}
	return numbers
}

// internOutbox returns the ID of a set of messages in ex.outboxes, and adds the set if it is new. The
// numbers argument lists the IDs of the messages.
func (ex *explorer) internOutbox(numbers []uint32) uint32 {
	slices.Sort(numbers)
	numbers = slices.Compact(numbers)
	t := &ex.outboxes
	t.buffer = t.buffer[:0]
	for _, n := range numbers {
		t.buffer = binary.LittleEndian.AppendUint32(t.buffer, n)
	}
	if n, known := t.numbers[string(t.buffer)]; known {
		return n
	}
	outbox := t.add(slices.Clip(numbers))
	for _, n := range numbers {
		for i, h := range ex.messages.hash(n) {
			t.hash(outbox)[i] += h
		}
	}
	return outbox
}

func (ex *explorer) union(a, b uint32) uint32 {
	key := [2]uint32{a, b}
	u, known := ex.unions[key]
	if !known {
		u = ex.internOutbox(slices.Concat(ex.outboxes.items[a], ex.outboxes.items[b]))
		ex.unions[key] = u
	}
	return u
}

// canonical returns a fingerprint of w that ignores the servers' names. Cluster states that differ only in
// names behave alike, so the search needs to visit only one of them. (The Raft core sorts names, but only to
// iterate in a deterministic order.)
//
// If two unrelated states get the same fingerprint, the search wrongly skips one. This is rare: with three
// servers and 30 million states, it happens in about 1 search in 10,000.
func (ex *explorer) canonical(w *clusterState) uint64 {
	// Hash w once for every way of permuting the servers' names, and take the smallest hash. States that differ
	// only in names have the same set of hashes, and so the same minimum.
	//
	// Taking a minimum favours low values, so it makes collisions likelier, by a factor of k²/(2k-1) for k hashes.
	// The estimate in the doc comment allows for that:
	//   - Three servers have k = 6 permutations, so the factor is 3.3.
	//   - 30 million states make 4.5e14 pairs, each of which collides with probability 3.3 / 2^64.
	//   - So a search has a collision with a probability of about 1 in 10,000.
	var sums [120]uint64 // NodesMax factorial
	ex.fingerprints(w, sums[:len(ex.renamings)])
	return slices.Min(sums[:len(ex.renamings)])
}

// fingerprints hashes w once for each renaming of the servers. The hash for ex.renamings[i] goes in sums[i].
func (ex *explorer) fingerprints(w *clusterState, sums []uint64) {
	copy(sums, ex.histories.hash(w.history))
	for i := range ex.names {
		server, outbox := ex.servers.hash(w.server[i]), ex.outboxes.hash(w.outbox[i])
		for r := range sums {
			sums[r] += server[r] + outbox[r]
		}
	}
}
