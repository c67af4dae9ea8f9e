package explore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
)

// voter returns a server that has granted a vote which its disk has not finished writing.
func voter(t *testing.T, x *explorer) effect {
	w := x.initialState()
	vote := raft.Message{Type: raft.Vote, From: "n1", To: "n2", Term: 1}
	e := x.act(x.servers.items[w.server[1]], input{kind: deliver, argument: x.internMessages([]raft.Message{vote})[0]})
	require.Len(t, e.next.writes, 1)
	return e
}

func TestVoteIsSentOnceDurable(t *testing.T) {
	x := newExplorer(Options{Nodes: 3}, faultHooks{})
	e := voter(t, x)
	require.Empty(t, e.sent)
	e = x.act(e.next, input{kind: finish})
	require.Empty(t, e.next.writes)
	require.Len(t, e.sent, 1)
	reply := x.messages.items[e.sent[0]]
	require.Equal(t, raft.VoteReply, reply.Type)
	require.False(t, reply.Refused)
}

func TestSyncDiskEqualsSeparateFinish(t *testing.T) {
	x := newExplorer(Options{Nodes: 3}, faultHooks{})
	w := x.initialState()
	slow := voter(t, x)
	finished := x.act(slow.next, input{kind: finish})
	prompt := x.act(x.servers.items[w.server[1]], input{kind: deliver, syncDisk: true})
	require.Equal(t, x.internServer(finished.next), x.internServer(prompt.next))
	require.Equal(t, finished.sent, prompt.sent)
}

func TestACrashLosesWhatTheDiskHasNotFinished(t *testing.T) {
	x := newExplorer(Options{Nodes: 3}, faultHooks{})
	fresh := x.servers.items[x.initialState().server[1]]
	e := voter(t, x)
	crashed := x.act(e.next, input{kind: crash})
	require.Equal(t, x.internServer(fresh), x.internServer(crashed.next))
	finished := x.act(e.next, input{kind: finish})
	crashed = x.act(finished.next, input{kind: crash})
	require.Equal(t, raft.HardState{Term: 1, Vote: "n1"}, crashed.next.durable.hard)
	require.Equal(t, uint64(1), crashed.next.raft.Term())
}

func TestActionDoesNotMutateServer(t *testing.T) {
	x := newExplorer(Options{Depth: 1, Nodes: 3, Terms: 3, Entries: 3, PreVotes: true}, faultHooks{})
	for seed := range uint64(20) {
		walk(x, seed, 100, func(from clusterState, m move, _ clusterState) {
			s := x.servers.items[from.server[m.server]]
			require.Equal(t, from.server[m.server], x.internServer(s))
		})
	}
}
