package cmdline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandsAreSpelledAsInTheHelp(t *testing.T) {
	for given, want := range map[string]string{
		"run --seed=1 --system=a.yaml":          "run a.yaml --seed=1",
		"sim --system etcd --fail-fast":         "sim etcd --fail-fast",
		"run --system=-a.yaml":                  "run ./-a.yaml",
		"run --system=a --system=b":             "run --system=a --system=b",
		"run a --system a":                      "run a --system a",
		"run --system":                          "run --system",
		"replay x --system a --results=b":       "replay x --system a --results=b",
		"hunt --budget 1m --runtime virtual":    "hunt --budget 1m --runtime sim",
		"run --runtime=virtual --system=a":      "run a --runtime=sim",
		"run --runtime virtual --seed 1":        "run --runtime sim --whole-program --seed 1",
		"run --system=node --runtime=virtual":   "run node --runtime=sim --whole-program",
		"run --runtime=virtual --whole-program": "run --runtime=sim --whole-program",
		"run --runtime=virtual --runtime=sim":   "run --runtime=virtual --runtime=sim",
		"run --runtime=sim":                     "run --runtime=sim",
	} {
		words := strings.Fields(given)
		command := Senkei(words[0]).Args(words[1:]...)
		require.Equal(t, "senkei "+want, command.String())
		require.Equal(t, words[1:], command.args, "a command is immutable")
	}
}
