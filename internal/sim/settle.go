package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file implements the last phase of a run, which package simulation calls the liveness phase. After the
// faults, a majority of the nodes is healed for good. These nodes are called the core. They must then make
// progress without the other nodes.

// Majority picks just enough nodes for the cluster to make progress. Pass them to [World.Settle], to test that
// a bare majority recovers without help from the other nodes.
//
// It takes nodes in the given order until they form a quorum, skipping any node whose disk is corrupt. It
// returns false if too few nodes are usable.
func (w *World) Majority(order []history.NodeID) ([]history.NodeID, bool) {
	var usable []history.NodeID
	for _, n := range order {
		if s := w.slot(n).server; !s.disk.corrupt {
			usable = append(usable, n)
		}
	}
	// Servers may disagree about the membership, so we need a quorum of every configuration that may be active.
	all := w.program.configurations()
	if w.Changing() {
		// The membership may be about to change, so we cannot know which nodes a future quorum will need. The only
		// safe answer is all the nodes.
		return usable, len(usable) == len(order) && w.isQuorum(usable, all)
	}
	for n := range usable {
		if w.isQuorum(usable[:n+1], all) {
			return usable[:n+1], true
		}
	}
	return usable, false
}

// isQuorum reports whether the given nodes are a majority of each of the given configurations, and will remain one
// whichever learners are promoted to voters.
//
// So a learner in nodes does not count as a vote, because it may never be promoted. A learner outside nodes
// counts as a vote against, because its promotion would raise the number of votes needed.
func (w *World) isQuorum(nodes []history.NodeID, all []raft.Configuration) bool {
	for _, c := range all {
		have, others := 0, 0
		for _, member := range c.Servers {
			on := w.byID[member.ID]
			if on.wiped || !slices.Contains(nodes, on.slot.node) {
				others++
			} else if !member.Learner {
				have++
			}
		}
		if have <= others {
			return false
		}
	}
	return true
}

// LeadsMajority reports whether the given nodes form a quorum. It consults the current leader only for the list of
// members, so despite the name, the leader need not be one of the nodes.
//
// The result is false if there is no leader, or if the members may be about to change (see [World.Changing]).
func (w *World) LeadsMajority(nodes []history.NodeID) bool {
	leader := w.currentLeader()
	return leader != nil && !w.Changing() && w.isQuorum(nodes, []raft.Configuration{leader.status.Configuration})
}

// Changing reports whether the simulator is waiting for the answer to one of its own administrative requests: a
// membership change, a leadership transfer, or the test write of [World.Write]. Until the answer comes, callers
// should assume that the members or the leader may change.
//
// Requests from the simulated careless administrator (Visitors.Operator) do not count.
func (w *World) Changing() bool {
	return slices.ContainsFunc(w.adminRequests, func(a *adminRequest) bool { return !a.done })
}

// Settle ends the fault phase of a run, so that the caller can check that a majority recovers by itself. core
// lists the nodes of that majority. Settle heals them, and the links between them, for good.
//
// To keep the remaining nodes from helping, Settle isolates each of them, and also kills half of them.
func (w *World) Settle(core []history.NodeID) error {
	ctx := context.Background()
	outside := slices.DeleteFunc(slices.Clone(w.opts.Nodes), func(n history.NodeID) bool {
		return slices.Contains(core, n)
	})
	w.availability.settled = true
	w.network.clear(len(w.slots))
	w.network.cfg.Loss, w.network.cfg.Duplicate, w.network.cfg.Reorder, w.network.cfg.Late = 0, 0, 0, 0
	w.network.cfg.Echo, w.opts.Clients.Loss = 0, 0
	for _, end := range w.endFaults {
		end()
	}
	var between []cluster.Link
	for i, n := range outside {
		for _, m := range w.opts.Nodes {
			if n != m {
				between = append(between, cluster.Link{From: n, To: m}, cluster.Link{From: m, To: n})
			}
		}
		w.trace.recordMoment(w.now, w.slot(n).server, "fault", "is cut off for good")
		if i%2 == 1 {
			if err := w.Kill(ctx, n); err != nil {
				return err
			}
		}
		w.reportCutOff(n)
	}
	if err := w.Cut(ctx, between); err != nil {
		return err
	}
	for _, n := range core {
		s := w.slot(n).server
		w.trace.recordMoment(w.now, s, "note", "is healed for good")
		s.disk.clearFaults()
		s.cpuPercent = 0
		s.clock.period = 0
		s.slot.clientLoss = cluster.ClientLoss{}
		s.disk.resume()
		s.clock.set(w.now, w.baseRate(s.slot), 0)
		if err := w.Resume(ctx, n); err != nil {
			return err
		}
	}
	for _, n := range core {
		if err := w.Restart(ctx, n); err != nil {
			return fmt.Errorf("%s cannot restart: %w", n, errors.Unwrap(err)) // err names the node too
		}
	}
	return nil
}

// Write sends a test write, to check that the cluster can commit. Reads cannot show that, because a cluster may
// answer reads and yet be unable to commit. The test write belongs to no client. It goes to the leader, and is
// retried until the timeout. Write then calls done with the outcome.
//
// For a user's node implementation (Options.Node), a membership change that changes nothing serves as the test
// write: the leader is asked to add itself. If that implementation does not support membership changes
// (Options.Changes), Write sends nothing and reports success.
func (w *World) Write(timeout time.Duration, done func(error)) {
	if w.opts.Node != nil && !w.opts.Changes {
		done(nil)
		return
	}
	end := w.now + timeout
	w.Do(func(context.Context) error {
		for w.now < end {
			if leader := w.currentLeader(); leader != nil {
				if err := w.submit(leader, w.program.commitProbe(leader), end); err == nil ||
					errors.Is(err, errStopped) {
					return err
				}
			}
			if err := w.sleep(pollInterval); err != nil {
				return err
			}
		}
		return errTimeout
	}, done)
}

func (p *referenceProgram) commitProbe(*server) clientRequest {
	return p.w.wrapRequest(replica.Request{Command: kv.Command{Op: kv.Put, Key: "written to the healed cluster"}})
}

// Disagreement describes how the given nodes still differ, or returns "" if they have converged. Pass it the
// nodes that [World.Settle] has healed. Nodes that are not members of the cluster are ignored.
//
// Nodes that run Senkei's own Raft implementation have converged when all of the following hold:
//   - One of them is the leader, and the others follow it.
//   - Their logs are fully committed and applied.
//   - Their states are equal.
//   - No request is open.
func (w *World) Disagreement(nodes []history.NodeID) string {
	return w.program.describeDivergence(nodes)
}

func (p *referenceProgram) describeDivergence(core []history.NodeID) string {
	w := p.w
	leader := w.currentLeader()
	if leader == nil || !slices.Contains(core, leader.slot.node) {
		return "no node leads"
	}
	want := leader.status
	if want.Commit != want.LastIndex || want.Applied != want.Commit {
		return fmt.Sprintf("the leader %s has applied %d and committed %d of %s",
			leader.id, want.Applied, want.Commit, textfmt.Count(int(want.LastIndex), "entry"))
	}
	for _, n := range core {
		s := w.slot(n).server
		if _, member := want.Configuration.Find(s.id); !member {
			continue
		}
		got := s.status
		switch {
		case s.process == nil:
			return fmt.Sprintf("%s is down", s.id)
		case got.Leader != want.ID || got.Term != want.Term:
			return fmt.Sprintf("%s follows %q in term %d, and not %s in term %d",
				s.id, got.Leader, got.Term, want.ID, want.Term)
		case got.Applied != want.Applied || got.LastIndex != want.LastIndex:
			return fmt.Sprintf("%s has applied %d of %s, and the leader %d",
				s.id, got.Applied, textfmt.Count(int(got.LastIndex), "entry"), want.Applied)
		case got.StateHash != want.StateHash:
			return fmt.Sprintf("%s and the leader %s hold different states at %d", s.id, want.ID, want.Applied)
		case got.Open > 0:
			text := fmt.Sprintf("%s has %s open", s.id, textfmt.Count(got.Open, "request"))
			if to := s.process.(*referenceIncarnation).view.Transferring; to != raft.None {
				text += fmt.Sprintf(", and is still handing its leadership over to %s", to)
			}
			return text
		}
	}
	return ""
}

// Members filters the given nodes down to those in the leader's configuration. If there is no leader, or if
// no node would be left, it returns the list unchanged.
func (w *World) Members(nodes []history.NodeID) []history.NodeID {
	leader := w.currentLeader()
	if leader == nil {
		return nodes
	}
	c := leader.status.Configuration
	members := slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool {
		_, member := c.Find(w.slot(n).server.id)
		return !member
	})
	if len(members) == 0 {
		return nodes // a user's node may report a wrong list of members
	}
	return members
}

// Leading returns the running, unpaused leader with the highest term, and that term. It returns zero
// values if there is none.
func (w *World) Leading() (history.NodeID, uint64) {
	leader := w.currentLeader()
	if leader == nil {
		return "", 0
	}
	return leader.slot.node, leader.status.Term
}

// Close cancels all waiting actions and stops the nodes. The World must not be used afterwards.
func (w *World) Close() error {
	w.StopActions()
	for _, s := range w.servers {
		if s.process != nil {
			s.process.end()
			s.process = nil
		}
	}
	return nil
}
