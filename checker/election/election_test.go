package election

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

// parsePolls reads polls that commas separate. In the answer "ab7", node a names b as the leader of term 7.
func parsePolls(text string) (answers []Poll) {
	for i, poll := range strings.Split(text, ",") {
		for word := range strings.FieldsSeq(poll) {
			o := Poll{Node: history.NodeID(word[:1]), SentAt: time.Duration(i), IsLeader: word[0] == word[1], Term: uint64(word[2] - '0')}
			if !o.IsLeader {
				o.Follows = history.NodeID(word[1:2])
			}
			answers = append(answers, o)
		}
	}
	return answers
}

func TestOnlyALastingConflictIsASharedTerm(t *testing.T) {
	for _, c := range []struct {
		name, polls string
		isShared    bool
	}{
		{"both lead", "aa1 bb1, aa1 bb1", true},
		{"they depose each other", "ab1 ba1, ab1 ba1", true},
		{"one of them wins the next term", "ab1 ba1, ab1 ba1, ab2 bb2", true},
		{"a follower takes over within the term", "aa1 ba1, aa1 bb1, aa1 bb1", true},
		{"a deposed leader's term lags", "aa1, aa1, ab1, ab1, ac1, ac4", false},
		{"a failover", "aa1 ba1, aa1 bb2, aa1 bb2", false},
		{"no terms", "aa0 bb0, aa0 bb0", false},
		{"a single poll", "aa1, aa1 bb1 cb1", false},
		{"the new leader's term lags", "aa1, aa1, bb1 cb1, bb1 cb1, bb2 cb2", false},
		{"a follower's term lags for good", "aa1, aa1, bb2 cb1, bb2 cb1", false},
		{"a candidate names its old leader", "aa1 ca1, bb2 ca2, bb2 ca2", false},
	} {
		_, found := FindSharedTerm(parsePolls(c.polls), 2)
		require.Equal(t, c.isShared, found, c.name)
	}
}

func TestASharedTermIsProofOnlyIfNoDesignExplainsIt(t *testing.T) {
	for _, c := range []struct {
		name, polls string
		isProof     bool
	}{
		{"a follower usurps the term", "aa1 ba1 ca1, aa1 bb1 ca1, aa1 bb1 ca1, aa1 ba1 ca1", true},
		{"both win one election", "aa1 bb1 ca1, aa1 bb1 ca1, ac2 bc2 cc2", true},
		{"a takeover keeps the term", "aa1 ba1 ca1, aa1 bb1 cb1, aa1 bb1 cb1", false},
		{"one claims after the other", "aa1 ba1, aa1 ba1, bb1, bb1", false},
		{"the second may have led the skipped term", "aa1 ba1, aa1 bb1, aa1 bb1, ac3 bc3 cc3", false},
		{"each leads a group of its own", "aa1 bb1 ca1 db1, aa1 bb1 ca1 db1", false},
		{"only followers show it", "ab1 ba1, ab1 ba1, ab2 bb2", false},
	} {
		polls := parsePolls(c.polls)
		shared, found := FindSharedTerm(polls, 2)
		require.True(t, found, c.name)
		require.Equal(t, c.isProof, shared.IsProof(polls, 2), c.name)
	}
}
