package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file simulates an administrator who removes, adds and replaces servers, and transfers the leadership. These
// operations take virtual time, so they must run in a task; see World.Do.
//
// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

const (
	// pollInterval is the polling interval during a membership change or transfer.
	pollInterval = 50 * time.Millisecond
	// leaveTimeout is the time allowed for removing a server or transferring the leadership. joinTimeout is
	// the time allowed for adding a server.
	leaveTimeout = 5 * time.Second
	joinTimeout  = 20 * time.Second
	noDeadline   = time.Hour // virtual time; far longer than a run
)

var errNoLeader = errors.New("no leader can be asked")

// Remove removes the nodes' servers from the cluster, one after the other.
func (w *World) Remove(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, w.program.leave)
}

func (p *referenceProgram) leave(s *server) error { return p.w.removeServer(s.id, leaveTimeout) }

// removeServer removes a server from the configuration. If the server is the leader, there is a 50% chance
// that it is first asked to transfer its leadership, to a peer of its own choice.
func (w *World) removeServer(id raft.ID, within time.Duration) error {
	d := rng(draw(w.seed, drawOperator, uint64(w.byID[id].number), 0, uint64(w.now)))
	handsOver := d.chance(5000)
	return w.pollLeader(within, func(leader *server, c raft.Configuration) *replica.Request {
		if _, member := c.Find(id); !member {
			return nil
		}
		if leader.id == id && handsOver {
			handsOver = false
			return &replica.Request{Transfer: &replica.Transfer{}}
		}
		return &replica.Request{Change: &raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: id}}}
	})
}

// Add adds the given nodes back to the cluster. It waits until each of them has become a voter.
func (w *World) Add(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, w.program.join)
}

func (p *referenceProgram) join(s *server) error { return p.w.addServer(s.id, joinTimeout) }

// addServer adds a server to the configuration, and waits until it is a voter.
func (w *World) addServer(id raft.ID, within time.Duration) error {
	return w.pollLeader(within, func(_ *server, c raft.Configuration) *replica.Request {
		if c.Voter(id) {
			return nil
		}
		return &replica.Request{Change: &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: id}}}
	})
}

// Transfer hands the leadership to a node's server.
func (w *World) Transfer(_ context.Context, to history.NodeID) error {
	return w.forEachServer([]history.NodeID{to}, func(s *server) error {
		return w.pollLeader(leaveTimeout, func(leader *server, _ raft.Configuration) *replica.Request {
			if leader == s {
				return nil
			}
			return &replica.Request{Transfer: &replica.Transfer{To: s.id}}
		})
	})
}

// Replace destroys each node's server and disk, and gives the node a blank server with a new ID. It then
// removes the old ID from the configuration and adds the new one.
//
// Replace returns an error instead if destroying a disk would leave too few intact disks, because no
// quorum-replicated store can survive that. A majority of the voters must keep an intact disk, in every
// configuration that may be active.
func (w *World) Replace(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(old *server) error {
		if w.isDiskNeeded(old) {
			return errors.New("too few disks would be left")
		}
		w.crash(old, true)
		old.wiped = true
		w.program.(*referenceProgram).checker.Wiped(old.id)
		w.trace.recordMoment(w.now, old, "fault", "is gone with its disk")
		s := w.addServerToSlot(old.slot, w.nextServerID(old.slot))
		if err := w.start(s); err != nil {
			return err
		}
		// Use no deadline. The old server is already gone, and if this call gave up, nothing else in the run
		// would finish the replacement.
		if err := w.removeServer(old.id, noDeadline); err != nil {
			return fmt.Errorf("remove %s: %w", old.id, err)
		}
		if err := w.addServer(s.id, noDeadline); err != nil {
			return fmt.Errorf("add %s: %w", s.id, err)
		}
		return nil
	})
}

// nextServerID returns the ID for a node's next server. For the node n3, the second server is n3b and the third is n3c.
func (w *World) nextServerID(st *slot) raft.ID {
	for letter := 'b'; ; letter++ {
		if id := raft.ID(string(st.node) + string(letter)); w.byID[id] == nil {
			return id
		}
	}
}

// isDiskNeeded reports whether the cluster needs the disk of s, because without it the voters with intact
// disks would not be a majority. During a membership change, servers may disagree about who the voters
// are, so it checks every Raft configuration that may be in use.
func (w *World) isDiskNeeded(s *server) bool {
	for _, c := range w.program.configurations() {
		lost, voters := 0, 0
		for _, member := range c.Servers {
			on := w.byID[member.ID]
			if member.Learner {
				continue
			}
			voters++
			if on == s || on.wiped || on.disk.corrupt {
				lost++
			}
		}
		if c.Voter(s.id) && lost > (voters-1)/2 {
			return true
		}
	}
	return false
}

// configurations returns every configuration that some server may be using, or may fall back to if its log is
// truncated.
//
// It reads them from the servers' disks. For each disk, it takes the latest applied configuration and any
// later ones in the log. A server cannot fall back any further, because an applied entry is never truncated.
func (p *referenceProgram) configurations() []raft.Configuration {
	var all []raft.Configuration
	for _, s := range p.w.servers {
		found, err := referenceStorageOf(s).Load()
		if s.wiped || err != nil {
			continue // ignore lost and corrupt disks
		}
		held := []raft.Configuration{found.Base.Configuration}
		for _, e := range found.Entries {
			if e.Configuration == nil {
				continue
			}
			if e.Index <= found.State.Applied {
				held = held[:0]
			}
			held = append(held, *e.Configuration)
		}
		all = append(all, held...)

		// A configuration takes effect before it reaches the disk.
		if s.process != nil {
			all = append(all, s.status.Configuration)
		}
	}
	return all
}

// pollLeader drives an administrative change until it is complete, or until the time limit "within" has
// passed.
//
// In each round it passes the current leader and its configuration to step, which returns the request to
// send to the leader, or nil if the change is complete. A round is skipped if there is no leader, or if the
// leader's configuration is not yet committed.
func (w *World) pollLeader(within time.Duration, step func(*server, raft.Configuration) *replica.Request) error {
	end := w.now + within
	var failure error
	for w.now < end {
		if leader := w.currentLeader(); leader != nil {
			if leader.status.ConfigurationIndex > leader.status.Commit {
				failure = errors.New("the leader's configuration is not committed yet")
			} else {
				r := step(leader, leader.status.Configuration)
				if r == nil {
					return nil
				}
				failure = w.submit(leader, w.wrapRequest(*r), end)
				if errors.Is(failure, errStopped) {
					return failure
				}
			}
		}
		if err := w.sleep(pollInterval); err != nil {
			return err
		}
	}
	return fmt.Errorf("not done within %v: %w", within, cmp.Or(failure, errNoLeader))
}

// currentLeader returns the running, unpaused leader with the highest term, or nil.
func (w *World) currentLeader() *server {
	var leader *server
	for _, st := range w.slots {
		s := st.server
		if s.process == nil || s.paused || s.status.Role != raft.Leader {
			continue
		}
		if leader == nil || s.status.Term > leader.status.Term {
			leader = s
		}
	}
	return leader
}

// adminRequest holds the outcome of a request that World.submit has sent, such as a membership change.
type adminRequest struct {
	done bool
	err  error
}

// wrapRequest wraps a replica.Request so that it can be submitted to a reference node.
func (w *World) wrapRequest(r replica.Request) clientRequest {
	return &referenceRequest{program: w.program.(*referenceProgram), request: r}
}

// submit sends q to s, and waits for the reply. It gives up when virtual time reaches "end". It must run in a
// task; see World.Do.
func (w *World) submit(s *server, q clientRequest, end time.Duration) error {
	on := &adminRequest{}
	w.adminRequests = append(slices.DeleteFunc(w.adminRequests, func(a *adminRequest) bool { return a.done }), on)
	w.deliverRequest(s, q, func(r reply) {
		on.done = true
		if r.err != nil {
			on.err = errors.New(string(r.err.Code))
		}
	})
	for !on.done {
		if w.now >= end {
			return errTimeout
		}
		if err := w.sleep(pollInterval / 5); err != nil {
			return err
		}
	}
	return on.err
}
