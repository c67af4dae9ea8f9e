package declared

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/redact"
)

// takenValues holds the values that the steps of form have taken. They last for the run.
//
// A node may issue a token that only it accepts. So a request to a node gets the value that was taken from that node, if
// there is one, and otherwise the latest from any node.
type takenValues struct {
	mu     sync.RWMutex
	latest map[string]string
	byNode map[history.NodeID]map[string]string
}

func (t *takenValues) store(n history.NodeID, values map[string]string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.latest == nil {
		t.latest, t.byNode = map[string]string{}, map[history.NodeID]map[string]string{}
	}
	if t.byNode[n] == nil {
		t.byNode[n] = map[string]string{}
	}
	maps.Copy(t.latest, values)
	maps.Copy(t.byNode[n], values)
}

// copyTo copies the values for a request to node n.
func (t *takenValues) copyTo(values map[string]string, n history.NodeID) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	maps.Copy(values, t.latest)
	maps.Copy(values, t.byNode[n])
}

// keepValues makes values that a step of form has taken from node n available to all later requests. They count as
// secrets, because nothing tells a token from a harmless ID.
func (s *System) keepValues(n history.NodeID, values map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		// A store may log each key of a list by itself.
		var doc any
		_ = json.Unmarshal([]byte(values[name]), &doc) // most values are plain text
		for _, value := range append(stringsWithin(doc), values[name]) {
			secret := redact.Setting{Name: name, Value: value}
			s.d.Secrets().Learn(secret)
			s.values.learn(secret)
		}
	}
	s.taken.store(n, values)
}

// stringsWithin returns the strings among the values of a JSON document.
func stringsWithin(doc any) (all []string) {
	switch doc := doc.(type) {
	case string:
		return []string{doc}
	case []any:
		for _, item := range doc {
			all = append(all, stringsWithin(item)...)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(doc)) {
			all = append(all, stringsWithin(doc[key])...)
		}
	}
	return all
}

// commonHeaders returns the headers that every request to node n has at present.
func (s *System) commonHeaders(d *description.Description, n history.NodeID) [][2]string {
	if len(d.Clients.Headers) == 0 {
		return nil
	}
	taken := map[string]string{}
	s.taken.copyTo(taken, n)
	return d.CommonHeaders(taken)
}

// connConfig returns the settings for a connection to the named port of a node. A connection may outlast a token, so it
// asks for the headers with each request.
func (s *System) connConfig(d *description.Description, at cluster.Node, port string) protocol.Config {
	config := d.ConnConfig(port, at.Ports[port])
	config.Headers = func() [][2]string { return s.commonHeaders(d, at.ID) }
	return config
}
