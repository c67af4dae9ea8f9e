package raft

// This file defines a configuration: the set of servers in a cluster, some of which vote (§6, thesis §4). A
// configuration is immutable, so a change returns a new one.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/node/limits"
)

// Configurations are stored in the log and in snapshots, and servers send each other both configurations and changes.
// The CBOR field numbers must therefore not change.

// Server is one member of a configuration.
type Server struct {
	ID ID `cbor:"1,keyasint"`
	// Addr is the host:port that the other servers dial. It is empty if they get the address from elsewhere,
	// such as their own settings.
	Addr string `cbor:"2,keyasint,omitempty"`
	// Learner marks a server that receives the log, but does not vote or count towards a majority (thesis §4.2.1). The
	// leader promotes a learner to a voter once the learner has caught up.
	Learner bool `cbor:"3,keyasint,omitempty"`
}

// Configuration is the set of servers that make up a cluster, in ascending order of ID. It must not be
// modified in place.
type Configuration struct {
	Servers []Server `cbor:"1,keyasint"`
}

// NewConfiguration returns a configuration of the given servers. They may be in any order, but their IDs must differ.
func NewConfiguration(servers ...Server) Configuration {
	c := Configuration{Servers: slices.Clone(servers)}
	slices.SortFunc(c.Servers, func(a, b Server) int { return cmp.Compare(a.ID, b.ID) })
	return c
}

// Find returns the server with this ID, and whether it is a member.
func (c Configuration) Find(id ID) (Server, bool) {
	i, found := slices.BinarySearchFunc(c.Servers, id, func(s Server, id ID) int { return cmp.Compare(s.ID, id) })
	if !found {
		return Server{}, false
	}
	return c.Servers[i], true
}

// Voter reports whether the server with this ID is a member that votes.
func (c Configuration) Voter(id ID) bool {
	s, member := c.Find(id)
	return member && !s.Learner
}

// Voters returns how many members vote.
func (c Configuration) Voters() int {
	n := 0
	for _, s := range c.Servers {
		if !s.Learner {
			n++
		}
	}
	return n
}

// Validate checks a configuration from a peer or a disk. It must have at most limits.ServersMax servers,
// with IDs that are ascending, not empty and not too long.
func (c Configuration) Validate() error {
	if len(c.Servers) > limits.ServersMax {
		return fmt.Errorf("%d servers, more than %d", len(c.Servers), limits.ServersMax)
	}
	for i, s := range c.Servers {
		switch {
		case len(s.ID) > limits.IDBytesMax || len(s.Addr) > limits.AddressBytesMax:
			return fmt.Errorf("server %d has a name or an address that is too long", i)
		case s.ID == None:
			return fmt.Errorf("server %d has no ID", i)
		case i > 0 && c.Servers[i-1].ID >= s.ID:
			return fmt.Errorf("server %q stands out of order or twice", s.ID)
		}
	}
	return nil
}

// ChangeKind is the kind of a Change.
type ChangeKind uint8

const (
	// AddServer adds a server as a learner. The leader promotes the learner to a voter once the learner has
	// caught up. If the server is already a member, only its address can change.
	AddServer ChangeKind = iota + 1
	// RemoveServer removes a server. Removing a non-member changes nothing.
	RemoveServer
	// promoteServer turns a learner into a voter.
	promoteServer
)

// Change is one step from a configuration to the next. It adds or removes at most one voter, so every majority of the
// old configuration overlaps every majority of the new one (thesis §4.1).
type Change struct {
	Kind   ChangeKind `cbor:"1,keyasint"`
	Server Server     `cbor:"2,keyasint"` // RemoveServer uses only the ID
}

// Validate checks that a change received from a client or a peer is well formed. The change must add or
// remove a server with a valid ID.
func (c Change) Validate() error {
	if c.Kind != AddServer && c.Kind != RemoveServer {
		return fmt.Errorf("unknown change %d", uint8(c.Kind))
	}
	return Configuration{Servers: []Server{c.Server}}.Validate()
}

// apply returns the configuration after the change, with its servers in order, and leaves c as it is. The constants
// of ChangeKind say what each change does.
func (c Configuration) apply(change Change) Configuration {
	var servers []Server
	for _, s := range c.Servers {
		if s.ID != change.Server.ID {
			servers = append(servers, s)
		}
	}
	held, member := c.Find(change.Server.ID)
	switch change.Kind {
	case AddServer:
		added := Server{ID: change.Server.ID, Addr: change.Server.Addr, Learner: !member || held.Learner}
		servers = append(servers, added)
	case promoteServer:
		held.Learner = false
		servers = append(servers, held)
	case RemoveServer:
	default:
		panic(fmt.Sprintf("raft: change %d", uint8(change.Kind)))
	}
	return NewConfiguration(servers...)
}

// String lists the servers' IDs, with learners in brackets, as in "n1 n2 [n3]".
func (c Configuration) String() string {
	names := make([]string, len(c.Servers))
	for i, s := range c.Servers {
		names[i] = string(s.ID)
		if s.Learner {
			names[i] = "[" + names[i] + "]"
		}
	}
	return strings.Join(names, " ")
}
