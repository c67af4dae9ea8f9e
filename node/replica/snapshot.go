package replica

import (
	"cmp"
	"fmt"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
)

// This file handles the data of snapshot chunks. The Raft core decides which chunk to send to whom, but
// treats the data as opaque. The sender fills each chunk from a snapshot of its store, and the receiver
// assembles a new store from the chunks.

// fillChunk adds the chunk's data to a Snapshot message. It returns false if there is no such chunk,
// which happens when the window reaches past the end of the snapshot.
func (r *Replica) fillChunk(m *raft.Message) bool {
	if r.outgoing == nil || r.outgoing.Applied() != m.Meta.Index {
		if r.store.Applied() != m.Meta.Index {
			panic(fmt.Sprintf("replica: a snapshot of %d from a state at %d", m.Meta.Index, r.store.Applied()))
		}
		r.outgoing = r.store.Snapshot(cmp.Or(r.cfg.ChunkBytes, limits.ChunkBytesMax))
	}
	var ok bool
	m.Data, m.Last, ok = r.outgoing.Chunk(m.Chunk)
	return ok
}

// stage stores received snapshot chunks in memory and on disk. They are kept apart from the current state, which stays
// in use until the snapshot is installed.
func (r *Replica) stage(chunks []raft.Chunk) {
	for _, c := range chunks {
		chunk, err := kv.DecodeChunk(c.Data)
		if err != nil {
			panic(fmt.Sprintf("replica: a chunk that was checked when it came: %v", err))
		}
		if c.Number == 0 {
			r.incoming = kv.NewAssembly(kv.State{})
		}
		if err := r.incoming.Add(chunk); err != nil {
			panic(fmt.Sprintf("replica: chunk %d of the snapshot of %d: %v", c.Number, c.Meta.Index, err))
		}
		r.effects = append(r.effects, Stage{Meta: c.Meta, Number: c.Number, Chunk: chunk})
	}
}

// needsSync reports whether the reply to a chunk must wait for the disk. Chunks need not be durable, but without
// this wait they would pile up in front of a slow disk. With two syncs per window, the network and the disk overlap.
func needsSync(c raft.Chunk) bool { return (c.Number+1)%(limits.InflightChunksMax/2) == 0 }

// install replaces the store with the completely received snapshot.
func (r *Replica) install(in *raft.Install) {
	if in == nil {
		return
	}
	store, err := r.incoming.Store(in.Meta.Index, r.cfg.Bounds.Sessions)
	if err != nil {
		// The received snapshot is corrupt. We cannot go back to the old store, because Raft has already
		// discarded the log that goes with it. So stop the process.
		panic(fmt.Sprintf("replica: the snapshot of %d: %v", in.Meta.Index, err))
	}
	r.store, r.incoming = store, nil
	r.store.Bound(r.cfg.Bounds)
}
