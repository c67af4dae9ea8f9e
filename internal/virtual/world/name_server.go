//go:build linux && !portable

package world

import (
	"bytes"
	"net/netip"
)

// nameServer is the address in each host's resolv.conf. The world answers there that no name exists, because the hosts
// are in /etc/hosts. Turning DNS off in nsswitch.conf instead would also disable a program's own resolvers.
var nameServer = netip.MustParseAddrPort("127.0.0.53:53")

// denyName turns a DNS query into the answer NXDOMAIN. See RFC 1035, §4.1.1.
func denyName(query []byte) []byte {
	const response, recursionAvailable, nameError = 0x80, 0x80, 3
	answer := bytes.Clone(query)
	if len(answer) >= 4 {
		answer[2] |= response
		answer[3] = recursionAvailable | nameError
	}
	return answer
}
