//go:build ignore

package net

import "os"

// The indexes of a simulated host's interfaces.
const (
	simLoopback = 1
	simEthernet = 2
)

// simInterfaces returns the interface with an index, or all if it is 0.
func simInterfaces(index int) []Interface {
	var found []Interface
	if index == 0 || index == simLoopback {
		found = append(found, Interface{
			Index: simLoopback, MTU: 65536, Name: "lo", Flags: FlagUp | FlagLoopback | FlagRunning,
		})
	}
	if index == 0 || index == simEthernet {
		found = append(found, Interface{
			Index: simEthernet, MTU: 1500, Name: "eth0", Flags: FlagUp | FlagBroadcast | FlagRunning,
			HardwareAddr: append(HardwareAddr{2, 0}, simHostIP().To4()...), // programs derive node IDs from it
		})
	}
	return found
}

// simInterfaceAddrs returns the addresses of an interface, or of all if it is nil.
func simInterfaceAddrs(ifi *Interface) []Addr {
	var found []Addr
	if ifi == nil || ifi.Index == simLoopback {
		found = append(found, &IPNet{IP: IPv4(127, 0, 0, 1), Mask: CIDRMask(8, 32)})
	}
	if ifi == nil || ifi.Index == simEthernet {
		found = append(found, &IPNet{IP: simHostIP(), Mask: CIDRMask(16, 32)})
	}
	return found
}

func simHostIP() IP {
	name, _ := os.Hostname()
	addresses, _ := lookupStaticHost(name)
	if len(addresses) == 0 { // the process is not a node
		return IPv4zero
	}
	return ParseIP(addresses[0])
}
