//go:build !linux || portable

package local

import (
	"fmt"
	"math/rand/v2"
	"net"
)

// port is a TCP port of 127.0.0.1 for one node. It must stay free while the node is down, so that the node
// can restart on it. On Linux we can reserve the port (see port_linux.go). Here we rely on two conventions:
//   - The port number is below 32768, so the kernel does not hand it out as an ephemeral port.
//   - A run claims port N by listening on port N+1 until the run ends. Other runs skip N if they cannot
//     listen on N+1.
type port struct {
	claim  net.Listener
	number int
}

const (
	portFirst, portLast = 20000, 29999
	portTries           = 1000
)

// reservePort finds a port that is free, and claims it for this run.
func reservePort() (port, error) {
	var err error
	for range portTries {
		p := port{number: portFirst + 2*rand.IntN((portLast-portFirst)/2)}
		p.claim, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", p.number+1))
		if err != nil {
			continue
		}
		var free net.Listener
		free, err = net.Listen("tcp", p.String())
		if err == nil {
			return p, free.Close()
		}
		p.release()
	}
	return port{}, fmt.Errorf("reserve a port: %w", err)
}

func (p port) String() string { return fmt.Sprintf("127.0.0.1:%d", p.number) }

func (p port) release() { _ = p.claim.Close() }
