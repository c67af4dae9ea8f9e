package invariants

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

var readOfK = replica.Request{ID: 7, Read: &replica.Read{Query: kv.Query{Key: "k"}}}

func (s *scriptedServer) answerRead() {
	s.step(replica.Reply{ID: 7, Result: s.store.Read(kv.Query{Key: "k"})})
}

// watch has a client of n1 watch for changes after entry 3.
func (s *scriptedCluster) watch(key string) {
	s.n1.request(replica.Request{ID: 8, Watch: &kv.Watch{Query: kv.Query{Key: key}, After: 3}})
}

// campaign has n3 ask for votes in term 3 with a log that ends at an entry of term 2.
func (s *scriptedCluster) campaign(last uint64) {
	s.n2.step(s.n2.message(raft.Message{Type: raft.PreVoteReply, Term: 3, To: "n3"}))
	s.n3.enter(3, "n3")
	s.n3.step(s.n3.message(raft.Message{Type: raft.Vote, Index: last, LogTerm: 2}))
}

// warningCases are harmless violations, and legal steps that resemble them.
var warningCases = []struct {
	act, invariant string // invariant is empty for a legal step
	do             func(*scriptedCluster)
}{
	{"a leader drops an entry that nobody has", "I21", func(s *scriptedCluster) {
		s.n1.write(put(2).at(4, 2))
		s.n1.status.LastIndex = 3
		s.n1.step()
	}},
	{"a follower drops one", "", func(s *scriptedCluster) {
		s.n1.write(put(2).at(4, 2))
		s.n2.write(put(2).at(4, 2))
		s.n2.status.LastIndex = 3
		s.n2.step()
	}},
	{"a vote for a shorter log", "I22", func(s *scriptedCluster) {
		s.campaign(2)
		s.n2.enter(3, "n3")
	}},
	{"a vote for an equal log", "", func(s *scriptedCluster) {
		s.campaign(3)
		s.n2.enter(3, "n3")
	}},
	{"a candidate that has asked nobody", "D23", func(s *scriptedCluster) { s.n2.enter(3, "n2") }},
	{"a candidate that another one has encouraged", "", func(s *scriptedCluster) {
		s.n3.step(s.n3.message(raft.Message{Type: raft.PreVoteReply, Term: 3, To: "n2"}))
		s.n2.enter(3, "n2")
	}},
	{"a candidate that was refused", "D23", func(s *scriptedCluster) {
		s.n3.step(s.n3.message(raft.Message{Type: raft.PreVoteReply, To: "n2", Refused: true}))
		s.n2.enter(3, "n2")
	}},
	{"a candidate that the leader has asked", "", func(s *scriptedCluster) {
		s.n1.step(s.n1.message(raft.Message{Type: raft.TimeoutNow, To: "n2"}))
		s.n2.enter(3, "n2")
	}},
	{"a candidate that the leader of an earlier term has asked", "D23", func(s *scriptedCluster) {
		s.n1.step(s.n1.message(raft.Message{Type: raft.TimeoutNow, To: "n2"}))
		s.n2.enter(4, "n2")
	}},
	{"a read that nobody has confirmed", "I24", func(s *scriptedCluster) {
		s.n1.request(readOfK)
		s.n1.answerRead()
	}},
	{"a read that an answer from before it confirms", "I24", func(s *scriptedCluster) {
		s.n1.step(s.n1.message(raft.Message{Type: raft.Append, To: "n2", Round: 1}))
		s.n1.request(readOfK)
		s.n2.step(s.n2.message(raft.Message{Type: raft.AppendReply, To: "n1", Round: 1}))
		s.n1.answerRead()
	}},
	{"a read that a majority has confirmed", "", func(s *scriptedCluster) {
		s.n1.request(readOfK)
		s.n2.step(s.n2.message(raft.Message{Type: raft.AppendReply, To: "n1", Round: 1}))
		s.n1.answerRead()
	}},
	{"a read by lease", "", func(s *scriptedCluster) {
		r := readOfK
		r.Read = &replica.Read{Query: r.Read.Query, Consistency: replica.Lease}
		s.n1.request(r)
		s.n1.answerRead()
	}},
	{"a read by lease after another server was asked to take over", "I24", func(s *scriptedCluster) {
		s.n1.step(s.n1.message(raft.Message{Type: raft.TimeoutNow, To: "n2"}))
		r := readOfK
		r.Read = &replica.Read{Query: r.Read.Query, Consistency: replica.Lease}
		s.n1.request(r)
		s.n1.answerRead()
	}},
	{"a watch that is not told of a change", "D35", func(s *scriptedCluster) {
		s.watch("k")
		s.n1.request(replica.Request{ID: 2, Command: put(2).command})
		s.commit4(put(2))
	}},
	{"a watch that is told", "", func(s *scriptedCluster) {
		s.watch("k")
		s.n1.request(replica.Request{ID: 2, Command: put(2).command})
		s.n1.write(put(2).at(4, 2))
		s.n2.write(put(2).at(4, 2))
		s.n1.reach(4, replica.Reply{
			ID:     8,
			Result: kv.Result{Code: kv.Done, Revision: 4, Events: []kv.Event{{Key: "k", Value: "v", Revision: 4}}},
		})
	}},
	{"a watch of another key", "", func(s *scriptedCluster) {
		s.watch("other")
		s.n1.request(replica.Request{ID: 2, Command: put(2).command})
		s.commit4(put(2))
	}},
	{"a command that was refused for certain and committed", "I32", func(s *scriptedCluster) {
		nameless := put(2)
		nameless.command.Client, nameless.command.Seq = "", 0
		s.n1.request(replica.Request{ID: 2, Command: nameless.command})
		s.n1.step(replica.Reply{ID: 2, Err: &replica.Error{Code: replica.Overloaded, Definite: true}})
		s.commit4(nameless)
	}},
	{"a command that nobody asked for", "I32", func(s *scriptedCluster) { s.commit4(put(2)) }},
	{"a command that was asked for once and committed twice", "I32", func(s *scriptedCluster) {
		s.n1.request(replica.Request{ID: 2, Command: put(2).command})
		s.commit4(put(2))
		s.n1.write(put(2).at(5, 2))
		s.n2.write(put(2).at(5, 2))
		s.n1.reach(5)
	}},
	{"a command that was asked for", "", func(s *scriptedCluster) {
		s.n1.request(replica.Request{ID: 2, Command: put(2).command})
		s.commit4(put(2))
	}},
}

func TestChecksContinueAfterWarning(t *testing.T) {
	for _, d := range warningCases {
		t.Run(d.act, func(t *testing.T) {
			s := newScriptedCluster(t)
			s.ledger.warning, s.ledger.difference = nil, nil // the scripted election skips steps
			d.do(s)
			require.Nil(t, s.ledger.Broken())
			v := cmp.Or(s.ledger.Slight(), s.ledger.Difference())
			if d.invariant == "" {
				require.Nil(t, v, "%v", v)
				return
			}
			require.NotNil(t, v, "nothing is broken")
			require.Equal(t, d.invariant, v.Invariant, "%v", v)
			s.n2.status.Commit = 2
			s.n2.step()
			require.Equal(t, "I7", s.ledger.Broken().Invariant)
		})
	}
}
