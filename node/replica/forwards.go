package replica

import (
	"senkei/node/limits"
	"senkei/node/marks"
	"senkei/node/raft"
)

// A forwarded request is carried out at most once, although its message may arrive twice and at
// any time. The sender answers its client with the outcome of the first copy. So the receiver
// remembers the forwards that it has seen since it started. If it may have seen one before a
// restart, it treats the outcome as unknown.

// forwarder numbers the requests that this server passes on. The first number is drawn at
// random in each life, so that none meets the reply to another life's.
type forwarder struct {
	first, last uint64
}

// next returns a number.
func (f *forwarder) next() uint64 {
	f.last++
	return f.last
}

// forwardsSeen are the numbers of the forwards that this server has received since it started.
type forwardsSeen struct {
	born   uint64                    // the term in which this life began: a forward meant for an earlier one is in doubt
	window uint64                    // Bounds.Forwards
	lives  map[raft.ID][]*seenOfLife // by sender, its lives by their first forward, at most livesMax
}

// livesMax is how many of a sender's latest lives are remembered, in 528 bytes each. A forward could take effect twice
// only if it were under way while its sender restarts that often.
const livesMax = 1024

// seenOfLife are the numbers of one life of one sender.
type seenOfLife struct {
	first  uint64
	latest uint64                          // counted from first, as all below
	seen   [limits.ForwardsMax / 64]uint64 // a bit for each number after latest-window, at the number modulo window
}

// repeated notes a forward and reports whether it was, or may have been, here before.
func (s *forwardsSeen) repeated(from raft.ID, f Forward) bool {
	lives := s.lives[from]
	var life *seenOfLife
	for i := len(lives) - 1; i >= 0 && life == nil; i-- {
		if lives[i].first == f.First {
			life = lives[i]
		}
	}
	if life == nil {
		life = &seenOfLife{first: f.First}
		s.lives[from] = append(lives[max(0, len(lives)-livesMax+1):], life)
	}
	return life.repeated(f.Nonce-f.First, s.window)
}

func (l *seenOfLife) repeated(number, window uint64) bool {
	switch {
	case number > l.latest:
		if number-l.latest >= window {
			clear(l.seen[:])
		}
		for n := l.latest + 1; n < number && n-l.latest < window; n++ {
			l.seen[n%window/64] &^= 1 << (n % 64)
		}
		l.latest = number
	case l.latest-number >= window:
		return true
	case l.seen[number%window/64]&(1<<(number%64)) != 0:
		return true
	}
	l.seen[number%window/64] |= 1 << (number % 64)
	return false
}

// pass sends a request on to the leader.
func (r *Replica) pass(req *request, leader raft.ID) {
	req.stage, req.nonce = forwarded, r.forwards.next()
	r.open.byNonce[req.nonce] = req
	f := Forward{Nonce: req.nonce, First: r.forwards.first, Term: r.raft.Term(), Change: req.change}
	if req.change == nil {
		f.Command = &req.command
	}
	r.send(leader, envelope{Forward: &f})
}

// acceptForward takes a request that a peer passed on.
func (r *Replica) acceptForward(from raft.ID, f Forward) {
	if r.seen.repeated(from, f) {
		r.marks.Hit(marks.ForwardRepeated)
		return
	}
	req := &request{origin: from, nonce: f.Nonce, change: f.Change}
	if f.Command != nil {
		req.command = *f.Command
	}
	if f.Term <= r.seen.born {
		// It was meant for a leader of an earlier life, which may have taken it.
		r.marks.Hit(marks.ForwardOutlived)
		r.reply(req, Reply{Err: &Error{Code: LeaderLost, Leader: r.raft.Leader()}})
		return
	}
	r.admit(req)
}
