package hunt

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJSONNamesTheSceneOfAnAttackByItsID(t *testing.T) {
	text, err := json.Marshal(&Attack{Name: "pause-leader-reads", Workload: "register", Nodes: 3, Status: Played})
	require.NoError(t, err)
	require.JSONEq(t, `{"name": "napper", "workload": "register", "nodes": 3, "status": "played"}`, string(text))
}
