package api

import (
	"fmt"
	"net/http"

	"senkei/node/raft"
)

// The JSON names in this file are part of the HTTP API (docs/raft/api.md). Clients depend on them, so they must not change.

// Status is the answer to GET /status: how a node sees itself and the cluster.
type Status struct {
	ID            raft.ID `json:"id"`
	ClusterID     string  `json:"cluster_id,omitempty"` // empty until the node has founded or joined a cluster
	Version       string  `json:"version,omitempty"`    // of the node's program
	Role          string  `json:"role"`
	Term          uint64  `json:"term"`
	Leader        raft.ID `json:"leader"` // empty if unknown
	LeaderAddress string  `json:"leader_address"`
	Commit        uint64  `json:"commit"`
	Applied       uint64  `json:"applied"`
	FirstIndex    uint64  `json:"first_index"` // earlier log entries are compacted
	LastIndex     uint64  `json:"last_index"`
	LastTerm      uint64  `json:"last_term"`  // of the entry at LastIndex
	StateHash     string  `json:"state_hash"` // at index Applied; hex, because JSON numbers lose bits
	Open          int     `json:"open"`       // requests not yet answered
	Lease         bool    `json:"lease"`      // this node leads and holds a read lease

	Configuration      []Member `json:"configuration"`
	ConfigurationIndex uint64   `json:"configuration_index"` // the configuration's log index
	SnapshotsSent      uint64   `json:"snapshots_sent"`      // both counts are since the node started
	SnapshotsInstalled uint64   `json:"snapshots_installed"`
	Peers              []Peer   `json:"peers"` // empty unless this node is the leader
}

// Peer is the leader's view of another server.
type Peer struct {
	ID              raft.ID `json:"id"`
	Learner         bool    `json:"learner"`
	State           string  `json:"state"` // probe, replicate or snapshot
	Match           uint64  `json:"match"` // highest index known to be durable on the peer
	Next            uint64  `json:"next"`
	InflightEntries int     `json:"inflight_entries"`
	InflightBytes   int     `json:"inflight_bytes"`
	HeardMS         int64   `json:"heard_ms"` // milliseconds since the peer's last reply
	// Refusal is the error message that the peer sent when it refused a connection from the leader, if any. A
	// peer sends such a message if it belongs to another cluster, or if its own disk or the leader's has lost
	// data.
	Refusal string `json:"refusal,omitempty"`
}

// Leader is the answer to POST /leader. It names the new leader.
type Leader struct {
	Leader        raft.ID `json:"leader"`
	LeaderAddress string  `json:"leader_address,omitempty"`
}

func (h *Handler) serveStatus(w http.ResponseWriter) {
	s, _ := h.store.Status()
	peers := make([]Peer, 0, len(s.Peers))
	for _, p := range s.Peers {
		peers = append(peers, Peer{
			ID: p.ID, Learner: p.Learner, State: p.State, Match: p.Match, Next: p.Next,
			InflightEntries: p.InflightEntries, InflightBytes: p.InflightBytes, HeardMS: p.Heard.Milliseconds(),
			Refusal: h.store.Refusal(p.ID),
		})
	}

	clusterID := ""
	if member, ok := h.store.(clusterMember); ok {
		clusterID = member.ClusterID()
	}
	writeJSON(w, Status{
		ID: s.ID, ClusterID: clusterID, Version: h.options.Version, Role: s.Role.String(), Term: s.Term,
		Leader: s.Leader, LeaderAddress: h.address(s.Leader),
		Commit: s.Commit, Applied: s.Applied, FirstIndex: s.FirstIndex, LastIndex: s.LastIndex, LastTerm: s.LastTerm,
		StateHash: fmt.Sprintf("%016x", s.StateHash), Open: s.Open, Lease: s.Lease,
		Configuration: toMembers(s.Configuration), ConfigurationIndex: s.ConfigurationIndex,
		SnapshotsSent: s.SnapshotsSent, SnapshotsInstalled: s.SnapshotsInstalled, Peers: peers,
	})
}

func (h *Handler) serveHealth(w http.ResponseWriter) {
	status, running := h.store.Status()
	switch {
	case !running:
		writeError(w, refuse(Stopping, "the server is stopping"))
	case status.NotMember:
		writeError(w, refuse(NotMember, "this server was removed from the cluster, or cannot join it: "+
			"its log says what to do"))
	default:
		writeJSON(w, map[string]bool{"ok": true})
	}
}
