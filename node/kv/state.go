package kv

// Apply updates s with a change. s must be the state just before that change.
func (s *State) Apply(c Change) {
	s.Applied = c.Applied
	s.Items = applyToMap(s.Items, c.Items)
	s.Sessions = applyToMap(s.Sessions, c.Sessions)
}

// Bytes returns the size of the items and sessions that the change stores.
func (c Change) Bytes() int {
	bytes := 0
	for key, item := range c.Items {
		if item != nil {
			bytes += len(key) + len(item.Value)
		}
	}
	for client, session := range c.Sessions {
		if session != nil {
			bytes += (&SessionRecord{client, *session}).size()
		}
	}
	return bytes
}

// Add adds the items and sessions of a snapshot chunk to s. It does not change s.Applied.
func (s *State) Add(c Chunk) {
	if s.Items == nil {
		s.Items = make(map[string]Item, len(c.Items))
	}
	for _, r := range c.Items {
		s.Items[r.Key] = r.Item
	}
	if s.Sessions == nil {
		s.Sessions = make(map[string]Session, len(c.Sessions))
	}
	for _, r := range c.Sessions {
		s.Sessions[r.Client] = r.Session
	}
}

// applyToMap applies the updates in change to m, and returns m. A nil value deletes its key. If m is nil,
// applyToMap allocates a new map.
func applyToMap[V any](m map[string]V, change map[string]*V) map[string]V {
	if m == nil {
		m = make(map[string]V, len(change))
	}
	for key, value := range change {
		if value == nil {
			delete(m, key)
		} else {
			m[key] = *value
		}
	}
	return m
}
