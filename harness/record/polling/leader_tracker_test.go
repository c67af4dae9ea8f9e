package polling

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// parsePoll reads the answers of n1, n2 and so on. "2@5" names n2 as the leader of term 5, and "-" is silence.
func parsePoll(text string) (poll []Observation) {
	for i, word := range strings.Fields(text) {
		o := answer(history.NodeID(fmt.Sprint("n", i+1)), "")
		if word != "-" {
			o = answer(o.Node, history.NodeID("n"+word[:1]))
			o.Term = uint64(word[2] - '0')
		}
		poll = append(poll, o)
	}
	return poll
}

func TestALowerTermLeadsOnlyIfAMajorityHasMovedToIt(t *testing.T) {
	for name, c := range map[string]struct{ polls, leaders string }{
		"all nodes restart":           {"1@5 1@5 1@5, 2@1 2@1 2@1, 2@1 2@1 2@1, 3@2 3@2 3@2", "n1@5 n2@1 n3@2"},
		"the same node leads":         {"1@5 1@5 1@5, 1@1 1@1 -, 1@1 1@1 -", "n1@5 n1@1"},
		"only a stale leader answers": {"1@5 2@6 2@6, 1@5 - -, 1@5 - -", "n2@6"},
		"it keeps the learners":       {"1@5 2@6 2@6 1@5 1@5, 1@5 - - 1@5 1@5, 1@5 - - 1@5 1@5", "n2@6"},
		"one node forgets its term":   {"1@5 1@5 1@5, - - 3@1, - - 3@1", "n1@5"},
		"a reported term lags":        {"1@5 1@5 1@5, - 2@5 2@5, - 2@6 2@6", "n1@5 n2@6"},
		"the old leader stays up":     {"1@5 1@5 1@5, 1@5 2@1 2@1, 1@5 2@1 2@1, 1@5 2@1 2@1, 1@5 - -", "n1@5 n2@1"},
		"a term lags for long":        {"1@5 1@5 1@5, 1@5 2@5 2@5, 1@5 2@5 2@5, 1@5 2@6 2@6", "n1@5 n2@6"},
		"no poll sees the restart":    {"1@1 1@1 1@1, 2@1 2@1 2@1, 2@1 2@1 2@1", "n1@1 n2@1"},
		"an older leader stays up":    {"1@5 2@6 2@6, 1@5 3@1 3@1, 1@5 3@1 3@1, 1@5 3@1 3@1", "n2@6 n3@1"},
		"it wins the nodes back":      {"1@5 1@5 1@5, - 2@1 2@1, - 2@1 2@1, 1@5 1@5 1@5, 1@5 1@5 1@5", "n1@5 n2@1 n1@5"},
	} {
		var tracker LeaderTracker
		var leaders []string
		for poll := range strings.SplitSeq(c.polls, ",") {
			if tracker.Add(parsePoll(poll)) {
				leaders = append(leaders, fmt.Sprintf("%s@%d", tracker.leader.node, tracker.leader.term))
			}
		}
		require.Equal(t, c.leaders, strings.Join(leaders, " "), name)
	}
}

func TestTermsAreCountedOnOnlyAfterARestart(t *testing.T) {
	for name, c := range map[string]struct{ polls, claims string }{
		"two nodes lead one term": {"1@5 1@5 1@5, 1@5 2@5 2@5, 1@5 2@5 2@5, 1@5 2@5 2@5", "n1@5 n2@5"},
		"the term fails to rise":  {"1@5 1@5 1@5, - 2@5 2@5, - 2@5 2@5, 2@5 2@5 2@5, 2@5 2@5 2@5", "n1@5 n2@5"},
		"all nodes restart":       {"1@1 1@1 1@1, - - -, - 2@1 -, 2@1 2@1 2@1, 2@1 2@1 2@1", "n1@1 n2@2"},
		"the old leader stays up": {"1@2 1@2 1@2, 1@2 2@1 2@1, 1@2 2@1 2@1, 1@2 3@2 3@2", "n1@2 n2@3 n3@4"},
	} {
		var stored []Observation
		for i, poll := range strings.Split(c.polls, ",") {
			for _, o := range parsePoll(poll) {
				o.SentAt = time.Duration(i)
				stored = append(stored, o)
			}
		}

		var claims []string
		for _, o := range WithRisingTerms(stored) {
			if claim := fmt.Sprintf("%s@%d", o.Node, o.Term); o.IsLeader && !slices.Contains(claims, claim) {
				claims = append(claims, claim)
			}
		}
		require.Equal(t, c.claims, strings.Join(claims, " "), name)
	}
}

// answer returns the status of a node in a system without terms.
func answer(n, leader history.NodeID) Observation {
	return Observation{Unresponsive: leader == "", Status: cluster.Status{Node: n, Leader: leader, IsLeader: n == leader}}
}
