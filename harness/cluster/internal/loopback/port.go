// Package loopback reserves TCP ports of 127.0.0.1. A node keeps its port while it is down and nothing listens there,
// so that its clients are refused, and reach nobody else.
package loopback

import (
	"fmt"
	"math/rand/v2"
)

// The nodes' ports lie below the ephemeral range, from which the kernel takes source ports and Docker takes the ports
// that it publishes. Either could otherwise occupy the port of a node that is down.
const (
	portFirst, portLast = 20000, 29999
	portTries           = 1000
)

// Reserve finds a free port with an even number, and reserves it for this run.
func Reserve() (p Port, err error) {
	for range portTries {
		p, err = reserve(portFirst + 2*rand.IntN((portLast-portFirst)/2))
		if err == nil {
			return p, nil
		}
	}
	return Port{}, fmt.Errorf("reserve a port: %w", err)
}

// String returns the address, as host:port.
func (p Port) String() string { return fmt.Sprintf("127.0.0.1:%d", p.number) }
