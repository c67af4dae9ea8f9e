package server

import (
	"encoding/json"
	"fmt"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/transport"
)

// This file decides whether a server that connects belongs to our cluster. Raft cannot tell: every cluster starts at
// index 1 in term 1, so the logs of unrelated clusters seem to match.
//
// The cluster ID separates clusters with different names or founders. A cluster that is set up afresh has the same ID
// as its predecessor, though. So each data directory (a disk) also gets a random name when it is created. Servers
// compare the names that they know, and pass them on to each other.
//
// Suppose that n1 knows the disks {n1: A, n2: B}, and n3 connects with the same cluster ID:
//
//	n3 knows          n1 concludes
//	{n3: C}           n3 is a founder that starts late. Accept it, and remember C.
//	{n2: B, n3: C}    n3 has met our n2, so it is one of us. Accept it.
//	{n2: X, n3: C}    n3 has met another n2, so it comes from another cluster. Refuse it.
//	{n1: X, n3: C}    n3 has met another n1. If we are new, we were wiped: stop. Otherwise refuse n3.
//
// Each of two clusters with the same founders began with a majority of them. Majorities overlap, so there is a
// founder on whose disk the two disagree.

// foreignRemedy ends the refusal of a server of another cluster. Both servers log the refusal, and neither knows which
// of them is in the wrong place.
const foreignRemedy = "stop the server that does not belong here, and start it with its right directory; " +
	"or remove it if it is a member, and start it with --join, an empty --data and a new --id"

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
		if err := s.admit(from, m); err != nil {
			return err
		}
		if err := s.checkAcknowledged(from, m); err != nil {
			return err
		}
	}

	s.reportCommandFormat(replica.Knows{Server: from, Commands: peerCommandFormat(m)})
	return nil
}

// admit checks the identity in a peer's handshake, and records its cluster ID and disks if the peer belongs to our
// cluster.
func (s *Server) admit(from raft.ID, m transport.Memory) error {
	own := s.cfg.Replica.ID
	theirs, err := decodeIdentity(from, own, m)
	if err != nil {
		return err
	}

	// Without the lock, a new server could admit servers of two clusters at the same moment.
	s.admitMu.Lock()
	defer s.admitMu.Unlock()

	ours := s.cfg.Disks.identity(own)
	if s.wasWiped(from, m, ours, theirs) {
		return s.stopForDataLoss(from, "it had another disk before")
	}
	if err := s.checkIdentity(from, m, ours, theirs); err != nil {
		return err
	}
	return s.cfg.Disks.adopt(own, theirs)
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
	return identity{clusterID: m.ClusterID, disks: disks}, nil
}

// wasWiped reports whether a credible peer remembers another disk for this server.
func (s *Server) wasWiped(from raft.ID, m transport.Memory, ours, theirs identity) bool {
	if !ours.disagreesOn(s.cfg.Replica.ID, theirs) {
		return false
	}

	// Believe no peer whose own disk is wrong, or whose cluster does not count on us.
	if ours.disagreesOn(from, theirs) || m.Unlisted {
		return false
	}

	// A server that has seen an election belongs to a working cluster. Only a member of that cluster may stop it.
	status := s.status.Load()
	if !isNew(status) {
		_, isMember := status.Configuration.Find(from)
		return isMember && ours.agreesOn(from, theirs)
	}

	// A wiped server remembers nobody, so it has to believe a stranger. It waits for the word of a leader if it can,
	// because one leftover server of an old cluster does not lead. A founder cannot wait if it might elect itself first:
	// alone, or with other wiped founders of the peer's cluster.
	peerLeads := m.Term > 0
	isFellowFounder := status.Configuration.Voters() > 0 && !ours.disagreesOnCluster(theirs)
	return peerLeads || isFellowFounder || isSoleFounder(status)
}

// checkIdentity returns an error unless the peer belongs to our cluster, and knows both servers by the same disks as
// we do.
func (s *Server) checkIdentity(from raft.ID, m transport.Memory, ours, theirs identity) error {
	own := s.cfg.Replica.ID

	// A cluster keeps dialling its former members for a while. It has no claim on a blank server at such an address,
	// which may be about to join another cluster.
	isBlank := ours.clusterID == "" && len(ours.disks) == 1
	if isBlank && m.Unlisted {
		return fmt.Errorf("server %q is new, and the cluster of %q has not added it", own, from)
	}

	// Servers that know each other's disks have been admitted before.
	if ours.agreesOn(from, theirs) && ours.agreesOn(own, theirs) {
		return nil
	}

	// A disk that both know outweighs an ID that an upgrade had to guess.
	anyAgree, anyDisagree := ours.compareDisks(theirs)
	guessWasWrong := anyAgree && (ours.hasGuessedID() || theirs.hasGuessedID())
	if ours.disagreesOnCluster(theirs) && !guessWasWrong {
		return fmt.Errorf("servers %q and %q belong to different clusters (IDs %s and %s), "+
			"as their directories began with different --cluster or --peers, or with --force-new-cluster: %s",
			from, own, theirs.clusterID, ours.clusterID, foreignRemedy)
	}

	if ours.disagreesOn(from, theirs) {
		return fmt.Errorf("server %q comes back with another disk than it had (%s, not %s), "+
			"so it was wiped, or it and %q have directories of different clusters: "+
			"bring the right disk back, or remove the server and add a new one under another name",
			from, theirs.disks[from], ours.disks[from], own)
	}

	if anyDisagree {
		return fmt.Errorf("servers %q and %q belong to different clusters, "+
			"which were set up with the same names on different disks: %s", from, own, foreignRemedy)
	}

	if ours.knowsAsAnother(from, theirs) || theirs.knowsAsAnother(own, ours) {
		return fmt.Errorf("one of the servers %q and %q has a directory that belongs to another server, or a copy of it: "+
			"start each server with its own --id and --data", from, own)
	}

	// The rest concerns upgrades. A server that has joined a cluster of an earlier release has no ID yet.
	if !isBlank && ours.clusterID == "" && theirs.clusterID != "" && !anyAgree {
		return fmt.Errorf("servers %q and %q have no peer in common: %s", from, own, foreignRemedy)
	}

	// A peer of an earlier release sends no ID, so it could come from anywhere. Accept it only if we expect it.
	status := s.status.Load()
	_, isMember := status.Configuration.Find(from)
	missedFounding := status.ConfigurationIndex == 1 && !isNew(status)
	isExpected := ours.agreesOn(from, theirs) || (isMember && !missedFounding)
	if theirs.clusterID == "" && ours.clusterID != "" && !isExpected {
		return fmt.Errorf("server %q sends no cluster ID, and %q has never met it: upgrade it, or %s",
			from, own, foreignRemedy)
	}
	return nil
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
