package server

import (
	"context"
	"encoding/binary"
	"time"

	"senkei/node/raft"
)

// This file lets a server find out that it was removed from the cluster, and tells its operator.
//
// Usually the removal is in the server's log. But nobody sends entries to a server that was removed while it was down.
// So a server that has long been without a leader asks the members that it knows. Their answer affects only its health
// and its diagnostic log: it goes on taking part in Raft, and recovers if it is added again.

// A removal frame consists of one of these bytes, with which no message of a replica begins, and the index of the
// asking server's configuration. Servers of earlier releases ignore such frames.
const (
	removalQuestion = 0xf0 // "Was I removed after this configuration?"
	removalAnswer   = 0xf1 // "Yes." There is no negative answer.

	removalFrameBytes = 1 + 8
)

// removalMessage is a removal frame that a peer has sent.
type removalMessage struct {
	from               raft.ID
	kind               byte
	configurationIndex uint64
}

// deliver queues a peer's frame, either for watchRemoval or for the event loop.
func (s *Server) deliver(from raft.ID, frame []byte) {
	isRemovalFrame := len(frame) == removalFrameBytes && (frame[0] == removalQuestion || frame[0] == removalAnswer)
	if !isRemovalFrame {
		s.inbox.deliver(from, frame)
		return
	}

	select {
	case s.removals <- removalMessage{from, frame[0], binary.BigEndian.Uint64(frame[1:])}:
	default: // the question is repeated
	}
}

// watchRemoval asks and answers questions about removal until ctx ends.
func (s *Server) watchRemoval(ctx context.Context) {
	// Most elections are over within this period, so members seldom ask.
	ticker := time.NewTicker(2 * s.cfg.Replica.ElectionTimeout)
	defer ticker.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case m := <-s.removals:
			s.handleRemovalMessage(m)
		case <-ticker.C:
			s.checkRemoval()
		}
	}
}

// checkRemoval looks for this server's removal in its own log, or else asks the members.
func (s *Server) checkRemoval() {
	status := s.status.Load()
	switch {
	case status.Leader != raft.None:
		s.notMember.Store(false)
	case status.NotMember:
		s.reportRemoval("its own log")
	case !s.notMember.Load():
		for _, member := range status.Configuration.Servers {
			s.sendRemovalFrame(member.ID, removalQuestion, status.ConfigurationIndex)
		}
	}
}

func (s *Server) handleRemovalMessage(m removalMessage) {
	status := s.status.Load()
	switch m.kind {
	case removalQuestion:
		// An older configuration may precede the sender's joining, and an uncommitted one may be undone.
		isLater := m.configurationIndex < status.ConfigurationIndex
		isCommitted := status.ConfigurationIndex <= status.Commit
		_, member := status.Configuration.Find(m.from)
		if isLater && isCommitted && !member {
			s.sendRemovalFrame(m.from, removalAnswer, m.configurationIndex)
		}
	case removalAnswer:
		if status.Leader == raft.None && m.configurationIndex == status.ConfigurationIndex {
			s.reportRemoval(string(m.from))
		}
	}
}

func (s *Server) sendRemovalFrame(to raft.ID, kind byte, configurationIndex uint64) {
	s.peers.SendBehind(to, binary.BigEndian.AppendUint64([]byte{kind}, configurationIndex))
}

// reportRemoval marks this server as removed, and logs the remedy once.
func (s *Server) reportRemoval(source string) {
	if !s.notMember.Swap(true) {
		s.log.Error("was removed from the cluster: stop this node, or add it again with POST /members at a member",
			"source", source)
	}
}

// MarkNotMember tells the server that the cluster does not count it as a member. It then reports that it is not
// healthy, until it hears from a leader.
func (s *Server) MarkNotMember() { s.notMember.Store(true) }
