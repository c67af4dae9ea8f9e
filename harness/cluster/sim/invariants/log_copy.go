package invariants

import "senkei/node/raft"

// A logCopy is the ledger's copy of one server's log. It holds the entries that the server has handed to its
// disk, followed by the entries that the server has only in memory.
//
// A snapshot or a compaction removes entries from the start of the log. The last entry removed is called the
// "base", and the log starts right after it.
type logCopy struct {
	base, baseTerm uint64
	entries        []entry         // from base+1 on
	configs        []indexedConfig // in index order, from the base's configuration to the current one
}

// entry is the fingerprint of a log entry. Two entries at the same index count as equal if they have the same term and
// the same hash.
type entry struct{ term, hash uint64 }

// indexedConfig is a configuration and its log index.
type indexedConfig struct {
	index         uint64
	configuration raft.Configuration
}

func newLogCopy(base raft.SnapshotMeta) logCopy {
	m := logCopy{base: base.Index, baseTerm: base.Term}
	m.configs = append(m.configs, indexedConfig{base.ConfigurationIndex, base.Configuration})
	return m
}

func (m *logCopy) last() uint64 { return m.base + uint64(len(m.entries)) }

// term returns the term at index, or false if index is before the base or after the last entry.
func (m *logCopy) term(index uint64) (uint64, bool) {
	switch {
	case index == m.base:
		return m.baseTerm, true
	case index < m.base || index > m.last():
		return 0, false
	}
	return m.entries[index-m.base-1].term, true
}

func (m *logCopy) lastTerm() uint64 {
	term, _ := m.term(m.last())
	return term
}

func (m *logCopy) latestConfig() *indexedConfig { return &m.configs[len(m.configs)-1] }

// push appends e to the log. c is the configuration that e holds, or nil if e is not a configuration entry.
func (m *logCopy) push(e entry, c *raft.Configuration) {
	m.entries = append(m.entries, e)
	if c != nil {
		m.configs = append(m.configs, indexedConfig{m.last(), *c})
	}
}

// truncate removes and returns the entry at index and all later entries. The index must be after the base. The result
// is valid until the next call of push.
func (m *logCopy) truncate(index uint64) []entry {
	if index > m.last() {
		return nil
	}
	keep := index - m.base - 1
	tail := m.entries[keep:]
	m.entries = m.entries[:keep]
	for len(m.configs) > 1 && m.latestConfig().index >= index {
		m.configs = m.configs[:len(m.configs)-1]
	}
	return tail
}

// compact discards the entries up to meta.Index, and makes that entry the base. The entry must be in the log,
// or be the base already.
func (m *logCopy) compact(meta *raft.SnapshotMeta) {
	m.entries = m.entries[meta.Index-m.base:]
	m.base, m.baseTerm = meta.Index, meta.Term
	for len(m.configs) > 1 && m.configs[1].index <= meta.Index {
		m.configs = m.configs[1:]
	}
}

// install makes a snapshot the new base of the log. If `keep` is true, the entries after the snapshot stay.
// Otherwise install drops them, and returns how many it dropped.
func (m *logCopy) install(meta raft.SnapshotMeta, keep bool) (gone int) {
	var tail []entry
	var configs []indexedConfig
	if meta.Index < m.last() {
		tail = m.entries[meta.Index-m.base:]
		for _, c := range m.configs {
			if c.index > meta.Index {
				configs = append(configs, c)
			}
		}
	}
	*m = newLogCopy(meta)
	if !keep {
		return len(tail)
	}
	m.entries, m.configs = tail, append(m.configs, configs...)
	return 0
}
