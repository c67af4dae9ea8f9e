package scenes

import (
	"encoding/json"

	"senkei/internal/base/textfmt"
)

// ids pairs the name of a scene with the ID by which JSON and stored runs know it. Every input accepts both, so neither may
// change; see docs/compatibility.md. A new scene needs no ID.
var ids = []struct{ name, id string }{
	{"delay-acks-to-leader", "echo"},
	{"delay-all-kill-leader", "rivals"},
	{"delay-follower-burst", "backlog"},
	{"drop-acks-kill-leader", "unheard"},
	{"elect-restarted-follower", "regent"},
	{"isolate-all", "diaspora"},
	{"isolate-leader-kill-next", "leftovers"},
	{"isolate-leader-long", "exile"},
	{"isolate-leader-reads", "hermit"},
	{"isolate-new-leader", "newcomer"},
	{"kill-all-twice", "relapse"},
	{"kill-follower-twice", "straggler"},
	{"kill-leader-hold-locks", "holdout"},
	{"kill-leader-uncommitted", "unsent"},
	{"kill-majority", "blackout"},
	{"kill-pause-partition", "lottery"},
	{"lag-follower-kill-leader", "latecomer"},
	{"partition-member-change", "rebuilding"},
	{"pause-follower-burst", "stampede"},
	{"pause-isolate-leader", "sleeper"},
	{"pause-leader-reads", "napper"},
	{"power-cut-all-twice", "aftershock"},
	{"power-cut-majority", "outage"},
	{"restart-one-kill-leader", "blink"},
	{"transfer-to-lagging-node", "heir"},
}

// ID returns the ID of the named scene, such as "diaspora" for "isolate-all". Call it only to write JSON or a stored
// file. It returns any other text unchanged.
func ID(name string) string {
	for _, s := range ids {
		if s.name == name {
			return s.id
		}
	}
	return name
}

// Name is the inverse of [ID]. Call it on the user's input, and on the text of a stored file.
func Name(id string) string {
	for _, s := range ids {
		if s.id == id {
			return s.name
		}
	}
	return id
}

// Names is a list of the names of scenes. Its JSON has their IDs.
type Names []string

// MarshalJSON writes the IDs.
func (n Names) MarshalJSON() ([]byte, error) { return json.Marshal(textfmt.Names(n, ID)) }

// UnmarshalJSON reads IDs or names.
func (n *Names) UnmarshalJSON(text []byte) error {
	var stored []string
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}

	*n = nil
	for _, id := range stored {
		*n = append(*n, Name(id))
	}
	return nil
}
