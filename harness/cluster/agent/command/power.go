//go:build linux

package command

import (
	"encoding/binary"
	"slices"

	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster/agent"
)

// This file makes a network namespace, which outlives the node's programs, look like a machine without power.

// powerRules returns the rules for a stage of a power cut. Link tests pass, because they measure the links, whose own
// faults may begin and end meanwhile.
func powerRules(power agent.Power, testPort uint16) (input, output [][]expr.Any) {
	const fin, rst = 0x01, 0x04
	drop := []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}
	dropUnlessTest := slices.Concat(matchOtherPort(0, testPort), matchOtherPort(2, testPort), drop)
	switch power {
	case agent.PowerFailing:
		return nil, [][]expr.Any{
			slices.Concat(matchProtocol(unix.IPPROTO_TCP), matchAnyFlag(fin|rst), dropUnlessTest),
			slices.Concat(matchProtocol(unix.IPPROTO_ICMP), drop),
		}
	case agent.PowerOff:
		return [][]expr.Any{dropUnlessTest}, [][]expr.Any{dropUnlessTest}
	}
	return nil, nil
}

// matchOtherPort matches packets that do not have the given port; see acceptPort for the offset.
func matchOtherPort(offset uint32, number uint16) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 2},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: bigEndian(number)},
	}
}

// destroyOrphans removes the TCP connections that killed programs have left in the namespace, with their unsent data.
// It spares those that a process holds, and those of the agent's ports.
//
// A kernel without CONFIG_INET_DIAG_DESTROY refuses. The connections then end as after a kill, once the power is back.
// That only weakens the fault, so errors are ignored.
func destroyOrphans(agentPorts ...uint16) {
	// See struct inet_diag_req_v2 and struct inet_diag_msg in sock_diag(7). An ID begins with the two ports.
	const (
		idBytes, idOffset, inodeOffset = 48, 4, 68
		allStates                      = ^uint32(0)
	)
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return
	}
	defer conn.Close()
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} { // an IPv6 listener accepts IPv4 too
		request := binary.NativeEndian.AppendUint32([]byte{family, unix.IPPROTO_TCP, 0, 0}, allStates)
		sockets, _ := conn.Execute(netlink.Message{
			Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request | netlink.Dump},
			Data:   slices.Concat(request, make([]byte, idBytes)),
		})
		for _, socket := range sockets {
			if len(socket.Data) < inodeOffset+4 {
				continue
			}
			id := socket.Data[idOffset:][:idBytes]
			isHeld := binary.NativeEndian.Uint32(socket.Data[inodeOffset:]) != 0
			if isHeld || slices.Contains(agentPorts, binary.BigEndian.Uint16(id)) {
				continue
			}
			_, _ = conn.Execute(netlink.Message{
				Header: netlink.Header{Type: unix.SOCK_DESTROY, Flags: netlink.Request | netlink.Acknowledge},
				Data:   slices.Concat(request, id),
			})
		}
	}
}
