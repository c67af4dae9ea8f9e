//go:build linux && !portable

package world

import (
	"bytes"
	"net/netip"
	"strings"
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

// queriedName returns the name in the first question of a DNS query, without the domain that resolv.conf adds.
// See RFC 1035, §4.1.2.
func queriedName(query []byte) string {
	const headerBytes = 12
	var labels []string
	for rest := query[min(headerBytes, len(query)):]; len(rest) > 0 && rest[0] != 0 && int(rest[0]) < len(rest); {
		end := 1 + int(rest[0])
		labels = append(labels, string(rest[1:end]))
		rest = rest[end:]
	}
	return strings.TrimSuffix(strings.Join(labels, "."), ".invalid")
}
