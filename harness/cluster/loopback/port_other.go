//go:build !linux || portable

package loopback

import (
	"fmt"
	"net"
)

// Port is a TCP port of 127.0.0.1 for one node. It must stay free while the node is down, so that the node
// can restart on it. On Linux we can reserve the port (see port_linux.go). Here we rely on a convention: a run
// claims port N by holding the UDP port N+claimOffset until the run ends. Other runs skip N if they cannot get that.
type Port struct {
	claim  net.PacketConn
	number int
}

// claimOffset puts the claims above all ports that nodes are given, since a node may use its number for UDP too.
const claimOffset = 1 << 15

// reserve fails if the port is in use, or claimed by any run.
func reserve(number int) (Port, error) {
	claim, err := net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", number+claimOffset))
	if err != nil {
		return Port{}, err
	}
	p := Port{claim, number}
	free, err := net.Listen("tcp", p.String())
	if err != nil {
		p.Release()
		return Port{}, err
	}
	_ = free.Close()
	return p, nil
}

// Release ends the reservation.
func (p Port) Release() { _ = p.claim.Close() }
