package raft

// This file supports package explore, which needs to copy a server and to compare the states of two servers.
// If you add a field to Raft, check whether Clone must copy it deeply, and whether AppendState must encode
// it.

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"
)

// Clone returns a copy of the server, so that a caller can try different inputs from the same state. Call it
// only right after Ready.
//
// The copy is independent of the original: they share only data that is never changed in place. The state of
// the random number generator, which draws the election timeouts, is not copied. The copy's generator starts
// again from the seed.
func (r *Raft) Clone() *Raft {
	c, log := *r, *r.log
	c.rand = rand.New(rand.NewPCG(r.cfg.Seed, 0))
	log.entries = slices.Clip(log.entries)
	log.configs.points = slices.Clip(log.configs.points)
	c.log = &log
	c.votes = maps.Clone(r.votes)
	c.staged = clonePointer(r.staged)
	c.earlyChunks = maps.Clone(r.earlyChunks)
	c.lead.peers = maps.Clone(r.lead.peers)
	for id, p := range c.lead.peers {
		peer := *p
		peer.inflight.sent = slices.Clip(peer.inflight.sent)
		c.lead.peers[id] = &peer
	}
	c.lead.transfer = clonePointer(r.lead.transfer)
	c.lead.lease.begun = slices.Clip(r.lead.lease.begun)
	c.reads.waiting = slices.Clip(r.reads.waiting)
	c.reads.pending = slices.Clip(r.reads.pending)
	c.reads.leased = slices.Clip(r.reads.leased)
	return &c
}

func clonePointer[T any](p *T) *T {
	if p == nil {
		return nil
	}
	c := *p
	return &c
}

// AppendState appends a canonical encoding of the server's state to b, so that a model checker can recognize
// states that it has seen before. Two servers with the same Config and equal encodings behave identically from now
// on. Server names go through the rename callback first, so that the caller can compare states that differ only
// in names.
//
// The encoding leaves out the timers, except for the result of HeardLeaderRecently. So two followers get the same
// encoding even if one is much closer to its election timeout. To keep such servers equivalent, the caller must
// advance time only in jumps that are long enough to fire the timer in both. This also applies to the timers with
// which a leader waits for its followers and its disk.
//
// The encoding also leaves out the flow control windows, which matter only with thousands of entries.
//
// Call AppendState only right after Ready. It supports only elections and replication: the server must never have
// had a read, a lease, a leadership transfer, a snapshot or a configuration change.
func (r *Raft) AppendState(b []byte, rename func(ID) ID) []byte {
	neverRead := r.cfg.Lease == 0 && r.reads.round == 0 && len(r.reads.waiting) == 0
	noSnapshot := r.staged == nil && r.log.base == 0
	oneConfiguration := len(r.log.configs.points) == 1
	assert(neverRead && r.lead.transfer == nil && noSnapshot && oneConfiguration, "a state that has no description")
	number := func(numbers ...uint64) {
		for _, n := range numbers {
			b = binary.AppendUvarint(b, n)
		}
	}
	name := func(id ID) { b = append(append(b, rename(id)...), 0) }
	number(uint64(r.role), r.hard.Term, boolToNumber(r.HeardLeaderRecently()))
	name(r.cfg.ID)
	name(r.hard.Vote)
	name(r.leader)
	name(r.hardDurable.Vote)
	number(r.hardDurable.Term, r.log.commit, r.log.applied, r.log.stable, r.log.lastIndex())
	for _, e := range r.log.entries {
		number(e.Index, e.Term, uint64(e.Kind), uint64(len(e.Data)))
		b = append(b, e.Data...)
	}
	byNewName := map[ID]ID{}
	for _, s := range r.configuration().Servers {
		byNewName[rename(s.ID)] = s.ID
	}
	for _, renamed := range slices.Sorted(maps.Keys(byNewName)) {
		id := byNewName[renamed]
		if granted, answered := r.votes[id]; answered && (r.role == PreCandidate || r.role == Candidate) {
			name(id)
			number(boolToNumber(granted))
		}
		if p := r.lead.peers[id]; p != nil {
			name(id)
			number(uint64(p.state), p.next, p.match)
		}
	}
	return b
}

func boolToNumber(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
