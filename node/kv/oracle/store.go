package oracle

import (
	"maps"

	"senkei/node/kv"
	"senkei/node/limits"
)

// Store is a simple model of the key-value store, against which the real one is checked. It keeps every version of
// every key, so it can tell what a key should have held after any log entry. Of the client sessions, it keeps only
// the current state.
type Store struct {
	applied  uint64
	keys     map[string][]version
	sessions map[string]session // by client
	bounds   limits.Bounds      // with defaults filled in
	bytes    int                // Invariant: the total size of all sessions
	hash     uint64             // Invariant: the sum of the hashes of all sessions and latest items
}

// version is the state of a key after the write at one log index. It lasts until the key's next write.
type version struct {
	index uint64
	item  *kv.Item // nil if the key was removed
	hash  uint64   // the item's hash, or 0 if there is no item
}

// session holds a client's latest executed command. It also remembers how much the session added to Store.hash
// and Store.bytes, so that those amounts can be subtracted when the session is removed.
type session struct {
	kv.Session
	hash  uint64
	bytes int
}

// New returns an empty store with the limits in b. Zero fields of b take their defaults.
func New(b limits.Bounds) *Store {
	return &Store{keys: map[string][]version{}, sessions: map[string]session{}, bounds: b.WithDefaults()}
}

// Applied returns the index of the last log entry that was applied.
func (s *Store) Applied() uint64 { return s.applied }

// Hash returns the expected value of kv.Store.Hash.
func (s *Store) Hash() uint64 { return s.hash }

// Apply applies the next log entry, which holds the command c, or no command if c is nil. It returns the
// command's result, and reports whether the command was executed. A retry, for example, is not executed.
func (s *Store) Apply(c *kv.Command) (result kv.Result, effective bool) {
	s.applied++
	if c == nil {
		return kv.Result{}, false
	}
	if last, known := s.sessions[c.Client]; c.Client != "" {
		switch {
		case !known && c.Seq != 1:
			return kv.Result{Code: kv.SessionExpired}, false
		case known && c.Seq < last.Seq:
			return kv.Result{Code: kv.StaleSequence}, false
		case known && c.Seq == last.Seq:
			return last.Result, false
		}
	}
	work := state{store: s, index: s.applied, written: map[string]*kv.Item{}}
	result = work.execute(c)
	if result.Code == kv.Done {
		for key, item := range work.written {
			s.addVersion(key, item)
		}
	}
	if c.Client != "" {
		s.putSession(c.Client, kv.Session{Seq: c.Seq, Result: result, Index: s.applied})
	}
	return result, true
}

// addVersion records a new version of a key.
func (s *Store) addVersion(key string, item *kv.Item) {
	next := version{index: s.applied, item: item}
	if item != nil {
		next.hash = hashItem(key, item)
	}
	versions := s.keys[key]
	if n := len(versions); n > 0 {
		s.hash -= versions[n-1].hash
	}
	s.hash += next.hash
	s.keys[key] = append(versions, next)
}

// putSession records the result of a client's latest command. If the sessions then exceed the limit on their number or
// size, putSession evicts the least recently used sessions.
func (s *Store) putSession(client string, latest kv.Session) {
	s.evictSession(client)
	next := session{latest, hashSession(client, &latest), len(client) + resultBytes(&latest.Result)}
	s.hash, s.bytes = s.hash+next.hash, s.bytes+next.bytes
	s.sessions[client] = next
	for len(s.sessions) > s.bounds.Sessions || s.bytes > s.bounds.SessionBytes {
		oldest := client
		for other := range maps.Keys(s.sessions) {
			if s.sessions[other].Index < s.sessions[oldest].Index {
				oldest = other
			}
		}
		s.evictSession(oldest)
	}
}

func (s *Store) evictSession(client string) {
	s.hash, s.bytes = s.hash-s.sessions[client].hash, s.bytes-s.sessions[client].bytes
	delete(s.sessions, client)
}

// resultBytes returns the size of a result: 64 bytes, plus the length of all keys and values. Each item and
// each nested result adds another 64 bytes.
func resultBytes(r *kv.Result) int {
	bytes := 64 + len(r.Value)
	for _, item := range r.Items {
		bytes += 64 + len(item.Key) + len(item.Item.Value)
	}
	for i := range r.Results {
		bytes += resultBytes(&r.Results[i])
	}
	return bytes
}
