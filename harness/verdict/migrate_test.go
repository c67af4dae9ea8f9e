package verdict

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
)

// migrate returns the test whose JSON has the given fields.
func migrate(t *testing.T, fields string) record.Record {
	test, err := record.DecodeTest(strings.NewReader("{" + fields + "}"))
	require.NoError(t, err)
	return test
}

func TestTheRepliesOfADescribedStoreAreCheckedWithOrWithoutAPromise(t *testing.T) {
	for _, test := range []record.Record{{Test: record.Test{Described: true}}, migrate(t, `"promise": "from an earlier release"`)} {
		property, err := repliesParsed(Recorded{Test: test})
		require.NoError(t, err)
		require.NotNil(t, property)
	}

	property, err := repliesParsed(Recorded{})
	require.NoError(t, err)
	require.Nil(t, property)
}

func TestAnEarlyStopIsKnownWithoutItsKind(t *testing.T) {
	test := migrate(t, `"ended": "2026-01-01T00:00:00Z", "problems": ["the disk is slow", "`+record.EarlyStopText+`"]`)
	require.True(t, wasStopped(test))
	require.Equal(t, []string{record.EarlyStopText}, test.Remarks)
	require.Equal(t, "the disk is slow", test.TypedNotes()[0].Text)
}
