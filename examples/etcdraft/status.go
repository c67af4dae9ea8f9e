package etcdraft

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"senkei/machine"
)

// statusReporter accumulates the status that the node reports to the simulator. Reporting is optional:
// without it, the simulator checks only the clients' history. With it, the simulator also checks Raft's
// rules.
type statusReporter struct {
	current machine.Status
	changed bool
}

// reset initializes the status from the recovered state.
func (t *statusReporter) reset(n *Node, hard pb.HardState) {
	t.current = machine.Status{
		Term: hard.Term, Vote: n.name(hard.Vote), Commit: hard.Commit, Log: []machine.Entry{{Term: 1}},
	}
	entries, err := n.storage.Entries(2, n.last+1, 1<<40)
	if n.last > 1 {
		must(err)
		t.current.Log = append(t.current.Log, convertEntries(entries)...)
	}
	t.changed = true
}

// update updates the status from a Ready.
func (t *statusReporter) update(n *Node, ready *raft.Ready) {
	if ready.SoftState != nil {
		t.current.Leader, t.changed = n.name(ready.SoftState.Lead), true
	}
	if h := ready.HardState; !raft.IsEmptyHardState(h) {
		t.current.Term, t.current.Vote, t.current.Commit, t.changed = h.Term, n.name(h.Vote), h.Commit, true
	}
	if len(ready.Entries) > 0 {
		first := ready.Entries[0].Index
		if t.current.Log == nil {
			t.current.First = first
		}
		t.current.Log = append(t.current.Log[:first-max(t.current.First, 1)], convertEntries(ready.Entries)...)
		t.changed = true
	}
}

func convertEntries(entries []pb.Entry) []machine.Entry {
	all := make([]machine.Entry, len(entries))
	for i, e := range entries {
		all[i] = machine.Entry{Term: e.Term, Data: e.Data}
	}
	return all
}

// status returns the status if it has changed since the previous call, or nil otherwise. The Log field of the result
// holds only the entries that have changed.
func (t *statusReporter) status() *machine.Status {
	if !t.changed {
		return nil
	}
	s := t.current
	t.current.First = 0
	t.current.Log = nil
	t.changed = false
	return &s
}

// send sends the messages of a Ready.
//
// The simulator cannot decode them, so send also fills in the fields that the simulator needs to check Raft's
// rules. Term is the sender's term. Vote is the candidate that the sender has voted for: itself in a vote request,
// and the receiver in a reply that grants a vote.
func (n *Node) send(ready *raft.Ready, a *machine.Answer) {
	for _, m := range ready.Messages {
		s := machine.Send{To: n.name(m.To), Data: marshal(&m), Kind: m.Type.String(), Term: m.Term}
		s.Text = fmt.Sprintf("term %d, after entry %d, %d entries, commit %d",
			m.Term, m.Index, len(m.Entries), m.Commit)
		switch m.Type {
		case pb.MsgVote:
			s.Vote = n.name(n.id)
		case pb.MsgVoteResp:
			if !m.Reject {
				s.Vote = s.To
			}
		case pb.MsgPreVote, pb.MsgPreVoteResp:
			s.Term = 0 // report no term: a pre-vote may carry a term that its sender has not entered
		}
		a.Send = append(a.Send, s)
	}
}
