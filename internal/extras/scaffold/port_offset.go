package scaffold

import (
	"fmt"
	"regexp"
	"slices"
)

// This file drafts the ports of a server that is told one port, and works out another from it.

// assignOffset makes one of the ports "client" and "peer" follow from the other, if the server's source shows that. The
// ports that settings name must be assigned.
func (p *startPlan) assignOffset() {
	told := forAnyone // the audience of the port that the server is told
	for a, port := range p.portOf {
		if port == "peer" {
			return
		}
		if port == "client" {
			told = a
		}
	}

	hasUntoldPort := p.program.Listeners > max(1, len(p.portOf))
	if len(p.program.PortOffsets) != 1 || len(p.fixed) > 0 || !hasUntoldPort {
		return
	}
	offset := p.program.PortOffsets[0]
	derived := audienceOf(offset.Name)
	if derived == forMetrics {
		return
	}
	if !slices.Contains(p.ports, "peer") {
		p.ports = slices.Insert(p.ports, 1, "peer")
	}

	// Where no name says otherwise, the server is told the port at which its peers know it.
	if derived == forPeers || (told.isClients() && !derived.isClients()) {
		p.offsets = map[string]string{"peer": fmt.Sprintf("client%+d", offset.Distance)}
		p.peersPort = "client"
		if list := p.find(memberList); list != nil && len(p.portOf) > 0 && saysRaft.MatchString(list.Name+" "+list.Usage) {
			p.peersPort = "peer"
		}
		return
	}

	p.offsets = map[string]string{"client": fmt.Sprintf("peer%+d", offset.Distance)}
	p.peersPort = "peer"
	if p.portOf[told] != "" {
		p.portOf[told] = "peer"
	}
}

var saysRaft = regexp.MustCompile(`(?i)raft`)
