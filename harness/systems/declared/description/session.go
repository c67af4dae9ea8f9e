package description

import (
	"crypto/rand"
	"encoding/binary"
	"sync/atomic"
)

// This file implements {{.Client}} and {{.Serial}}, by which a store recognizes a request that it has seen before.
//
// Such a store remembers the latest serial number of each client. It answers a request whose number is no higher from
// memory, without carrying it out. If Senkei sent two different requests with one pair of numbers, a correct store would
// therefore seem to lose a write.

// ClientIDs hands out the IDs of a run's clients. They are positive, and fit into an int32.
type ClientIDs struct{ last atomic.Int64 }

// SkipUsedIDs makes the IDs begin at a random number, for a store that may remember other clients. The number is not
// derived from the seed, because several runs may use the same seed. It lies between 2^29 and 3*2^29, far above the IDs
// of clients that count from 1.
func (ids *ClientIDs) SkipUsedIDs() {
	var random [4]byte
	rand.Read(random[:])
	ids.last.Store(1<<29 + int64(binary.BigEndian.Uint32(random[:])>>2))
}

// Next returns an ID that no other client of the run has.
func (ids *ClientIDs) Next() int64 { return ids.last.Add(1) }

// Session numbers the requests of one client. It draws numbers only when a template asks for them, so a store whose
// reads carry none sees no gaps.
type Session struct {
	ids       *ClientIDs
	id        int64 // 0 until a template asks for it
	serial    int64 // the latest serial number; 0 if there is none
	isCurrent bool  // serial belongs to the request that is being sent
}

// NewSession returns the session of a new client, which will draw its ID from ids.
func NewSession(ids *ClientIDs) *Session { return &Session{ids: ids} }

// Advance says that the following request differs from the previous one, and so needs a new serial number. It is not
// called before an operation is offered to another node.
func (s *Session) Advance() { s.isCurrent = false }

// Abandon begins a new session, after an operation whose outcome is unknown. That operation may still be under way, and
// a store may assume that a client has only one at a time.
func (s *Session) Abandon() { *s = Session{ids: s.ids} }

// Client returns a number that identifies the client, and that no other client of the store has.
func (a RequestData) Client() int64 {
	s := a.session
	if s == nil { // a sample request
		return 1
	}

	if s.id == 0 {
		s.id = s.ids.Next()
	}
	return s.id
}

// Serial returns the number of the request among those of its client, starting at 1.
func (a RequestData) Serial() int64 {
	s := a.session
	if s == nil { // a sample request
		return 1
	}

	if !s.isCurrent {
		s.serial++
		s.isCurrent = true
	}
	return s.serial
}
