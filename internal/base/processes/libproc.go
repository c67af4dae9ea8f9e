package processes

import (
	"encoding/binary"
	"net/netip"
)

// libproc holds two functions from macOS's library of that name. Each function fills a buffer and returns the
// number of bytes written, or 0 on failure.
//
// This file deliberately has no build constraint, so that the code that decodes the buffers can be tested on
// every system.
type libproc struct {
	pidInfo func(pid, flavor int32, arg uint64, buffer []byte, size int32) int32
	fdInfo  func(pid, fd, flavor int32, buffer []byte, size int32) int32
}

// These constants, sizes and offsets come from macOS's header sys/proc_info.h, and must match it.
const (
	flavorListFDs    = 1
	flavorSocketInfo = 3
	fdTypeSocket     = 2
	socketKindTCP    = 2
	flagIPv4         = 1

	fdBytes         = 8   // struct proc_fdinfo: the descriptor and its type
	socketInfoBytes = 792 // struct socket_fdinfo, with the offsets below
	offsetKind      = 256
	offsetFarPort   = 264
	offsetOwnPort   = 268
	offsetIPFlags   = 288
	offsetFarIP     = 296
	offsetOwnIP     = 312
)

// connections returns the TCP connections of a process. The result is empty if the process has ended or belongs to
// another user.
func (l libproc) connections(id int) []Ends {
	pid := int32(id)
	var fds []byte
	for size := int32(4096); ; size *= 4 { // retry with more room whenever the result fills the buffer
		fds = make([]byte, size)
		if n := l.pidInfo(pid, flavorListFDs, 0, fds, size); n < size {
			fds = fds[:max(n, 0)]
			break
		}
	}
	var all []Ends
	number := binary.LittleEndian.Uint32
	info := make([]byte, 2*socketInfoBytes) // with room for a later, larger struct
	for ; len(fds) >= fdBytes; fds = fds[fdBytes:] {
		if number(fds[4:]) != fdTypeSocket {
			continue
		}
		n := l.fdInfo(pid, int32(number(fds)), flavorSocketInfo, info, int32(len(info)))
		if n < socketInfoBytes || number(info[offsetKind:]) != socketKindTCP {
			continue
		}
		far := socketAddress(info, offsetFarIP, offsetFarPort)
		if far.Port() != 0 {
			all = append(all, Ends{socketAddress(info, offsetOwnIP, offsetOwnPort), far})
		}
	}
	return all
}

func socketAddress(info []byte, ipOffset, portOffset int) netip.AddrPort {
	ip := netip.AddrFrom16([16]byte(info[ipOffset:])).Unmap()
	if info[offsetIPFlags]&flagIPv4 != 0 {
		ip = netip.AddrFrom4([4]byte(info[ipOffset+12:]))
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(info[portOffset:]))
}
