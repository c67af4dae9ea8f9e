//go:build linux && !portable

package world

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// This file holds Unix sockets and pipes. They take no time: a send puts its data straight into the receiver's queue.

// unixState is the part of a socket that only Unix sockets and pipes use.
type unixState struct {
	name    unixName
	partner *socket // the socket that it is connected to
	creator int64   // a process ID, for SO_PEERCRED
}

// unixName is the address of a Unix socket.
type unixName struct {
	path string // empty if it has none; an abstract name begins with a zero byte
	// device and inode identify the socket's file, however it is renamed. They differ between runs, so they may only be
	// compared.
	device, inode int64
}

// These sizes are Linux's defaults.
const (
	unixBufferBytes = 208 << 10
	pipeBufferBytes = 64 << 10
	atomicBytes     = 4096 // a write up to this size is never split
)

func (n unixName) isAbstract() bool { return n.path != "" && n.path[0] == 0 }

// encode returns a struct sockaddr_un.
func (n unixName) encode() []byte {
	data := append(binary.NativeEndian.AppendUint16(nil, syscall.AF_UNIX), n.path...)
	if n.path != "" && !n.isAbstract() {
		data = append(data, 0)
	}
	return data
}

// handleUnix handles the calls that take an address.
func (s *socket) handleUnix(now time.Duration, m abi.Message, data []byte) reply {
	path, payload := abi.SplitAddress(data)
	name := unixName{string(path), m.Args[0], m.Args[1]}
	if m.Op == abi.Bind {
		return reply{errno: s.bindUnix(name)}
	}
	target := s.partner
	if m.Op == abi.Connect || name.path != "" {
		target = s.lookUp(name)
		if target == nil {
			return reply{errno: syscall.ECONNREFUSED}
		}
		if target.protocol != s.protocol {
			return reply{errno: syscall.EPROTOTYPE}
		}
	}
	if m.Op == abi.Connect {
		return reply{errno: s.connectUnix(now, target)}
	}
	n, errno := s.sendUnix(now, target, payload)
	return reply{result: int64(n), errno: errno}
}

// lookUp returns the socket of the host that has a name, or nil. Each protocol has abstract names of its own.
func (s *socket) lookUp(name unixName) *socket {
	i := slices.IndexFunc(s.host.named, func(other *socket) bool {
		if name.isAbstract() || other.name.isAbstract() {
			return other.name == name && other.protocol == s.protocol
		}
		return other.name.device == name.device && other.name.inode == name.inode
	})
	if i < 0 {
		return nil
	}
	return s.host.named[i]
}

func (s *socket) bindUnix(name unixName) syscall.Errno {
	h := s.host
	if s.name.path != "" {
		return syscall.EINVAL
	}
	if name.path == "" {
		h.autobound++
		name.path = fmt.Sprintf("\x00%05x", h.autobound)
	}
	previous := s.lookUp(name)
	if previous != nil && name.isAbstract() {
		return syscall.EADDRINUSE
	}
	// The file is new. If another socket has its inode, then that socket's file has been removed.
	h.named = append(without(h.named, previous), s)
	s.name = name
	return 0
}

func (s *socket) pairWith(other *socket) {
	s.partner = other
	other.partner = s
}

func (s *socket) connectUnix(now time.Duration, target *socket) syscall.Errno {
	switch {
	case s.protocol == unixDatagram:
		s.partner = target
		return 0
	case !target.listening:
		return syscall.ECONNREFUSED
	case s.partner != nil:
		return syscall.EISCONN
	case target.isBacklogFull():
		return target.block(s)
	}
	accepted := newSocket(s.host, s.protocol)
	accepted.name = target.name
	accepted.creator = target.creator
	accepted.pairWith(s)
	target.backlog = append(target.backlog, accepted)
	target.wakeAt(now)
	return 0
}

func (s *socket) sendUnix(now time.Duration, target *socket, data []byte) (int, syscall.Errno) {
	switch {
	case target == nil:
		return 0, syscall.ENOTCONN
	case target.closed && s.protocol == unixDatagram:
		s.partner = nil
		return 0, syscall.ECONNREFUSED
	case target.partner != nil && target.partner != s:
		return 0, syscall.EPERM
	case s.writeShut || target.queue.shut:
		return 0, syscall.EPIPE
	case len(data) == 0 && s.isByteStream():
		return 0, 0
	}
	q := &target.queue
	if s.isByteStream() {
		data = data[:min(len(data), max(target.room(), atomicBytes))]
	}
	if !target.hasRoom(len(data)) {
		return 0, target.block(s)
	}
	target.wakeAt(now)
	switch {
	case s.isByteStream() && len(q.packets) > 0:
		q.extend(data)
	case s.name.path == "":
		q.push(packet{data: bytes.Clone(data)})
	default:
		q.push(packet{sender: s.name.encode(), data: bytes.Clone(data)})
	}
	return len(data), 0
}

// room returns how many more bytes the socket's queue takes.
func (s *socket) room() int {
	if s.protocol == pipe {
		return pipeBufferBytes - s.queue.bytes
	}
	return unixBufferBytes - s.queue.bytes
}

func (s *socket) hasRoom(bytes int) bool {
	return bytes <= s.room() && len(s.queue.packets) < packetsMax
}

func (s *socket) closeUnix(now time.Duration) {
	s.host.named = without(s.host.named, s)
	losesData := len(s.queue.packets) > 0 || s.process == nil
	if losesData && s.partner != nil && (s.protocol == unixStream || s.protocol == unixPacket) {
		s.partner.pendingErr = syscall.ECONNRESET
	}
	s.shutQueues(now, true, true)
}
