package server

import (
	"context"
	"maps"
	"slices"
	"time"

	"senkei/node/raft"
	"senkei/node/replica"
)

// This file handles differences between the members in a server's Config and those in its log. The log decides, except
// for the address of a cluster's only member. founders.go has the rules for a cluster that still has its founders.

// advertised returns this server as the others should list it.
func (s *Server) advertised() raft.Server {
	return raft.Server{ID: s.cfg.Replica.ID, Addr: s.cfg.PeerAdvertise}
}

// mustMove reports whether this server is the only member of c, and is listed at another address than it advertises.
//
// A member of a larger cluster never moves by itself: it may be a copy, and would take the others away from the original.
func (s *Server) mustMove(c raft.Configuration) bool {
	own := s.advertised()
	return own.Addr != "" && len(c.Servers) == 1 && c.Servers[0].ID == own.ID && c.Servers[0].Addr != own.Addr
}

// moveIfAlone lists a cluster's only member at the address that it advertises. Servers that join would otherwise dial
// the old one. It returns once the log has the new address, or ctx ends.
func (s *Server) moveIfAlone(ctx context.Context) {
	move := replica.Request{Change: &raft.Change{Kind: raft.AddServer, Server: s.advertised()}}
	for s.mustMove(s.status.Load().Configuration) {
		if s.do(ctx, move).Err == nil {
			s.log.Info("has moved, as the only member", "address", s.cfg.PeerAdvertise)
			return
		}

		// The server refuses the change until it has elected itself, and committed an entry of its own.
		select {
		case <-time.After(s.cfg.Replica.HeartbeatInterval):
		case <-ctx.Done():
			return
		}
	}
}

// warnOfOverrides logs where Config.PeerAddrs differs from the cluster's configuration. An operator may expect that an
// edit of the one changes the other.
func (s *Server) warnOfOverrides(c raft.Configuration) {
	if len(c.Servers) == 0 {
		return // the server has not joined yet
	}

	for _, id := range slices.Sorted(maps.Keys(s.cfg.PeerAddrs)) {
		addr := s.cfg.PeerAddrs[id]
		switch member, isMember := c.Find(id); {
		case !isMember:
			s.log.Warn("--peers names a node that is no member: drop the entry, or start that node with --join",
				"peer", id)
		case len(c.Servers) == 1 && id == s.cfg.Replica.ID: // see moveIfAlone
		case member.Addr != "" && member.Addr != addr:
			s.log.Warn("--peers overrides a member's address: unless that is meant, "+
				"correct --peers and restart this node, or move the member with POST /members",
				"peer", id, "uses", addr, "instead-of", member.Addr)
		}
	}
}
