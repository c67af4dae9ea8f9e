package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestMistakesInFaultsAreExplained(t *testing.T) {
	for faults, want := range map[string]string{
		`{f: {heal: [a]}}`:                    "inject is missing",
		`{f: {inject: [""]}}`:                 "has no program",
		`{f: {inject: [a, "{{.Key}}"]}}`:      "cannot be filled in",
		`{f: {inject: [a], shows: x}}`:        "add that command",
		`{f: {inject: [a], effect: silence}}`: "add heal",
		`{f: {inject: [a], effect: kill}}`:    "unknown word",
		`{f: {inject: [a], targets: boss}}`:   "are unknown",
		`{none: {inject: [a]}}`:               "another name",
		`{"a,b": {inject: [a]}}`:              "is not a valid fault name",
	} {
		_, err := Read([]byte(declaredtest.RunningDescription+"faults: "+faults), "live.yaml", "/", nil)
		require.ErrorContains(t, err, want, faults)
	}
	cache := strings.Replace(declaredtest.RunningDescription, "linearizable", "linearizable, crash: keeps-nothing", 1)
	_, err := Read([]byte(cache+"faults: {kill: {inject: [a]}}"), "live.yaml", "/", nil)
	require.ErrorContains(t, err, "add effect")
}
