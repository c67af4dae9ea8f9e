package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/node/raft"
	"senkei/node/replica"
)

// This file keeps an edit of Config.Bootstrap from splitting a cluster. Suppose that n1 has founded a cluster alone, and
// the operator now starts n1, n2 and n3 with all three as the founders:
//
//   - n2 and n3 are a majority of those founders. While n1 is down, they cannot tell this from a first start. So a new
//     cluster holds its first election only once every founder is known to belong to it.
//   - n1 would serve alone, although the operator counts on three copies. So it exits, and keeps its data.

// missingFounders returns the founders that this server must hear of before it may campaign. A server knows a founder's
// disk only if that founder was admitted to the cluster, here or by a peer; see meeting.go.
func (s *Server) missingFounders() []raft.ID {
	status := s.status.Load()
	if s.cfg.Disks == nil || hasSeenElection(status) {
		return nil
	}

	known := s.cfg.Disks.identity(s.cfg.Replica.ID).disks
	var missing []raft.ID
	for _, founder := range status.Configuration.Servers {
		if known[founder.ID] == "" {
			missing = append(missing, founder.ID)
		}
	}
	return missing
}

// withhold drops a message that would begin an election while founders are missing, and reports whether it did.
//
// Raft tolerates lost messages, and raises no term without a majority of pre-votes (thesis §9.6). The server still
// votes and follows, because a candidate has either heard of all founders, or belongs to a cluster that already works.
func (s *Server) withhold(send replica.Send) bool {
	if send.Message == nil || send.Message.Type != raft.PreVote {
		return false
	}
	missing := s.missingFounders()
	if len(missing) == 0 {
		return false
	}

	if !slices.Equal(missing, s.reportedMissing) {
		s.reportedMissing = missing
		s.log.Warn("serves nothing until every node in --peers has joined in founding the cluster: start the missing ones; "+
			"if they already have a cluster, restore their --peers (with Compose, the earlier number of nodes), "+
			"and add this node with --join and a new directory", "missing", missing)
	}
	return true
}

// catchUpWait is how long a server whose log contradicts Config.Bootstrap waits to learn of a change of members.
const catchUpWait = 5 * time.Second

// checkFounders returns an error if Config.Bootstrap names other servers than the cluster has had since its founding.
// Once the members have changed, any list is accepted, because operators may either keep the founders or update it.
//
// The event loop must be running. checkFounders returns early if ctx ends.
func (s *Server) checkFounders(ctx context.Context) error {
	deadline := time.Now().Add(catchUpWait)
	for {
		status := s.status.Load()
		if !contradictsFounders(s.cfg.Bootstrap, status) {
			return nil
		}

		// The members may have changed while this server was down, unless it was the only one.
		if isSoleFounder(status) || time.Now().After(deadline) {
			return otherFoundersError(s.cfg.Bootstrap, status)
		}
		select {
		case <-time.After(s.cfg.Replica.HeartbeatInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// contradictsFounders reports whether a server's members are still the founders, and "named" lists other servers.
func contradictsFounders(named raft.Configuration, status *replica.Status) bool {
	if len(named.Servers) == 0 || !hasFoundingConfiguration(status) {
		return false
	}
	hasSameID := func(a, b raft.Server) bool { return a.ID == b.ID }
	return !slices.EqualFunc(named.Servers, status.Configuration.Servers, hasSameID)
}

// otherFoundersError tells the operator how to resolve a contradiction between "named" and a server's founders.
func otherFoundersError(named raft.Configuration, status *replica.Status) error {
	founders := status.Configuration
	remedy := fmt.Sprintf("The data is intact: restore --peers (with Compose: senkei compose --nodes %d), "+
		"and then change the members with --join and DELETE /members", len(founders.Servers))

	// Such a directory may be left over from an earlier edit, so its founders need not be the ones with the data.
	if !hasSeenElection(status) {
		remedy = "This node has stored no data yet: restore the --peers with which the cluster last served"
	}

	return fmt.Errorf("--peers names [%s], but this directory belongs to a cluster of [%s], "+
		"and --peers adds and removes no member. %s. "+
		"To begin an empty cluster instead, give all nodes new directories (with Compose, see senkei compose --help)",
		named, founders, remedy)
}
