package runner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
)

// answer returns the status of a node in a system without terms.
func answer(n, leader history.NodeID) polling.Observation {
	return polling.Observation{Unresponsive: leader == "", Status: cluster.Status{Node: n, Leader: leader, IsLeader: n == leader}}
}

func TestSyntheticTermsCountLeaders(t *testing.T) {
	var turns syntheticTerms
	for _, poll := range []struct {
		says    string
		leaders [3]history.NodeID // the leader according to n1, n2 and n3
		want    [3]uint64
	}{
		{"nobody leads yet", [3]history.NodeID{"", "", ""}, [3]uint64{0, 0, 0}},
		{"whom others name does not say so itself", [3]history.NodeID{"", "n1", "n1"}, [3]uint64{0, 0, 0}},
		{"all follow one", [3]history.NodeID{"n1", "n1", "n1"}, [3]uint64{1, 1, 1}},
		{"one does not answer", [3]history.NodeID{"n1", "", "n1"}, [3]uint64{1, 0, 1}},
		{"the old leader has not heard of the new one", [3]history.NodeID{"n1", "n2", "n2"}, [3]uint64{0, 2, 2}},
		{"it has", [3]history.NodeID{"n2", "n2", "n2"}, [3]uint64{2, 2, 2}},
		{"two are named by as many", [3]history.NodeID{"n1", "n2", ""}, [3]uint64{0, 0, 0}},
		{"one that led before leads again", [3]history.NodeID{"n1", "n1", "n1"}, [3]uint64{3, 3, 3}},
	} {
		answers := []polling.Observation{answer("n1", poll.leaders[0]), answer("n2", poll.leaders[1]), answer("n3", poll.leaders[2])}
		turns.fill(answers)
		require.Equal(t, poll.want, [3]uint64{answers[0].Term, answers[1].Term, answers[2].Term}, poll.says)
	}
}

func TestSyntheticTermsIgnoreDeposedLeader(t *testing.T) {
	deposed := answer("n1", "n2")
	deposed.IsLeader = true
	answers := []polling.Observation{deposed, answer("n2", "n2"), answer("n3", "n2")}
	(&syntheticTerms{}).fill(answers)
	require.Equal(t, [3]uint64{0, 1, 1}, [3]uint64{answers[0].Term, answers[1].Term, answers[2].Term})
}

func TestRealTermsAreKept(t *testing.T) {
	answers := []polling.Observation{answer("n1", "n1"), answer("n2", "n1")}
	answers[0].Term = 7
	new(syntheticTerms).fill(answers)
	require.EqualValues(t, 7, answers[0].Term)
	require.Zero(t, answers[1].Term)
}

func TestAFollowerMayReportAnOldTermIfReplicasAreCompared(t *testing.T) {
	leader := answer("n1", "n1")
	leader.Term = 60
	p := poller{leaders: true, answers: []polling.Observation{leader, answer("n2", "n1")}}
	require.False(t, p.allFollow(leader.Status))
	p.termsMayLag = true
	require.True(t, p.allFollow(leader.Status))
	p.answers[1].Leader = "n3"
	require.False(t, p.allFollow(leader.Status))
}
