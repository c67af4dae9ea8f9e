package agent

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"

	"senkei/harness/cluster"
)

// This file defines the JSON messages that Client sends and Handler receives. The agent is a separate executable, which
// may come from a different build than the harness, so the JSON names must stay stable. A link test measures one link:
// one agent sends numbered packets, and another agent reports which of them arrived.

const (
	// Port is the agent's default TCP control port. The next port is its UDP and TCP port for link tests.
	Port = 7070
	// PortEnv names the environment variable that replaces Port, so that the store may use both default ports.
	PortEnv = "SENKEI_AGENT_PORT"
	// TokenEnv names the environment variable that holds the bearer token.
	TokenEnv = "SENKEI_AGENT_TOKEN"
	// MaxPeers is how many peers an agent is designed to handle. A Rules value may hold up to 3*MaxPeers
	// addresses, because one peer can be in Rules.Cut, Rules.Mute and Rules.Shaped.
	MaxPeers = 64
)

// Rules is the complete set of network faults that an agent applies.
type Rules struct {
	// The addresses to cut off. The agent drops packets that come from an address in Cut, and packets that
	// go to an address in Mute. Mute spares UDP, whose sender would get an error, so its receiver must drop that.
	//
	// Two kinds of packet pass: those of the agent's control port, and TCP acknowledgements without data, which
	// the opposite direction needs.
	Cut  []netip.Addr `json:"cut,omitempty"`
	Mute []netip.Addr `json:"mute,omitempty"`
	// BothWays lists the addresses of Cut and Mute whose opposite direction is cut too, here or by another agent.
	// Their acknowledgements are dropped as well, and with them TCP's keep-alives.
	BothWays []netip.Addr `json:"both_ways,omitempty"`
	// Shaped says, by source address, how to degrade incoming traffic, for example by delaying or losing
	// packets.
	Shaped map[netip.Addr]cluster.Traffic `json:"shaped,omitempty"`
	// Power applies to all packets but the agent's own.
	Power Power `json:"power,omitempty"`
}

// Power is the stage of a power cut.
type Power string

const (
	// PowerOn is the normal state.
	PowerOn Power = ""
	// PowerFailing holds while the node's programs are being killed. Data passes, but nothing that ends or refuses a
	// connection.
	PowerFailing Power = "failing"
	// PowerOff drops all packets, and discards the connections that the programs have left.
	PowerOff Power = "off"
)

// maxBodyBytes limits a request or response body. It leaves ample room for a Rules value that names the maximum
// number of peers.
const maxBodyBytes = 64 << 10

// decode reads exactly one JSON value.
func decode(r io.Reader, into any) error {
	body, err := io.ReadAll(io.LimitReader(r, maxBodyBytes+1))
	if err != nil {
		return fmt.Errorf("read the body: %w", err)
	}
	if len(body) > maxBodyBytes {
		return fmt.Errorf("the body is longer than %d bytes", maxBodyBytes)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return fmt.Errorf("the body is malformed: %w", err)
	}
	return nil
}

// decodeRules reads and validates rules, and returns them in normal form.
func decodeRules(r io.Reader) (Rules, error) {
	var rules *Rules
	if err := decode(r, &rules); err != nil {
		return Rules{}, err
	}
	if rules == nil { // a missing body must not heal every link
		return Rules{}, fmt.Errorf("the body holds no rules")
	}
	all := slices.Concat(rules.Cut, rules.Mute, slices.Collect(maps.Keys(rules.Shaped)))
	if len(all) > 3*MaxPeers {
		return Rules{}, fmt.Errorf("%d peers are more than %d", len(all), 3*MaxPeers)
	}
	for _, p := range all {
		if !p.Is4() {
			return Rules{}, fmt.Errorf("%q is not an IPv4 address", p)
		}
	}
	return rules.normalize(), nil
}

// normalize returns r in normal form: lists sorted and deduplicated, and empty fields nil.
func (r Rules) normalize() Rules {
	r.Cut, r.Mute, r.BothWays = sortedSet(r.Cut), sortedSet(r.Mute), sortedSet(r.BothWays)
	if len(r.Shaped) == 0 {
		r.Shaped = nil
	}
	return r
}

func sortedSet(peers []netip.Addr) []netip.Addr {
	return slices.Compact(slices.SortedFunc(slices.Values(peers), netip.Addr.Compare))
}

// A Send request tells an agent to send test packets to another agent.
type Send struct {
	To      netip.Addr `json:"to"`
	Session uint64     `json:"session"` // unique to each test
	Packets int        `json:"packets"`
	Bytes   int        `json:"bytes"`
	OverMS  int        `json:"over_ms"` // spread the packets over this time; 0 sends them in a burst
}

// A Dial request tells an agent to open a TCP connection to another agent.
type Dial struct {
	To     netip.Addr `json:"to"`
	WaitMS int        `json:"wait_ms"` // connection timeout
}

// Hear is the request "tell me which test packets you have received". It ends a test of the network link
// between two agents, and goes to the agent at the receiving end.
type Hear struct {
	Session uint64 `json:"session"`
	Packets int    `json:"packets"` // how many to wait for
	Bytes   int    `json:"bytes"`   // size of each packet
	WaitMS  int    `json:"wait_ms"` // give up after this long without a packet
}
