package facts

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPlayIsStoredWithTheIDOfItsScene(t *testing.T) {
	play := Play{Scene: "pause-leader-reads", First: 1, Last: 2}
	text, err := json.Marshal(play)
	require.NoError(t, err)
	require.JSONEq(t, `{"scene": "napper", "first_step": 1, "last_step": 2}`, string(text))

	var back Play
	require.NoError(t, json.Unmarshal(text, &back))
	require.Equal(t, play, back)
}
