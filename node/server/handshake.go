package server

import (
	"encoding/json"
	"fmt"
	"maps"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/transport"
)

// This file fills in the handshakes that we send, and acts on those that we receive. The rules are in meeting.go.

// handshakeFor returns the information that this server sends in its handshake when it connects to a peer: the
// identity of our directory, and the newest command format that we can read. A leader adds its term and the last log
// index that the peer has acknowledged.
func (s *Server) handshakeFor(peer raft.ID) transport.Memory {
	m := transport.Memory{Commands: uint64(kv.Newest)}
	if s.cfg.Disks == nil {
		return m
	}

	status := s.status.Load()
	ours := s.cfg.Disks.identity(s.cfg.Replica.ID)
	m.Own, m.Yours = ours.disks[s.cfg.Replica.ID], ours.disks[peer]
	m.ClusterID, m.Disks = ours.clusterID, ours.encodeDisks(status.Configuration)
	_, isMember := status.Configuration.Find(peer)
	m.Unlisted = !isMember
	listed, isListed := status.Configuration.Find(s.cfg.Replica.ID)
	m.AtListedAddr = isListed && listed.Addr == s.cfg.PeerAdvertise

	for _, p := range status.Peers {
		if p.ID == peer {
			m.Term, m.Acknowledged = status.Term, p.Match
		}
	}
	return m
}

// checkHandshake handles the handshake of a peer that has connected to us. If the peer belongs to another cluster, or
// either server has lost disk data, it returns an error, and the transport refuses the connection. If we are the one
// that lost data, we also shut down.
func (s *Server) checkHandshake(from raft.ID, m transport.Memory) error {
	if s.cfg.Disks != nil && m.Own != "" {
		if lost := s.dataLossErr.Load(); lost != nil {
			return *lost
		}
		if err := s.meet(from, m); err != nil {
			return err
		}
		if err := s.checkAcknowledged(from, m); err != nil {
			return err
		}
	}

	s.reportCommandFormat(replica.Knows{Server: from, Commands: peerCommandFormat(m)})
	return nil
}

// meet applies [meetingRules] to a peer's handshake. It returns nil if the peer is admitted.
func (s *Server) meet(from raft.ID, hello transport.Memory) error {
	own := s.cfg.Replica.ID
	theirs, err := decodeIdentity(from, own, hello)
	if err != nil {
		return err
	}

	// Without the lock, a new server could admit servers of two clusters at the same moment.
	s.meetMu.Lock()
	defer s.meetMu.Unlock()

	m := meeting{
		us: own, peer: from, ours: s.cfg.Disks.identity(own), theirs: theirs,
		status: s.status.Load(), clusterName: s.cfg.Cluster, peerListsUs: !hello.Unlisted, peerLeads: hello.Term > 0,
	}
	switch rule := m.decide(); rule.action {
	case admit:
		return s.cfg.Disks.adopt(own, theirs)
	case stopAsWiped:
		return s.stopForDataLoss(from, "it had another disk before", m.wipeRemedy())
	default:
		return m.refusal(rule)
	}
}

// decodeIdentity returns the identity in a handshake. A handshake from an earlier release has no cluster ID, and names
// at most the disks of the sender and the receiver.
func decodeIdentity(from, to raft.ID, m transport.Memory) (identity, error) {
	disks := map[raft.ID]string{}
	if m.Disks != "" {
		if err := json.Unmarshal([]byte(m.Disks), &disks); err != nil || disks == nil {
			return identity{}, fmt.Errorf("server %q sent a malformed list of disks", from)
		}
	}
	disks[from], disks[to] = m.Own, m.Yours
	maps.DeleteFunc(disks, func(_ raft.ID, disk string) bool { return disk == "" })
	return identity{clusterID: m.ClusterID, disks: disks}, nil
}

// peerCommandFormat returns the newest command format that a peer can read, according to its handshake.
func peerCommandFormat(m transport.Memory) kv.Generation {
	switch {
	case m.Commands != 0:
		return kv.Generation(m.Commands)
	case m.Own != "":
		// The peer announces no command format, but it does identify its data directory (m.Own). Only Senkei's
		// first release does that, and its format is kv.WithLeases.
		return kv.WithLeases
	default:
		// The peer does not even identify its data directory, so it is a pre-release build. Assume the oldest
		// command format.
		return kv.BeforeLeases
	}
}

// reportCommandFormat tells the event loop which command format a peer can read.
func (s *Server) reportCommandFormat(peerFormat replica.Knows) {
	select {
	case s.generations <- peerFormat:
	case <-s.ended:
	}
}
