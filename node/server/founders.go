package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/node/kv"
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

	// If --peers contradicts the founders, it may not name the missing ones. checkFounders has the advice for that.
	if !s.refusesClients.Load() && !slices.Equal(missing, s.reportedMissing) {
		s.reportedMissing = missing
		s.log.Warn("serves nothing until every node in --peers has joined in founding the cluster: start the missing ones; "+
			"if they already have a cluster, restore their --peers (with Compose, the earlier number of nodes), "+
			"and add this node with --join and a new directory. If they all run, read why they are refused. "+
			foundingRemedy(s.cfg.Replica.ID), "missing", missing)
	}
	return true
}

// foundingRemedy returns the advice for a founder that has seen no election, and so has cast no vote and stored no entry.
//
// Such a founder cannot repair a botched first start by itself, for example by taking a corrected Config.Bootstrap. The
// other founders may have counted it in, and have elected a leader since. Nor does it help to delete only its directory,
// if they remember that. But if no founder has seen an election, there is no cluster, and they can all begin again.
func foundingRemedy(own raft.ID) string {
	return fmt.Sprintf("The directory of %s holds no data. If the cluster has never served, and every node says that of "+
		"its own directory, stop them all, delete their directories, and start them with the same, correct --peers", own)
}

// checkSoleMember returns an error if this server is its cluster's only member, and Config.Bootstrap names a server that
// has never been one. No change of members can have passed such a server by, so it need not ask anybody.
func (s *Server) checkSoleMember() error {
	status := s.status.Load()
	members := status.Configuration.Servers
	if len(members) != 1 || members[0].ID != s.cfg.Replica.ID {
		return nil
	}

	// The configuration's index does not tell whether there were others, because a change of address advances it too.
	isStranger := func(named raft.Server) bool {
		return named.ID != s.cfg.Replica.ID && s.cfg.Disks != nil && s.cfg.Disks.wasNeverMember(named.ID)
	}
	if contradictsFounders(s.cfg.Bootstrap, status) || slices.ContainsFunc(s.cfg.Bootstrap.Servers, isStranger) {
		return otherMembersError(s.cfg.Bootstrap, status)
	}
	return nil
}

// checkFounders returns an error if Config.Bootstrap names other servers than the cluster has had since its founding.
// Once the members have changed, any list is accepted, because operators may either keep the founders or update it.
//
// The members may have changed while this server was down, and only a leader can tell. So checkFounders waits for one,
// for as long as that takes or until ctx ends. Meanwhile the server takes part in Raft, since the election may need its
// vote, but [Server.Do] refuses all clients.
func (s *Server) checkFounders(ctx context.Context) error {
	status := s.status.Load()
	if !s.refusesClients.Load() || isSoleFounder(status) { // see checkSoleMember
		return nil
	}
	s.log.Warn("serves nothing until a leader confirms that the members have changed: if they have, start a majority of them; "+
		"if not, --peers adds and removes no member. "+otherMembersRemedy(status),
		"peers", s.cfg.Bootstrap, "members", status.Configuration)

	for {
		isCaughtUp := s.catchUp(ctx)
		status = s.status.Load()
		if !contradictsFounders(s.cfg.Bootstrap, status) {
			s.refusesClients.Store(false)
			s.log.Info("serves, as the members have changed", "members", status.Configuration)
			return nil
		}
		if isCaughtUp {
			return otherMembersError(s.cfg.Bootstrap, status)
		}

		select {
		case <-time.After(s.cfg.Replica.HeartbeatInterval):
		case <-ctx.Done():
			return nil
		}
	}
}

// catchUp tries to bring s.status up to date with all that the cluster has committed so far, and reports whether it did.
func (s *Server) catchUp(ctx context.Context) bool {
	read := func(consistency replica.Consistency) bool {
		request := replica.Request{Forward: true, Read: &replica.Read{Query: kv.Query{Key: "any"}, Consistency: consistency}}
		return s.do(ctx, request).Err == nil
	}

	// A server answers a linearizable read only once it has applied those entries (thesis §6.4). But the loop replies
	// before it publishes the status of that round, so the second read waits for a later round.
	return read(replica.Linearizable) && read(replica.Stale)
}

// contradictsFounders reports whether a server's members are still the founders, and "named" lists other servers.
func contradictsFounders(named raft.Configuration, status *replica.Status) bool {
	if len(named.Servers) == 0 || !hasFoundingConfiguration(status) {
		return false
	}
	hasSameID := func(a, b raft.Server) bool { return a.ID == b.ID }
	return !slices.EqualFunc(named.Servers, status.Configuration.Servers, hasSameID)
}

// otherMembersError tells the operator that "named" contradicts a server's members, and how to resolve that.
func otherMembersError(named raft.Configuration, status *replica.Status) error {
	return fmt.Errorf("--peers names [%s], but this directory belongs to a cluster of [%s], "+
		"and --peers adds and removes no member. %s", named, status.Configuration, otherMembersRemedy(status))
}

// otherMembersRemedy returns the advice for a server whose members contradict Config.Bootstrap.
func otherMembersRemedy(status *replica.Status) string {
	const beginEmpty = ". To begin an empty cluster instead, give all nodes new directories (with Compose, see senkei compose --help)"

	// Such a directory may be left over from an earlier edit, so its founders need not be the ones with the data.
	if !hasSeenElection(status) {
		return foundingRemedy(status.ID) + ". If it has served, restore the --peers with which it last did" + beginEmpty
	}

	return fmt.Sprintf("The data is intact: restore --peers (with Compose: senkei compose --nodes %d, then docker compose up -d), "+
		"and then change the members with --join and DELETE /members", len(status.Configuration.Servers)) + beginEmpty
}
