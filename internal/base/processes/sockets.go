//go:build linux && !portable

package processes

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// This file finds the process that holds a TCP socket (Linux only). The local runtime uses it to tell which
// node opened a connection. A socket is identified by its inode, which appears both in the kernel's socket
// tables and among a process's open files.
//
// Other systems, and builds with the tag "portable", get Socket from other.go, and Dialled and Connections from
// connections_darwin.go or connections_other.go.

// Socket is one end of a TCP connection. The zero value stands for a socket that has been closed.
type Socket struct{ inode uint64 }

// Dialled returns the socket that opened the TCP connection between two addresses.
func Dialled(from, to netip.AddrPort) (Socket, error) {
	inode, err := inodeFromSockDiag(from, to)
	if err != nil { // for example, on a kernel without sock_diag
		inode, err = inodeFromTables(from, to)
	}
	return Socket{inode}, err
}

// Closed reports whether the dialler has already closed the socket.
//
// Call Closed before you search for the socket's owner with [Socket.HeldBy]. A closed socket has no owner, so
// the search would try every candidate process in vain. On a busy machine with many abandoned connections,
// such searches would pile up faster than they finish.
func (s Socket) Closed() bool { return s.inode == 0 }

// HeldBy reports whether a process has the socket open.
func (s Socket) HeldBy(id int) bool {
	return slices.Contains(openFiles(id), fmt.Sprintf("socket:[%d]", s.inode))
}

// openFiles names the files and sockets that a process has open. It returns nothing if the process has ended.
func openFiles(id int) []string {
	proc, err := procfs.NewProc(id)
	if err != nil {
		return nil
	}
	files, _ := proc.FileDescriptorTargets() // nil after an error
	return files
}

// Connections returns the TCP connections of the given processes. Each connection maps to the PID of a process that has
// it open.
func Connections(ids []int) (map[Ends]int, error) {
	holders := map[string]int{}
	for _, id := range ids {
		for _, f := range openFiles(id) {
			holders[f] = id
		}
	}
	all := map[Ends]int{}
	err := eachSocket(func(e Ends, inode uint64) bool {
		if id, held := holders[fmt.Sprintf("socket:[%d]", inode)]; held && e.To.Port() != 0 {
			all[e] = id
		}
		return true
	})
	return all, err
}

// inodeFromTables finds a socket's inode by scanning the kernel's TCP tables. This is linear in the number of
// connections, including recently closed ones.
func inodeFromTables(from, to netip.AddrPort) (uint64, error) {
	inode := uint64(0)
	err := eachSocket(func(e Ends, of uint64) bool {
		if e.From == (netip.AddrPortFrom(from.Addr().Unmap(), from.Port())) && e.To.Port() == to.Port() {
			inode = of
		}
		return inode == 0
	})
	if err == nil && inode == 0 {
		err = fmt.Errorf("no socket dialled from %s", from)
	}
	return inode, err
}

// eachSocket calls do for each socket in the kernel's TCP tables, until do returns false.
func eachSocket(do func(e Ends, inode uint64) (more bool)) error {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return err
	}
	//lint:ignore SA1019 parsing the text tables in /proc is slow, but fast enough for a few lookups a second
	tables := []func() (procfs.NetTCP, error){fs.NetTCP, fs.NetTCP6}
	for _, table := range tables {
		lines, err := table()
		if err != nil { // a kernel without IPv6
			continue
		}
		for _, l := range lines {
			local, _ := netip.AddrFromSlice(l.LocalAddr)
			remote, _ := netip.AddrFromSlice(l.RemAddr)
			e := Ends{
				netip.AddrPortFrom(local.Unmap(), uint16(l.LocalPort)),
				netip.AddrPortFrom(remote.Unmap(), uint16(l.RemPort)),
			}
			if !do(e, l.Inode) {
				return nil
			}
		}
	}
	return nil
}

// sockDiagByFamily is the netlink message type of a socket query. See sock_diag(7).
const sockDiagByFamily = 20

// inetDiagSockID is struct inet_diag_sockid of linux/inet_diag.h. Ports and addresses are in network
// byte order. An IPv4 address takes the first four bytes.
type inetDiagSockID struct {
	SrcPort, DstPort [2]byte
	Src, Dst         [16]byte
	Interface        uint32
	Cookie           [2]uint32
}

// inetDiagRequest mirrors the C struct inet_diag_req_v2 of linux/inet_diag.h. It is a query for sockets.
type inetDiagRequest struct {
	Family, Protocol, Extensions, _ uint8
	States                          uint32 // bit set of the TCP states to match
	ID                              inetDiagSockID
}

// inetDiagResponse mirrors the C struct inet_diag_msg of linux/inet_diag.h. It describes one socket.
type inetDiagResponse struct {
	Family, State, Timer, Retransmits          uint8
	ID                                         inetDiagSockID
	Expires, ReadQueue, WriteQueue, UID, Inode uint32
}

// inodeFromSockDiag asks the kernel for the inode of the socket at the dialling end of an IPv4 connection.
func inodeFromSockDiag(from, to netip.AddrPort) (uint64, error) {
	if !from.Addr().Unmap().Is4() {
		return 0, fmt.Errorf("%s is not an IPv4 address", from.Addr())
	}
	request, err := binary.Append(nil, binary.NativeEndian, newInetDiagRequest(from, to))
	if err != nil {
		return 0, err
	}
	conn, err := netlink.Dial(unix.NETLINK_INET_DIAG, nil)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
		return 0, err
	}
	replies, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: sockDiagByFamily, Flags: netlink.Request},
		Data:   request,
	})
	if err != nil {
		return 0, err
	}
	if len(replies) == 0 || replies[0].Header.Type != sockDiagByFamily {
		return 0, fmt.Errorf("the kernel knows no socket dialled from %s", from)
	}
	var response inetDiagResponse
	_, err = binary.Decode(replies[0].Data, binary.NativeEndian, &response)
	return uint64(response.Inode), err
}

// newInetDiagRequest returns a query for the TCP socket with the given addresses, in any state.
func newInetDiagRequest(from, to netip.AddrPort) inetDiagRequest {
	const allStates, noCookie = ^uint32(0), ^uint32(0)
	id := inetDiagSockID{Cookie: [2]uint32{noCookie, noCookie}}
	binary.BigEndian.PutUint16(id.SrcPort[:], from.Port())
	binary.BigEndian.PutUint16(id.DstPort[:], to.Port())
	copy(id.Src[:], from.Addr().Unmap().AsSlice())
	copy(id.Dst[:], to.Addr().Unmap().AsSlice())
	return inetDiagRequest{Family: unix.AF_INET, Protocol: unix.IPPROTO_TCP, States: allStates, ID: id}
}
