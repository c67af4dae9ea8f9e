package invariants

import (
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/kv"
	"senkei/node/kv/oracle"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file builds the "chain", which is the single committed log that all servers must agree on. It compares
// each server's committed entries and state with the chain. The checks of replies and snapshots also use the
// chain as their reference.

// I4, state machine safety: no two servers, across all restarts, commit different entries at the
// same index (paper §5.4.3 and Figure 3).
var stateMachineSafety = rulebook.ByID("I4")

// I5, equal states: all servers have the same state after applying the same entry (paper §2: replicated state
// machines compute identical states).
//
// The Checker applies the committed entries to the oracle (oracle.Store), an independent implementation of the
// state machine. After every step, it compares the hash of the server's state with the oracle's hash at the
// same index. Comparing the servers only with each other would miss a bug in their state machine (package
// kv), because such a bug affects all servers alike.
var equalStates = rulebook.ByID("I5")

// chain is the one committed log on which all servers must agree. It also holds the state that results from applying
// that log. The chain grows whenever some server is the first to commit an entry.
type chain struct {
	entries []committedEntry // by index; element 0 is empty, and element 1 holds the initial configuration
	configs []indexedConfig
	store   *oracle.Store
	expired uint64 // index of the latest entry that expired a lease
}

type committedEntry struct {
	entry
	state  uint64            // hash of the state after this entry is applied
	write  *committedCommand // set if the command has a session
	remark string            // see describeOutcome
}

func newChain(founding *raft.Entry, b limits.Bounds) chain {
	store := oracle.New(b)
	store.Apply(nil)
	return chain{
		entries: []committedEntry{{}, {entry: entry{founding.Term, hashEntry(founding)}}},
		configs: []indexedConfig{{founding.Index, *founding.Configuration}},
		store:   store,
	}
}

func (c *chain) last() uint64 { return uint64(len(c.entries) - 1) }

// The method configuration returns the cluster configuration in effect at the given log index, which must
// be committed.
func (c *chain) configuration(index uint64) *indexedConfig {
	i := len(c.configs) - 1
	for i > 0 && c.configs[i].index > index {
		i--
	}
	return &c.configs[i]
}

// advanceCommit records that a server has committed its log up to the index upTo. It checks that each newly
// committed entry matches ck.chain, the committed log that all servers must agree on. If the server is the
// first to commit an entry, the entry is appended to ck.chain.
func (ck *Checker) advanceCommit(sv *server, upTo uint64) {
	for index := max(sv.commit, sv.log.base) + 1; index <= upTo; index++ {
		e := sv.log.entries[index-sv.log.base-1]
		if index > ck.chain.last() {
			ck.extendChain(sv, index, e)
		} else if c := ck.chain.entries[index]; c.entry != e {
			ck.fail(stateMachineSafety, sv,
				"%s committed entry %d of term %d, but the one of term %d was already committed",
				sv.id, index, e.term, c.term)
		}
	}
	sv.commit = upTo
}

// extendChain appends e to ck.chain, the committed log that all servers must agree on. It also applies e to
// the Checker's own state machine, to learn the state and the result that the servers should get.
func (ck *Checker) extendChain(sv *server, index uint64, e entry) {
	content := ck.seen.find(index, e.term)
	c := committedEntry{entry: e}
	var command *kv.Command
	switch content.Kind {
	case raft.Command:
		decoded, err := kv.Decode(content.Data)
		if err != nil {
			ck.fail(stateMachineSafety, sv, "%s committed entry %d of term %d, which is not a valid command: %v",
				sv.id, index, e.term, err)
		}
		command = &decoded
	case raft.Reconfigure:
		ck.chain.configs = append(ck.chain.configs, indexedConfig{index, *content.Configuration})
	}
	result, effective := ck.chain.store.Apply(command)
	c.state = ck.chain.store.Hash()
	if command != nil {
		if command.Op == kv.Expire && result.Found {
			ck.chain.expired = index
		}
		c.remark = describeOutcome(command, &result, effective)
		c.write = ck.writes.recordCommit(index, command, e.hash, result, effective)
		ck.consumeSubmission(sv, command, e.hash)
		if effective && command.Client != "" {
			ck.checkRefused(sv, command)
		}
	}
	ck.chain.entries = append(ck.chain.entries, c)
}

// checkState checks that a server's state is the one that results from the committed entries, up to the
// server's applied index. The two states are compared by hash. The step's effects only serve to describe a difference.
func (ck *Checker) checkState(sv *server, s *replica.Status, effects []replica.Effect) {
	ck.checkApplied(sv, s)
	if state := ck.chain.entries[s.Applied].state; s.StateHash != state {
		broken := equalStates
		if s.Applied == sv.log.base { // the state is exactly the snapshot's
			broken = snapshotContent
		}
		ck.fail(broken, sv, "%s %s", sv.id, ck.describeWrongState(sv, effects))
	}
}
