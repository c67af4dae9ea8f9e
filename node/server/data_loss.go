package server

import (
	"context"
	"fmt"
	"time"

	"senkei/node/raft"
	"senkei/node/transport"
)

// This file detects that a server has lost disk data. If a server forgets a vote that it cast or an entry
// that it acknowledged, the cluster can lose committed entries.
//
// Server A cannot notice its own loss, so its peers tell it two things in each handshake (see
// transport.Memory):
//   - "Your disk was named X." Each data directory gets a random name at its first start. If A's disk now has
//     another name, it was wiped or replaced.
//   - "You acknowledged entry 20." Only the leader says this. If A's log ends before entry 20, A has lost
//     writes.

// statusLagMax is how long checkAcknowledged waits for s.status to be updated before it concludes that entries
// were lost. The event loop sends an acknowledgement first, and updates s.status afterwards. For a moment, a
// peer can therefore know of entries that s.status does not show.
const statusLagMax = 200 * time.Millisecond

// checkAcknowledged stops this server if the leader's handshake shows that it has lost acknowledged entries.
func (s *Server) checkAcknowledged(from raft.ID, m transport.Memory) error {
	if !s.lacksAcknowledged(m) {
		return nil
	}

	// s.status may not include the most recently acknowledged entries yet. Wait for it to be updated, and
	// then check again.
	select {
	case <-time.After(statusLagMax):
	case <-s.ended:
		if lost := s.dataLossErr.Load(); lost != nil {
			return *lost
		}
		return nil
	}
	if !s.lacksAcknowledged(m) {
		return nil
	}

	status := s.status.Load()
	reason := fmt.Sprintf("it had acknowledged entry %d in term %d, and its log ends with %d in term %d",
		m.Acknowledged, m.Term, status.LastIndex, status.Term)
	return s.stopForDataLoss(from, reason, dataLossRemedy)
}

// dataLossRemedy is the advice for a member of a working cluster that has lost data.
const dataLossRemedy = "Either bring the disk back, or remove the server from the cluster and add a new one, " +
	"with a new --id and a new --data. Never put a backup in its place"

// stopForDataLoss tells the event loop to stop, and returns the error with which to refuse the witness. It records the
// loss on the disk, because there may be no witness after a restart.
func (s *Server) stopForDataLoss(witness raft.ID, reason, remedy string) error {
	loss := fmt.Errorf("server %q reports that this server has lost Raft state: %s. "+
		"So %s must not vote or serve, and no server will start on this directory again. %s. "+
		`If no majority is left, or %[1]q is from an earlier cluster, see "Data directories" in senkei help api`,
		witness, reason, s.cfg.Replica.ID, remedy)
	if !s.dataLossErr.CompareAndSwap(nil, &loss) {
		return loss
	}

	s.dataLoss <- loss
	if err := s.cfg.Disks.recordDataLoss(loss); err != nil {
		s.log.Error("cannot record its loss of data: do not restart this node", "err", err)
	}
	return loss
}

// redialWait is how long a server waits for all its peers to dial it. It must be longer than the interval at which
// peers redial.
const redialWait = time.Second

// awaitWitnesses delays a sole founder until any former peers have had time to redial it. If it was wiped after others
// had joined it, it would otherwise elect itself, and serve an empty store.
func (s *Server) awaitWitnesses(ctx context.Context) {
	status := s.status.Load()
	if s.cfg.Disks == nil || !isSoleFounder(status) || hasSeenElection(status) {
		return
	}
	select {
	case <-time.After(redialWait):
	case <-ctx.Done():
	}
}

// lacksAcknowledged reports whether this server has lost an entry that it once acknowledged. Suppose that the
// leader says in m, "You acknowledged entry 20 in term 5."
//   - If we are in term 4 or lower, we have lost data, because terms never decrease.
//   - If we are in term 5, we have lost data if our log ends before entry 20.
//   - If we are in term 6 or higher, we cannot tell, because a later leader may have truncated our log.
func (s *Server) lacksAcknowledged(m transport.Memory) bool {
	status := s.status.Load()
	if m.Acknowledged == 0 {
		return false
	}
	if status.Term != m.Term {
		return status.Term < m.Term
	}
	return status.LastIndex < m.Acknowledged
}
