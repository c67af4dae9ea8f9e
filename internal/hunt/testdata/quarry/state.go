package main

import (
	"strconv"
	"time"
)

// leaseTime is how long a lease lasts.
const leaseTime = 2 * time.Second

type entry struct {
	Index, Term    int
	Op, Key, Value string
	Time           time.Time // the leader's clock
}

// reply is the answer to a client.
type reply struct {
	Status int
	Body   string
}

// state is the replicated state machine, as a snapshot holds it.
type state struct {
	Index, Term int
	Values      map[string]string
	Leases      map[string]lease
}

type lease struct {
	Token int
	Ends  time.Time // zero once it is released
}

func (s *state) apply(e entry) reply {
	s.Index, s.Term = e.Index, e.Term
	l, now := s.Leases[e.Key], e.Time
	if bugs[localExpiry] {
		now = time.Now()
	}
	switch e.Op {
	case "read":
		return s.read(e.Key)
	case "write":
		s.Values[e.Key] = e.Value
	case "acquire":
		if now.Before(l.Ends) {
			return reply{Status: 409}
		}
		s.Leases[e.Key] = lease{l.Token + 1, e.Time.Add(leaseTime)}
		return reply{200, strconv.Itoa(l.Token + 1)}
	case "release":
		if l.Ends.IsZero() || e.Value != strconv.Itoa(l.Token) {
			return reply{Status: 409}
		}
		s.Leases[e.Key] = lease{Token: l.Token}
	}
	return reply{Status: 200}
}

func (s *state) read(key string) reply {
	if value, ok := s.Values[key]; ok {
		return reply{200, value}
	}
	return reply{Status: 404}
}
