package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
)

func TestAdviceToCheckADescriptionKeepsTheRuntime(t *testing.T) {
	for runtime, flag := range map[string]string{"local": "local", "docker": "docker", record.GoSim: "sim"} {
		test := record.Record{Test: record.Test{System: "store.yaml", Runtime: runtime, Described: true}}
		require.Equal(t, "senkei system check store.yaml --runtime "+flag, checkCommand(test))
	}
}
