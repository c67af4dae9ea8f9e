package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file drafts the ports of a server: those that its settings name, and those that it works out from them.

// assignPorts gives a port to each audience that the server listens for.
func (p *startPlan) assignPorts(usesHTTP bool) {
	p.ports, p.portOf, p.peersPort = []string{"client"}, map[audience]string{}, "client"
	assign := func(port string, preferred ...audience) bool {
		for _, a := range preferred {
			isWanted := func(k knownSetting) bool { return k.meaning == listenAddress && k.audience == a }
			if p.portOf[a] == "" && slices.ContainsFunc(p.known, isWanted) {
				p.portOf[a] = port
				return true
			}
		}
		return false
	}

	// With both ports in the list of nodes, a server needs no setting for the clients' one.
	listsTwoPorts := p.members.twoPorts.fields != nil
	hasPeerPort := listsTwoPorts && assign("peer", forPeers)

	var hasClientPort bool
	if usesHTTP {
		hasClientPort = assign("client", forHTTP, forClients, forAnyone, forRPC, forPeers)
	} else {
		hasClientPort = assign("client", forClients, forRPC, forAnyone, forPeers, forHTTP)
	}

	// A server that opens more ports than it has settings for finds the other one in the list of nodes, by its ID.
	listsOwnNode := len(p.fixed) > 0 || (p.find(memberList) != nil && !p.members.omitsOwnNode)
	findsOwnEntry := p.find(nodeID) != nil && listsOwnNode
	hasPeerPort = hasPeerPort || assign("peer", forPeers, forAnyone, forRPC)
	if hasPeerPort || listsTwoPorts || (hasClientPort && findsOwnEntry && p.program.Listeners > len(p.portOf)) {
		p.ports, p.peersPort = append(p.ports, "peer"), "peer"
	}

	// The defaults of the remaining ports would collide among the nodes of one machine.
	for _, k := range p.known {
		if k.meaning == listenAddress && k.Default != "" && k.Default != "0" && p.portOf[k.audience] == "" {
			port := strings.Replace(string(k.audience), "client", "api", 1)
			p.portOf[k.audience], p.ports = port, append(p.ports, port)
		}
	}
}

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
