//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"runtime"
	"slices"
	"unsafe"
)

// This file holds poll and epoll, for programs with an event loop of their own. Both use the same bits for events.
//
// A poller is an epoll instance, or a call of poll. A socket that wakes also wakes the pollers that watch it, and they
// then ask for its state.

// simWatch is a poller's interest in a descriptor. It is in poller.watches and in target.watchers.
type simWatch struct {
	poller, target *simSocket
	fd             int32
	event          EpollEvent // as the program gave it; a one-shot watch has no Events once it has fired
	mayBeReady     bool
}

const (
	simEdgeTriggered  = 1 << 31 // EPOLLET, which this package defines as a negative number
	simAlwaysReported = EPOLLERR | EPOLLHUP
	simReadable       = EPOLLIN | EPOLLRDNORM
	simWritable       = EPOLLOUT | EPOLLWRNORM
)

func (s *simSocket) watch(d *simSocketDescriptor) *simWatch {
	w := &simWatch{poller: s, target: d.simSocket, fd: d.fd}
	s.watches = append(s.watches, w)
	d.watchers = append(d.watchers, w)
	return w
}

func (w *simWatch) remove() {
	isSelf := func(other *simWatch) bool { return other == w }
	w.poller.watches = slices.DeleteFunc(w.poller.watches, isSelf)
	w.target.watchers = slices.DeleteFunc(w.target.watchers, isSelf)
}

// removeWatches removes the watches of s, and those on it.
func (s *simSocket) removeWatches() {
	for _, w := range slices.Concat(s.watches, s.watchers) {
		w.remove()
	}
}

func (w *simWatch) wake() {
	w.mayBeReady = true
	w.poller.wake('r')
}

// pendingEvents returns the events that epoll_wait would report for w.
func (w *simWatch) pendingEvents() uint32 {
	if !w.mayBeReady {
		return 0
	}
	return w.target.readiness() & w.event.Events
}

// readiness returns the events that hold for s. If another one comes to hold, s wakes.
func (s *simSocket) readiness() uint32 {
	switch s.family {
	case simEpollFamily:
		return simEventsIf(slices.ContainsFunc(s.watches, func(w *simWatch) bool { return w.pendingEvents() != 0 }), simReadable)
	case simEventFamily:
		return simEventsIf(s.counter > 0, EPOLLIN) | simEventsIf(s.counter < simCounterMax, EPOLLOUT)
	case simInotifyFamily:
		return 0
	}
	if s.isTCP() {
		return s.tcpReadiness()
	}
	events := s.askReadiness()
	switch s.access {
	case O_RDONLY:
		return events & (simReadable | EPOLLHUP)
	case O_WRONLY:
		return events&simWritable | simEventsIf(events&EPOLLHUP != 0, EPOLLERR)
	}
	return events
}

func (s *simSocket) askReadiness() uint32 {
	events, _, _ := s.call(abi.Readiness, [3]int64{}, nil)
	return uint32(events)
}

func (s *simSocket) tcpReadiness() uint32 {
	if s.listening {
		return simEventsIf(s.backlogged, simReadable)
	}
	switch s.state {
	case simUnconnected:
		return simWritable | EPOLLHUP
	case simConnecting:
		return 0
	case simDisconnected:
		return simReadable | simWritable | EPOLLRDHUP | EPOLLHUP | simEventsIf(s.pendingErr != 0, EPOLLERR)
	}
	events := simEventsIf(s.read < len(s.inbox), simReadable)
	if s.finished || s.readShut {
		events |= simReadable | EPOLLRDHUP | simEventsIf(s.writeShut, EPOLLHUP)
	}
	if writeRefused := s.unasked >= abi.ChunkMax; writeRefused && !s.writeShut {
		return events | s.askReadiness()
	}
	return events | simWritable
}

func simEventsIf(holds bool, events uint32) uint32 { return uint32(simBit(holds)) * events }

// awaitEvents calls collect whenever the poller wakes, until that counts an event or the timeout has passed. The timeout
// is in nanoseconds, and endless if it is negative.
func (s *simSocket) awaitEvents(timeout int64, collect func() int) int {
	runtime.Gosched() // an event loop may never have to wait, and would then stop virtual time
	n := collect()
	if n > 0 || timeout == 0 {
		return n
	}
	var expired <-chan struct{}
	if timeout > 0 {
		var timer *runtime.SimTimer
		expired, timer = runtime.SimAfter(timeout)
		defer timer.Stop()
	}
	for n == 0 {
		select {
		case <-s.nextChange():
			n = collect()
		case <-expired:
			return collect()
		}
	}
	return n
}

// milliseconds returns argument i, a timeout in milliseconds, in nanoseconds.
func (t *simTrap) milliseconds(i int) int64 { return int64(int32(t.args[i])) * 1e6 }

// ppoll ignores the signal mask, because no signal interrupts a simulated call.
func (t *simTrap) ppoll() (int, Errno) {
	if t.args[2] == 0 {
		return t.poll(-1), 0
	}
	timeout, errno := simDuration(*(*Timespec)(t.pointer(2)))
	if errno != 0 {
		return 0, errno
	}
	return t.poll(timeout), 0
}

func (t *simTrap) poll(timeout int64) int {
	const invalid = 0x20 // POLLNVAL
	type pollFD struct {
		fd             int32
		wanted, events uint16
	}
	requests := unsafe.Slice((*pollFD)(t.pointer(0)), t.args[1])
	poller := new(simSocket)
	defer poller.removeWatches()
	for _, r := range requests {
		if d := simSockets.Get(r.fd); d != nil {
			poller.watch(d)
		}
	}
	return poller.awaitEvents(timeout, func() (n int) {
		for i, r := range requests {
			var events uint16
			switch d := simSockets.Get(r.fd); {
			case r.fd < 0:
			case d != nil:
				events = uint16(d.readiness()) & (r.wanted | simAlwaysReported)
			case simCheckPolledFile(uintptr(r.fd)) != 0:
				events = invalid
			default:
				events = r.wanted & (simReadable | simWritable)
			}
			requests[i].events = events
			n += simBit(events != 0)
		}
		return n
	})
}

// simCheckPolledFile returns 0 if a real descriptor is open, and of a kind that is always ready.
func simCheckPolledFile(fd uintptr) Errno {
	stat, errno := simStatOf(fd)
	if stat.Mode&S_IFMT == S_IFIFO {
		return simRefuse("waiting for a named pipe")
	}
	return errno
}

// controlEpoll is epoll_ctl.
func (s *simSocket) controlEpoll(op uintptr, fd int32, event *EpollEvent) Errno {
	d := simSockets.Get(fd)
	if d == nil {
		if errno := simCheckPolledFile(uintptr(fd)); errno != 0 {
			return errno
		}
		return EPERM
	}
	i := slices.IndexFunc(d.watchers, func(w *simWatch) bool { return w.poller == s && w.fd == fd })
	switch {
	case s.family != simEpollFamily || d.simSocket == s || op < EPOLL_CTL_ADD || op > EPOLL_CTL_MOD:
		return EINVAL
	case op != EPOLL_CTL_DEL && event == nil:
		return EFAULT
	case op == EPOLL_CTL_ADD && i >= 0:
		return EEXIST
	case op == EPOLL_CTL_ADD && d.leadsTo(s):
		return ELOOP
	case op == EPOLL_CTL_ADD:
		s.watch(d).arm(*event)
	case i < 0:
		return ENOENT
	case op == EPOLL_CTL_MOD:
		d.watchers[i].arm(*event)
	default:
		d.watchers[i].remove()
	}
	return 0
}

// leadsTo reports whether s watches other, directly or through further pollers.
func (s *simSocket) leadsTo(other *simSocket) bool {
	return slices.ContainsFunc(s.watches, func(w *simWatch) bool { return w.target == other || w.target.leadsTo(other) })
}

func (w *simWatch) arm(event EpollEvent) {
	w.event = event
	w.event.Events |= simAlwaysReported
	w.wake()
}

// awaitEpoll is epoll_wait or epoll_pwait.
func (s *simSocket) awaitEpoll(t *simTrap) (int, Errno) {
	room := int32(t.args[2])
	if s.family != simEpollFamily || room <= 0 {
		return 0, EINVAL
	}
	results := unsafe.Slice((*EpollEvent)(t.pointer(1)), room)
	return s.awaitEvents(t.milliseconds(3), func() int { return s.collectEvents(results) }), 0
}

func (s *simSocket) collectEvents(results []EpollEvent) (n int) {
	for i, w := range s.watches {
		if n == len(results) {
			s.watches = slices.Concat(s.watches[i:], s.watches[:i]) // the others come first next time
			break
		}
		events := w.pendingEvents()
		w.mayBeReady = events != 0 && w.event.Events&simEdgeTriggered == 0
		if events == 0 {
			continue
		}
		results[n] = w.event
		results[n].Events = events
		n++
		if w.event.Events&EPOLLONESHOT != 0 {
			w.event.Events = 0
		}
	}
	return n
}
