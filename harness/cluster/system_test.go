package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

// Stored histories contain these texts, so a rewording would change how old runs are judged.
func TestMarkedReadsStoredTexts(t *testing.T) {
	unclear := history.Op{Outcome: history.Unknown, Err: "the store may serve: no rule names the answer: 418"}
	require.True(t, Marked(unclear, ErrMayServe))
	require.False(t, Marked(unclear, ErrNotAsked))

	unsent := history.Op{Outcome: history.Failed, Err: "the store was not asked: EOF"}
	require.True(t, Marked(unsent, ErrNotAsked))
	require.False(t, Marked(unsent, ErrMayServe))
}

func TestOnlyItsKindMarksARefusalByAFollower(t *testing.T) {
	refused := history.Op{Outcome: OutcomeOf(ErrNotLeader), Err: ErrNotLeader.Error()}
	require.Equal(t, history.Failed, refused.Outcome)
	require.False(t, Marked(refused, ErrNotLeader))

	refused.ErrKind = ErrorKindOf(ErrNotLeader)
	require.True(t, Marked(refused, ErrNotLeader))
}
