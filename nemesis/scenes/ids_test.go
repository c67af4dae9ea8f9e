package scenes

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryIDFindsItsScene(t *testing.T) {
	for _, s := range ids {
		mix, ok := Find(nil, s.id)
		require.True(t, ok, s.id)
		require.Equal(t, s.name, mix.Name)
		require.Equal(t, s.id, ID(mix.Name))
	}
}

func TestJSONNamesScenesByTheirIDs(t *testing.T) {
	names := Names{"pause-leader-reads", Availability}
	text, err := json.Marshal(names)
	require.NoError(t, err)
	require.JSONEq(t, `["napper", "restart-follower-lose-leader"]`, string(text))

	var back Names
	require.NoError(t, json.Unmarshal(text, &back))
	require.Equal(t, names, back)
}
