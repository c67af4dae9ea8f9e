//go:build linux && !portable

package world

import "syscall"

const (
	readable = syscall.EPOLLIN | syscall.EPOLLRDNORM
	writable = syscall.EPOLLOUT | syscall.EPOLLWRNORM
)

// poll answers [abi.Readiness]. If s is not writable, it will be woken when there is room.
func (s *socket) poll() (events int64) {
	switch {
	case s.listening && len(s.backlog) > 0:
		return readable
	case s.listening || s.protocol == tcp && s.out.writerWaits:
		return 0
	case s.protocol == tcp:
		return writable
	case s.partner == nil && !s.isConnectionless():
		return writable | syscall.EPOLLHUP
	}
	if len(s.queue.packets) > 0 {
		events |= readable
	}
	if s.pendingErr != 0 {
		events |= syscall.EPOLLERR
	}
	if s.queue.shut && s.protocol != pipe {
		events |= readable | syscall.EPOLLRDHUP
	}
	partnerReads := s.partner != nil && !s.partner.queue.shut
	if s.queue.shut && (s.writeShut || !partnerReads && !s.isConnectionless()) {
		events |= syscall.EPOLLHUP
	}
	if partnerReads && !s.partner.hasRoom(atomicBytes) {
		_ = s.partner.block(s)
		return events
	}
	return events | writable
}
