package sim

import (
	"errors"
	"fmt"
	"time"

	"senkei/history"
	"senkei/machine"
	"senkei/node/raft"
)

// userMembers tracks the cluster's membership when the nodes run a user's code. The simulator cannot read the
// configuration from their disks. It relies on the replies that it got when it asked to add or remove a node.
type userMembers struct {
	founding raft.Configuration
	current  map[raft.ID]membership
}

type membership uint8

const (
	memberJoined membership = iota
	memberLeft
	memberInDoubt // the outcome of the latest change is unknown
)

func newUserMembers(nodes []history.NodeID) userMembers {
	return userMembers{founding: configurationOf(nodes), current: map[raft.ID]membership{}}
}

func configurationOf[N ~string](nodes []N) raft.Configuration {
	servers := make([]raft.Server, 0, len(nodes))
	for _, n := range nodes {
		servers = append(servers, raft.Server{ID: raft.ID(n)})
	}
	return raft.NewConfiguration(servers...)
}

// configurations returns every configuration that the cluster may have. If a node's latest request to join or
// leave has an unknown outcome, the node may or may not be a member. Each such node doubles the number of
// configurations.
func (p *userProgram) configurations() []raft.Configuration {
	all := []raft.Configuration{{}}
	for _, s := range p.members.founding.Servers {
		known := p.members.current[s.ID]
		for i, c := range all {
			with := raft.NewConfiguration(append(c.Servers, s)...)
			switch known {
			case memberJoined:
				all[i] = with
			case memberInDoubt:
				all = append(all, with)
			}
		}
	}
	return all
}

func (p *userProgram) leave(s *server) error {
	return p.change(s, machine.Leave, memberLeft, leaveTimeout)
}
func (p *userProgram) join(s *server) error {
	return p.change(s, machine.Join, memberJoined, joinTimeout)
}

// change asks the current leader to add s (machine.Join) or to remove s (machine.Leave). It retries until it
// succeeds or runs out of time.
//
// If it succeeds, s gets the membership "to". Otherwise s is left as memberInDoubt, because the request may
// still have taken effect.
func (p *userProgram) change(s *server, f history.Func, to membership, within time.Duration) error {
	w, end, failure := p.w, p.w.now+within, errNoLeader
	p.members.current[s.id] = memberInDoubt
	for w.now < end {
		if leader := w.currentLeader(); leader != nil {
			w.trace.recordMoment(w.now, leader, "note", fmt.Sprintf("is asked to have %s %s", s.id, f))
			failure = w.submit(leader, userChangeRequest(f, s.id), end)
			switch {
			case failure == nil:
				p.members.current[s.id] = to
				return nil
			case errors.Is(failure, errStopped):
				return failure
			}
		}
		if err := w.sleep(pollInterval); err != nil {
			return err
		}
	}
	return fmt.Errorf("not done within %v: %w", within, failure)
}

func userChangeRequest(f history.Func, id raft.ID) clientRequest {
	return userRequest{history.Input{F: f, Key: string(id)}}
}

// commitProbe returns a harmless request that tests whether the cluster can still commit. The request is to add
// the leader as a member. That changes nothing, because the leader is a member already, but the cluster must
// commit it anyway.
func (p *userProgram) commitProbe(leader *server) clientRequest {
	return userChangeRequest(machine.Join, leader.id)
}

// describeMismatch compares the leader's list of members with the expected membership in m. It describes the
// first difference, or returns "" if there is none.
func (m *userMembers) describeMismatch(leader *server) string {
	if !leader.process.(*userIncarnation).hasMembers {
		return fmt.Sprintf("%s leads, but its status does not tell the members", leader.id)
	}
	for _, s := range m.founding.Servers {
		_, member := leader.status.Configuration.Find(s.ID)
		switch known := m.current[s.ID]; {
		case known == memberLeft && member:
			return fmt.Sprintf("%s leads and takes %s for a member, but has replied before that it left",
				leader.id, s.ID)
		case known == memberJoined && !member:
			return fmt.Sprintf("%s leads and does not take %s for a member, which never left or has joined again",
				leader.id, s.ID)
		}
	}
	return ""
}
