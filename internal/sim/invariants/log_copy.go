package invariants

import "senkei/node/raft"

// A logCopy is the Checker's copy of one server's log. It holds the entries that the server has handed to its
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

func (l *logCopy) last() uint64 { return l.base + uint64(len(l.entries)) }

// term returns the term at index, or false if index is before the base or after the last entry.
func (l *logCopy) term(index uint64) (uint64, bool) {
	switch {
	case index == l.base:
		return l.baseTerm, true
	case index < l.base || index > l.last():
		return 0, false
	}
	return l.entries[index-l.base-1].term, true
}

func (l *logCopy) lastTerm() uint64 {
	term, _ := l.term(l.last())
	return term
}

func (l *logCopy) latestConfig() *indexedConfig { return &l.configs[len(l.configs)-1] }

// push appends e to the log. c is the configuration that e holds, or nil if e is not a configuration entry.
func (l *logCopy) push(e entry, c *raft.Configuration) {
	l.entries = append(l.entries, e)
	if c != nil {
		l.configs = append(l.configs, indexedConfig{l.last(), *c})
	}
}

// truncate removes and returns the entry at index and all later entries. The index must be after the base. The result
// is valid until the next call of push.
func (l *logCopy) truncate(index uint64) []entry {
	if index > l.last() {
		return nil
	}
	keep := index - l.base - 1
	tail := l.entries[keep:]
	l.entries = l.entries[:keep]
	for len(l.configs) > 1 && l.latestConfig().index >= index {
		l.configs = l.configs[:len(l.configs)-1]
	}
	return tail
}

// compact discards the entries up to meta.Index, and makes that entry the base. The entry must be in the log,
// or be the base already.
func (l *logCopy) compact(meta *raft.SnapshotMeta) {
	l.entries = l.entries[meta.Index-l.base:]
	l.base, l.baseTerm = meta.Index, meta.Term
	for len(l.configs) > 1 && l.configs[1].index <= meta.Index {
		l.configs = l.configs[1:]
	}
}

// install makes a snapshot the new base of the log. If keep is true, the entries after the snapshot stay.
// Otherwise install drops them, and returns how many it dropped.
func (l *logCopy) install(meta raft.SnapshotMeta, keep bool) (gone int) {
	var tail []entry
	var configs []indexedConfig
	if meta.Index < l.last() {
		tail = l.entries[meta.Index-l.base:]
		for _, c := range l.configs {
			if c.index > meta.Index {
				configs = append(configs, c)
			}
		}
	}
	*l = newLogCopy(meta)
	if !keep {
		return len(tail)
	}
	l.entries, l.configs = tail, append(l.configs, configs...)
	return 0
}
