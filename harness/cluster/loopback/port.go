// Package loopback reserves TCP ports of 127.0.0.1. A node keeps its port while it is down and nothing listens there,
// so that its clients are refused, and reach nobody else.
package loopback

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"senkei/harness/cluster"
)

// The nodes' ports lie below the ephemeral range, from which the kernel takes source ports and Docker takes the ports
// that it publishes. Either could otherwise occupy the port of a node that is down. Of a group of ports, the highest
// lies in this range.
const (
	portFirst, portLast = 20000, 29999
	portTries           = 1000
)

// Reserve finds a free port, and reserves it for this run.
func Reserve() (Port, error) {
	group, err := reserveGroup([]int{0})
	if err != nil {
		return Port{}, err
	}
	return group[0], nil
}

// ReserveEach reserves a port for each of a node's ports, at the distances that they ask for.
func ReserveEach(ports []cluster.Port) ([]Port, error) {
	sets, err := reserveSets(ports, 1)
	return sets[0], err
}

// ReservePairs is like [ReserveEach], but also reserves a port for a proxy in front of each port.
//
// A proxy's port lies just below its target. So a list of the nodes' addresses sorts alike, whichever of them are
// those of proxies. That matters to a store that numbers its nodes by sorting the list.
func ReservePairs(ports []cluster.Port) (targets, proxies []Port, err error) {
	sets, err := reserveSets(ports, 2)
	return sets[0], sets[1], err
}

// reserveSets returns count sets of ports, each in the order of "ports". After an error, all sets are nil.
func reserveSets(ports []cluster.Port, count int) ([][]Port, error) {
	sets := make([][]Port, count)
	for i := range sets {
		sets[i] = make([]Port, len(ports))
	}

	var reserved []Port
	for _, base := range ports {
		if base.Base != "" {
			continue
		}

		members, offsets := cluster.PortGroup(ports, base)
		for range count - 1 {
			offsets = appendShifted(offsets, len(members))
		}
		group, err := reserveGroup(offsets)
		if err != nil {
			Release(reserved)
			return make([][]Port, count), err
		}

		reserved = append(reserved, group...)
		for i, p := range group {
			sets[i/len(members)][members[i%len(members)]] = p
		}
	}
	return sets, nil
}

// appendShifted appends a copy of the first size offsets, lowered by the least even number that keeps all distinct.
func appendShifted(offsets []int, size int) []int {
	shift := 2
	collides := func(offset int) bool { return slices.Contains(offsets, offset-shift) }
	for slices.ContainsFunc(offsets[:size], collides) {
		shift += 2
	}

	for _, offset := range offsets[:size] {
		offsets = append(offsets, offset-shift)
	}
	return offsets
}

// reserveGroup reserves one port at each of the offsets from some number.
func reserveGroup(offsets []int) (group []Port, err error) {
	for range portTries {
		// Even numbers leave the next port to a store that opens it without being told to.
		highest := portFirst + 2*rand.IntN((portLast-portFirst)/2)
		group, err = reserveAt(highest-slices.Max(offsets), offsets)
		if err == nil {
			return group, nil
		}
	}
	return nil, fmt.Errorf("reserve a port: %w", err)
}

// reserveAt reserves the port at each of the offsets from base, or none.
func reserveAt(base int, offsets []int) (group []Port, _ error) {
	for _, offset := range offsets {
		p, err := reserve(base + offset)
		if err != nil {
			Release(group)
			return nil, err
		}
		group = append(group, p)
	}
	return group, nil
}

// Release ends the reservations.
func Release(ports []Port) {
	for _, p := range ports {
		p.Release()
	}
}

// String returns the address, as host:port.
func (p Port) String() string { return fmt.Sprintf("127.0.0.1:%d", p.number) }
