package loop

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestTheLeaderIsGuessedByItsFastestChange(t *testing.T) {
	all := []history.NodeID{"n1", "n2", "n3"}
	s := service{nodes: map[history.NodeID]nodeService{}}
	now := time.Second
	write := func(n history.NodeID, took time.Duration) {
		now += time.Millisecond
		s.observe(history.Op{Node: n, In: history.Input{F: history.Write}, Outcome: history.OK, Start: now - took, End: now})
	}
	write("n2", 900*time.Millisecond) // it waited for the election
	write("n2", 2*time.Millisecond)
	write("n1", 4*time.Millisecond)
	require.EqualValues(t, "n2", s.guessLeader(all, nil), "n3 has served nothing")
	require.EqualValues(t, "n1", s.guessLeader(all, map[history.NodeID]int{"n2": guessesPerNode}))

	s.noteCalm(now)
	write("n1", 5*time.Millisecond)
	write("n2", 5*time.Millisecond)
	write("n3", 3*time.Millisecond)
	require.EqualValues(t, "n3", s.guessLeader(all, nil), "the times before a healing do not count")
}

func TestOneLuckyAnswerDoesNotMakeARealNodeTheLeader(t *testing.T) {
	s := service{nodes: map[history.NodeID]nodeService{}, noisy: true}
	now := time.Second
	ask := func(n history.NodeID, took time.Duration) {
		for _, f := range []history.Func{history.Write, history.Read} {
			now += took
			s.observe(history.Op{Node: n, In: history.Input{F: f}, Outcome: history.OK, Start: now - took, End: now})
		}
	}
	for range 5 {
		ask("n1", 9*time.Millisecond)
		ask("n2", 4*time.Millisecond)
	}
	ask("n1", 2*time.Millisecond)
	require.EqualValues(t, "n2", s.guessLeader([]history.NodeID{"n1", "n2"}, nil))
}

func TestAStoreRestsLessWhileScenesAreWaiting(t *testing.T) {
	const calm = time.Minute
	for _, c := range []struct {
		recovery, rest time.Duration
		isHurried      bool
	}{
		{100 * time.Millisecond, 500 * time.Millisecond, false},
		{100 * time.Millisecond, 250 * time.Millisecond, true},
		{2 * time.Second, 2 * time.Second, false},
		{2 * time.Second, time.Second, true},
		{20 * time.Second, 10 * time.Second, false},
		{20 * time.Second, 1500 * time.Millisecond, true},
	} {
		s := service{calmSince: calm, servedSince: calm + c.recovery}
		require.False(t, s.hasRested(s.servedSince+c.rest-1, c.isHurried), "%+v", c)
		require.True(t, s.hasRested(s.servedSince+c.rest, c.isHurried), "%+v", c)
	}
}
