package scaffold

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/internal/scaffold/gosource"
)

// This file drafts the ports of a store that is written for one machine. Each port is then a list with a number for
// each node, which makes a simulation connect the nodes at localhost.

// The number of nodes in a draft unless the store fixes another, and the most that a description can have.
const defaultNodes, nodesMax = 3, 9

// fixedPorts returns the lists of ports that the server's configuration file or source fixes. All have the same length,
// and no number occurs twice. p.config and p.ids must be set.
func (p *startPlan) fixedPorts() (lists []gosource.PortList) {
	candidates := portsInConfig(strings.Join(p.config.texts, "\n"))

	// If the server takes a list of nodes, one in its source is only a default.
	if len(candidates) == 0 && p.find(memberList) == nil && !p.joins() {
		candidates = p.program.PortLists
	}

	var used []int
	for _, list := range candidates {
		if list.Base != 0 {
			if !list.IsCounted && (p.find(nodeID) == nil || p.ids == byName) {
				continue
			}
			first := list.Base
			if !list.IsCounted && p.ids == fromOne {
				first += list.Step
			}
			list.Ports = spacedPorts(first, list.Step, defaultNodes)
		}

		all := slices.Concat(used, list.Ports)
		slices.Sort(all)
		areDistinct := len(slices.Compact(slices.Clone(all))) == len(all)
		fits := slices.Max(all) <= math.MaxUint16 && len(list.Ports) <= nodesMax &&
			(len(lists) == 0 || len(list.Ports) == len(lists[0].Ports))
		if areDistinct && fits {
			lists, used = append(lists, list), all
		}
	}
	return lists
}

func spacedPorts(first, step, count int) (ports []int) {
	for i := range count {
		ports = append(ports, first+i*step)
	}
	return ports
}

var (
	// configToken matches, in a configuration file, either an address on this machine, or a key with a number, or any
	// other key. It captures the address's port, the key and the number.
	configToken = regexp.MustCompile(`(?m)(?:(?:\w+://)?(?:localhost|127\.0\.0\.1|0\.0\.0\.0)|^|[\s=,]"?):(\d{4,5})\b|` +
		`([A-Za-z][\w-]*)["']?[ \t]*[:=](?:[ \t]*["']?(\d{4,5})\b)?`)
	localHost   = regexp.MustCompile(`localhost|127\.0\.0\.1`)
	clientEntry = regexp.MustCompile(`(?im)^.*[:=][ \t]*["']?client\b.*$`)
	anyDigit    = regexp.MustCompile(`\d`)
)

// portsInConfig returns the ports on this machine that a configuration file lists, grouped by their keys. It leaves out
// a key with only one port, which says nothing of the other nodes.
func portsInConfig(text string) (lists []gosource.PortList) {
	var key string
	for _, match := range configToken.FindAllStringSubmatch(clientEntry.ReplaceAllString(text, ""), -1) {
		number := match[1]
		if match[2] != "" {
			key = anyDigit.ReplaceAllString(match[2], "") // node1 and node2 are entries of one list
			if hasSuffix(key, "port") && localHost.MatchString(text) {
				number = match[3]
			}
		}
		port, err := strconv.ParseUint(number, 10, 16)
		if err != nil || port == 0 {
			continue
		}

		i := slices.IndexFunc(lists, func(list gosource.PortList) bool { return list.Name == key })
		if i < 0 {
			i, lists = len(lists), append(lists, gosource.PortList{Name: key})
		}
		lists[i].Ports = append(lists[i].Ports, int(port))
		slices.Sort(lists[i].Ports)
		lists[i].Ports = slices.Compact(lists[i].Ports)
	}
	return slices.DeleteFunc(lists, func(list gosource.PortList) bool { return len(list.Ports) < 2 })
}

// nodeCount returns the number of nodes in the draft.
func (p *startPlan) nodeCount() int {
	if len(p.fixed) > 0 {
		return len(p.fixed[0].Ports)
	}
	return defaultNodes
}

// sharesLocalhost reports whether the nodes find each other at localhost, so that each port is a list.
func (p *startPlan) sharesLocalhost() bool {
	return p.constantPort == 0 && (len(p.fixed) > 0 || p.program.UsesLocalhost || p.members.hasBarePorts)
}

// adoptConstantPort takes the server's only listener for the clients', if the source fixes its port. It does not if
// anything else could tell the server where to listen: a library may open that port, and the constant one serve a profiler.
func (p *startPlan) adoptConstantPort() {
	port := p.program.ConstantPort
	findsOwnEntry := p.find(nodeID) != nil && p.find(memberList) != nil && !p.members.omitsOwnNode
	if port == 0 || p.program.Listeners != 1 || len(p.fixed) > 0 || p.config.examples != nil || findsOwnEntry {
		return
	}

	// A setting with that port as its default has no effect.
	effective := slices.DeleteFunc(slices.Clone(p.known), func(k knownSetting) bool {
		return k.meaning == listenAddress && strings.HasSuffix(k.Default, fmt.Sprint(":", port))
	})
	if !slices.ContainsFunc(effective, func(k knownSetting) bool { return k.meaning == listenAddress }) {
		p.known, p.constantPort = effective, port
	}
}

// portStep returns the distance between the ports that a draft chooses for two nodes. It leaves room for a port that
// follows closely.
func (p *startPlan) portStep() int {
	if len(p.offsets) == 0 {
		return 1
	}
	distance := p.program.PortOffsets[0].Distance
	if distance = max(distance, -distance); distance < defaultNodes {
		return 10
	}
	return 1
}

// portLines returns the entries of the description's ports, and a comment on them.
func (p *startPlan) portLines() (entries []string, comment string) {
	if !p.sharesLocalhost() {
		for _, name := range p.ports {
			entries = append(entries, name+": "+cmp.Or(p.offsets[name], "0"))
		}
		if p.constantPort != 0 {
			entries[0] = fmt.Sprint("client: ", p.constantPort)
			return entries, "EDIT if wrong: the server's source fixes this port, so it cannot run as local processes"
		}
		if len(p.offsets) > 0 {
			return entries, "EDIT if wrong: the server works out one port from the other"
		}
		return entries, "by name; 0 lets Senkei choose the number"
	}

	names, numbers := p.nameFixedPorts()
	var used []int
	for _, list := range p.fixed {
		used = append(used, list.Ports...)
	}
	next := 8001
	for _, name := range names {
		if offset := p.offsets[name]; offset != "" {
			entries = append(entries, name+": "+offset)
			continue
		}
		for numbers[name] == nil {
			free := spacedPorts(next, p.portStep(), p.nodeCount())
			if !slices.ContainsFunc(free, func(port int) bool { return slices.Contains(used, port) }) {
				numbers[name] = free
			}
			next += 100
		}
		if len(p.offsets) > 0 { // the ports that follow from these are taken too
			for _, port := range numbers[name] {
				used = append(used, port, port+p.program.PortOffsets[0].Distance)
			}
		}
		entries = append(entries, name+": "+strings.ReplaceAll(fmt.Sprint(numbers[name]), " ", ", "))
	}

	if len(p.fixed) > 0 {
		return entries, "EDIT if wrong: each node's port at localhost. The store fixes them, so it needs --runtime sim"
	}
	return entries, "one for each node, because the server uses localhost"
}

// nameFixedPorts returns the names of all ports, and the numbers of those that are fixed.
func (p *startPlan) nameFixedPorts() (names []string, numbers map[string][]int) {
	names, numbers = slices.Clone(p.ports), map[string][]int{}
	if len(p.fixed) == 1 {
		numbers[p.peersPort] = p.fixed[0].Ports
		return names, numbers
	}

	// The clients' list is the one that is named so, or else one that is not named after the peers.
	client := slices.IndexFunc(p.fixed, func(list gosource.PortList) bool {
		return audienceOf(list.Name).isClients()
	})
	if client < 0 {
		client = max(0, slices.IndexFunc(p.fixed, func(list gosource.PortList) bool { return audienceOf(list.Name) != forPeers }))
	}
	for i, list := range p.fixed {
		name := fmt.Sprint("port", i+1)
		if i == client {
			name = "client"
		} else if numbers["peer"] == nil {
			name = "peer"
		}
		numbers[name] = list.Ports
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, numbers
}
