//go:build ignore

package syscall

import (
	"internal/byteorder"
	"internal/sim/abi"
	"slices"
)

// A notifier is an epoll instance, an eventfd or an inotify instance. It is a simSocket, so that it can be duplicated and
// waited for in the same way, but the coordinator does not know it.
const (
	simEpollFamily = abi.PipeFamily - 1 - iota
	simEventFamily
	simInotifyFamily
)

// simNotifier is the part of a simSocket that only notifiers use.
type simNotifier struct {
	watches     []*simWatch // of a poller
	counter     uint64      // of an eventfd
	isSemaphore bool
	paths       []string // of inotify, by the watch descriptor minus 1; "" once it is removed
}

const (
	simCounterBytes = 8
	simCounterMax   = 1<<64 - 2
)

func (s *simSocket) isNotifier() bool { return s.family < abi.PipeFamily }

// simNewNotifier takes flags that have the values of simSocketFlags.
func simNewNotifier(family int, flags uintptr) (int, Errno) {
	if flags&^simSocketFlags != 0 {
		return 0, EINVAL
	}
	return int(simAddSocket(family, 0, flags).id), 0
}

func simNewEventFD(counter uint32, flags uintptr) (int, Errno) {
	const semaphore = 1 // EFD_SEMAPHORE
	fd, errno := simNewNotifier(simEventFamily, flags&^semaphore)
	if errno == 0 {
		simSockets.Get(int32(fd)).simNotifier = simNotifier{counter: uint64(counter), isSemaphore: flags&semaphore != 0}
	}
	return fd, errno
}

// runOnNotifier handles the calls in which a notifier differs from a pipe. It reports whether t was one of them.
func (s *simSocket) runOnNotifier(t *simTrap) (n int, errno Errno, handled bool) {
	switch t.number {
	case SYS_READ:
		n, errno = simCounterBytes, s.readCounter(t.bytes(1))
	case SYS_WRITE:
		n, errno = simCounterBytes, s.addToCounter(t.bytes(1))
	case SYS_READV, SYS_WRITEV, SYS_SENDFILE, SYS_IOCTL:
		n, errno = t.refuse()
	default:
		return 0, 0, false
	}
	return n, errno, true
}

// readCounter also serves inotify, whose counter stays 0.
func (s *simSocket) readCounter(p []byte) Errno {
	if s.family == simEpollFamily || len(p) < simCounterBytes {
		return EINVAL
	}
	for s.counter == 0 {
		if errno := s.await(0); errno != 0 {
			return errno
		}
	}
	taken := s.counter
	if s.isSemaphore {
		taken = 1
	}
	s.counter -= taken
	byteorder.LEPutUint64(p, taken)
	s.wake('w')
	return 0
}

func (s *simSocket) addToCounter(p []byte) Errno {
	if s.family != simEventFamily || len(p) < simCounterBytes {
		return EINVAL
	}
	added := byteorder.LEUint64(p)
	if added > simCounterMax {
		return EINVAL
	}
	for added > simCounterMax-s.counter {
		if errno := s.await(0); errno != 0 {
			return errno
		}
	}
	s.counter += added
	s.wake('r')
	return 0
}

// watchPath is inotify_add_watch. No event is ever reported, so it accepts only a watch for changes to a file that no
// node can change, such as a certificate.
func (s *simSocket) watchPath(t *simTrap) (int, Errno) {
	const readEvents = IN_ACCESS | IN_OPEN | IN_CLOSE_NOWRITE
	l, errno := t.resolve(simNoDir, 1, simFollows)
	if errno == 0 {
		errno = simLookUp(l.real)
	}
	switch {
	case s.family != simInotifyFamily:
		return 0, EINVAL
	case errno != 0:
		return 0, errno
	case l.mount.private || t.args[2]&readEvents != 0:
		return 0, ENOSYS
	}
	if !slices.Contains(s.paths, l.path()) {
		s.paths = append(s.paths, l.path())
	}
	return slices.Index(s.paths, l.path()) + 1, 0
}

// unwatchPath is inotify_rm_watch.
func (s *simSocket) unwatchPath(watch int) Errno {
	if watch < 1 || watch > len(s.paths) || s.paths[watch-1] == "" {
		return EINVAL
	}
	s.paths[watch-1] = ""
	return 0
}
