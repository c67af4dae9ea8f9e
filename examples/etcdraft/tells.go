package etcdraft

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"senkei/machine"
)

// tells is what the node reports about itself. It is optional: without it, only clients judge the node.
type tells struct {
	now     machine.Status
	changed bool
}

// begin tells what the disk held.
func (t *tells) begin(n *Node, hard pb.HardState) {
	t.now = machine.Status{Term: hard.Term, Vote: n.name(hard.Vote), Commit: hard.Commit, Log: []machine.Entry{{Term: 1}}}
	entries, err := n.storage.Entries(2, n.last+1, 1<<40)
	if n.last > 1 {
		must(err)
		t.now.Log = append(t.now.Log, told(entries)...)
	}
	t.changed = true
}

// learn takes in what a Ready says.
func (t *tells) learn(n *Node, ready *raft.Ready) {
	if ready.SoftState != nil {
		t.now.Leader, t.changed = n.name(ready.SoftState.Lead), true
	}
	if h := ready.HardState; !raft.IsEmptyHardState(h) {
		t.now.Term, t.now.Vote, t.now.Commit, t.changed = h.Term, n.name(h.Vote), h.Commit, true
	}
	if len(ready.Entries) > 0 {
		first := ready.Entries[0].Index
		if t.now.Log == nil {
			t.now.First = first
		}
		t.now.Log = append(t.now.Log[:first-max(t.now.First, 1)], told(ready.Entries)...)
		t.changed = true
	}
}

func told(entries []pb.Entry) []machine.Entry {
	all := make([]machine.Entry, len(entries))
	for i, e := range entries {
		all[i] = machine.Entry{Term: e.Term, Data: e.Data}
	}
	return all
}

// status returns what has changed since it was last asked, or nil.
func (t *tells) status() *machine.Status {
	if !t.changed {
		return nil
	}
	s := t.now
	t.now.First, t.now.Log, t.changed = 0, nil, false
	return &s
}

// send sends the messages of a Ready.
func (n *Node) send(ready *raft.Ready, a *machine.Answer) {
	for _, m := range ready.Messages {
		s := machine.Send{To: n.name(m.To), Data: marshal(&m), Kind: m.Type.String(), Term: m.Term}
		s.Text = fmt.Sprintf("term %d, after entry %d, %d entries, commit %d", m.Term, m.Index, len(m.Entries), m.Commit)
		switch m.Type {
		case pb.MsgVote:
			s.Vote = n.name(n.id)
		case pb.MsgVoteResp:
			if !m.Reject {
				s.Vote = s.To
			}
		case pb.MsgPreVote, pb.MsgPreVoteResp:
			s.Term = 0 // it speaks of a term that nobody has entered
		}
		a.Send = append(a.Send, s)
	}
}
