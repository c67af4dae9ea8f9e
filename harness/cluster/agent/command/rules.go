//go:build linux

package command

import (
	"encoding/binary"
	"maps"
	"net/netip"
	"slices"

	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster/agent"
)

// This file translates agent.Rules into nftables expressions. The comment on the kernel type shows the
// resulting chains.
//
// Each expression must be written in exactly the form in which Linux reports it, because kernel.Check reads
// the expressions back from Linux and compares them with the originals.

const cutChain = "cut"

// queueNumber identifies the shaper's netfilter queue. duplicateMark is the packet mark that the shaper puts on the
// duplicates that it sends. A packet with this mark bypasses the queue, so it is not shaped a second time.
const (
	queueNumber   = 7
	duplicateMark = 0x5e4
)

// ruleset translates r into firewall rules for nftables. It returns one list of rules for each of the agent's
// nftables chains: "cut", "input" and "output", in that order.
func ruleset(r agent.Rules, controlPort uint16) [3][][]expr.Any {
	powerInput, powerOutput := powerRules(r.Power, controlPort+1)
	input := append([][]expr.Any{acceptPort(2, controlPort)}, powerInput...)
	input = append(input, []expr.Any{
		&expr.Meta{Key: expr.MetaKeyMARK, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binary.NativeEndian.AppendUint32(nil, duplicateMark)},
		&expr.Verdict{Kind: expr.VerdictAccept},
	})
	// Links between nodes are cut on the receiver's side. A drop on the sender's side would make sendto fail
	// with EPERM, whereas a real network drops silently. Only packets to clients are cut in the output chain,
	// and for the same reason none of UDP.
	for _, p := range r.Cut {
		input = append(input, append(matchSource(p), cutVerdict(r, p)))
	}
	for _, p := range slices.SortedFunc(maps.Keys(r.Shaped), netip.Addr.Compare) {
		if r.Shaped[p].Reset {
			input = append(input, resetRules(p)...)
		} else {
			input = append(input, append(matchSource(p), &expr.Counter{}, queueTarget()))
		}
	}
	output := append([][]expr.Any{acceptPort(0, controlPort)}, powerOutput...)
	for _, p := range r.Mute {
		output = append(output, append(slices.Concat(matchDestination(p), matchAllButUDP()), cutVerdict(r, p)))
	}
	return [3][][]expr.Any{cutRules(), input, output}
}

// cutVerdict returns the verdict on the packets of a peer that is cut off.
func cutVerdict(r agent.Rules, peer netip.Addr) *expr.Verdict {
	if slices.Contains(r.BothWays, peer) {
		return &expr.Verdict{Kind: expr.VerdictDrop}
	}
	return &expr.Verdict{Kind: expr.VerdictJump, Chain: cutChain}
}

// resetRules returns two rules that reset TCP connections with the peer. The first lets the peer's resets
// (RST) in, so that our end closes. The second answers all other segments with a reset, so that the peer's
// end closes.
func resetRules(peer netip.Addr) [][]expr.Any {
	const rst = 0x04
	tcp := append(matchSource(peer), matchProtocol(unix.IPPROTO_TCP)...)
	return [][]expr.Any{
		append(slices.Concat(tcp, matchAnyFlag(rst)), &expr.Verdict{Kind: expr.VerdictAccept}),
		append(tcp, &expr.Reject{Type: unix.NFT_REJECT_TCP_RST}),
	}
}

func matchAllButUDP() []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte{unix.IPPROTO_UDP}},
	}
}

func matchProtocol(protocol byte) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{protocol}},
	}
}

// matchAnyFlag matches TCP segments that have one of the given flags.
func matchAnyFlag(flags byte) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 13, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{flags}, Xor: []byte{0}},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte{0}},
	}
}

// matchSource and matchDestination match packets by IPv4 address. See RFC 791, §3.1, for the offsets.
func matchSource(peer netip.Addr) []expr.Any      { return matchAddress(12, peer) }
func matchDestination(peer netip.Addr) []expr.Any { return matchAddress(16, peer) }

func matchAddress(offset uint32, peer netip.Addr) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: 4},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: peer.AsSlice()},
	}
}

// acceptPort returns a rule that accepts TCP packets with the given port number. offset is the port's
// position in the TCP header: 0 for the source port, 2 for the destination port.
func acceptPort(offset uint32, number uint16) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 2},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: bigEndian(number)},
		&expr.Verdict{Kind: expr.VerdictAccept},
	}
}

// queueTarget returns an expression that sends packets to the shaper's queue. If no process is reading the
// queue, the packets pass through.
//
// It uses the xtables NFQUEUE target, because some kernels lack nftables' own queue statement
// (CONFIG_NFT_QUEUE).
func queueTarget() expr.Any {
	const bypass = 1
	info := xt.Unknown(binary.NativeEndian.AppendUint16(nil, queueNumber))
	info = binary.NativeEndian.AppendUint16(info, 1) // number of queues
	info = binary.NativeEndian.AppendUint16(info, bypass)
	info = binary.NativeEndian.AppendUint16(info, 0) // padding
	return &expr.Target{Name: "NFQUEUE", Rev: 3, Info: &info}
}

// cutRules returns the rules of the chain "cut". They accept bare acknowledgements, which are TCP ACKs
// without data, and drop everything else.
//
// A segment has no data if the packet is exactly as long as its headers. nftables cannot do the arithmetic
// for that comparison, so there is one rule for each possible length of a TCP header.
func cutRules() [][]expr.Any {
	var rules [][]expr.Any
	for words := uint16(5); words <= 15; words++ {
		rules = append(rules, bareAcknowledgement(words))
	}
	return append(rules, []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}})
}

// bareAcknowledgement returns a rule that accepts TCP ACKs without data. Each rule covers one TCP header
// length, given in 32-bit words.
//
// The rule also accepts a SYN-ACK. It does not match a plain SYN, a FIN or an RST.
func bareAcknowledgement(words uint16) []expr.Any {
	const (
		fin, rst, ack  = 0x01, 0x04, 0x10
		ipHeaderLength = 20 // a packet with IP options does not match, and is dropped
	)
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		// RFC 791, §3.1: the total length of the packet.
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 2, Len: 2},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: bigEndian(ipHeaderLength + 4*words)},
		// RFC 9293, §3.1: the data offset (4 bits), reserved bits (4) and flags (8).
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 12, Len: 2},
		&expr.Bitwise{
			SourceRegister: 1,
			DestRegister:   1,
			Len:            2,
			Mask:           bigEndian(0xf000 | fin | rst | ack),
			Xor:            bigEndian(0),
		},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: bigEndian(words<<12 | ack)},
		&expr.Verdict{Kind: expr.VerdictAccept},
	}
}

func bigEndian(v uint16) []byte { return binary.BigEndian.AppendUint16(nil, v) }
