//go:build linux && !portable

package world

import (
	"syscall"
	"time"
)

// keepAliveTimer sends the probes of an idle connection. It runs only while a probe could fail, so a healthy connection
// costs no events. When it starts, it works out when the last probe would have been answered.
//
// For example, with an idle time of 15 s, data last arrives at 2 s, and the link is cut at 40 s. Probes would have been
// answered at 17 s and 32 s, so the first that is really sent is due at 47 s.
type keepAliveTimer struct {
	due        time.Duration // 0 if it does not run
	lastHeard  time.Duration
	unanswered int
}

func (k *keepAliveTimer) hear(now time.Duration) {
	k.lastHeard = now
	k.unanswered = 0
}

// watchConnections calls watchPeer for both ends of the connections between two hosts.
func watchConnections(a, b *Host) {
	for _, p := range a.world.processes {
		if p.host != a && p.host != b {
			continue
		}
		for s := range p.sockets.All {
			if s.out != nil && (s.out.target == a || s.out.target == b) {
				s.watchPeer(a.world.now)
			}
		}
	}
}

// mayLosePeer reports whether s is an open TCP connection whose probes could fail.
func (s *socket) mayLosePeer() bool {
	if s.out == nil || s.connecting || s.closed || s.isForgotten() {
		return false
	}
	peer := s.out.peer
	return peer.isForgotten() || s.out.link.isLossy() || peer.out.link.isLossy()
}

// watchPeer starts the probes by which s notices a lost peer. It must be called when mayLosePeer may have become true,
// and when the options change.
func (s *socket) watchPeer(now time.Duration) {
	if !s.mayLosePeer() {
		return
	}
	if st := s.out; st.writerWaits && len(st.segments) == 0 {
		st.send(now, segment{kind: payload}) // a window probe
	}
	k, idle := &s.keepAlive, s.options.keepIdle
	if !s.options.keepAlive || k.due != 0 && k.unanswered > 0 {
		return
	}
	if k.due == 0 {
		k.hear(k.lastHeard + (now - k.lastHeard).Truncate(idle))
	}
	s.probeAt(max(now, k.lastHeard+idle))
}

// probeAt sets the timer, in place of any earlier setting.
func (s *socket) probeAt(t time.Duration) {
	k := &s.keepAlive
	if k.due == t {
		return
	}
	k.due = t
	s.host.world.at(t, func() {
		if k.due == t {
			k.due = 0
			s.probe(t)
		}
	})
}

func (s *socket) probe(now time.Duration) {
	if !s.options.keepAlive || !s.mayLosePeer() {
		if s.keepAlive.unanswered > 0 {
			s.keepAlive.hear(now)
		}
		return
	}
	k, o, st := &s.keepAlive, s.options, s.out
	expired := k.unanswered >= o.keepCount
	if o.userTimeout > 0 {
		expired = k.unanswered > 0 && now-k.lastHeard >= o.userTimeout
	}
	switch {
	case len(st.segments) > 0: // their retransmission decides
		s.probeAt(now + o.keepIdle)
	case now < k.lastHeard+o.keepIdle:
		s.probeAt(k.lastHeard + o.keepIdle)
	case expired:
		s.fail(syscall.ETIMEDOUT)
		s.abort(now)
	case st.target.poweredOff || st.link.drops(now) || st.peer.out.link.drops(now):
		k.unanswered++
		s.probeAt(now + o.keepInterval)
	case st.peer.isForgotten() || st.link.traffic.Reset:
		st.resetBothEnds()
	default:
		k.hear(now)
		s.probeAt(now + o.keepIdle)
	}
}
