package defects

import (
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the oddities by which a healthy node of a [GeneratedStore] refuses a request for good.

const (
	sessionTime = 6 * time.Second // see ExpiringSessions
	creditLimit = 6               // see CreditLimit
)

var (
	errMoved      = fmt.Errorf("ask another node: %w", cluster.ErrNoEffect)
	errRedirected = fmt.Errorf("%w: %w", cluster.ErrNotLeader, cluster.ErrNoEffect)
	errExpired    = fmt.Errorf("the session has expired: %w", cluster.ErrNoEffect)
	errNoFunds    = fmt.Errorf("insufficient funds: %w", cluster.ErrNoEffect)
)

// refuseByDesign returns an error if one of the store's oddities forbids the request. Otherwise it renews the session.
func (s *GeneratedStore) refuseByDesign(r Request) error {
	lastSeen, hasSession := s.sessions[r.Client]
	switch d := s.design; {
	case d.Has(StandIns) && !r.F.SpansKeys() && !slices.Contains(s.ownersOf(r.Key), r.Node):
		return errMoved
	case d.Has(Spare) && r.Node == s.spare:
		return errMoved
	case d.Has(DescribedSpare) && r.Node == s.spare:
		return errRedirected
	case d.Has(ExpiringSessions) && hasSession && s.now > lastSeen+sessionTime:
		return errExpired
	case d.Has(CreditLimit) && r.F == history.Transfer && s.wouldOverdraw(r):
		return errNoFunds
	}
	s.sessions[r.Client] = s.now
	return nil
}

// ownersOf returns the first two reachable nodes after the key's place in a ring.
func (s *GeneratedStore) ownersOf(key string) []history.NodeID {
	all := s.design.Nodes
	first := crc32.ChecksumIEEE([]byte(key)) % uint32(len(all))
	ring := slices.DeleteFunc(slices.Concat(all[first:], all[:first]), func(n history.NodeID) bool {
		return !s.nodes[n].isReachable()
	})
	return ring[:min(2, len(ring))]
}

func (s *GeneratedStore) wouldOverdraw(r Request) bool {
	m, _ := history.ParseTransfer(r.Value)
	return s.data.checkOut(r, present)[r.Key].balances[integer(m.From)]-m.Amount < -creditLimit
}
