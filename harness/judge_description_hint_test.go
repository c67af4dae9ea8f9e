package harness

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAdviceToCheckADescriptionKeepsTheRuntime(t *testing.T) {
	for runtime, flag := range map[string]string{"local": "local", "docker": "docker", Virtual: "sim"} {
		test := Test{System: "store.yaml", Runtime: runtime, Described: true}
		require.Equal(t, "senkei system check store.yaml --runtime "+flag, test.checkCommand())
	}
}
