package declared

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

func TestFaultCommandsAreFilledForEachNode(t *testing.T) {
	d := read(t, withEndpoints(`{a: "localhost:1", b: "localhost:2"}`)+`faults:
  kill: {inject: [no-such-program, "{{.ID}} {{.Number}}", '{{.Port "client"}}'], heal: [go, "{{.Others}}"]}
  compact: {inject: [go, version], confirm: [go], shows: x, effect: crash}
`)
	require.Equal(t, []nemesis.Definition{
		{Name: "kill"},
		{Name: "compact", Effect: nemesis.Crashes, Momentary: true, Confirmed: true, Targets: nemesis.All},
	}, d.FaultDefinitions())

	sys := New(d, Options{}).(cluster.FaultSource)
	commands, err := sys.FaultCommands("kill", "b")
	require.NoError(t, err)
	require.Equal(t, []string{"no-such-program", "b 2", "2"}, commands.Inject)
	require.Equal(t, "[a]", commands.Heal[1])
	require.ErrorContains(t, sys.FaultOffers()[cluster.CanRun("kill")], "no-such-program")
	require.NoError(t, sys.FaultOffers()[cluster.CanRun("compact")])
}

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
		_, err := Read([]byte(runningDescription+"faults: "+faults), "live.yaml", "/", nil)
		require.ErrorContains(t, err, want, faults)
	}
	cache := strings.Replace(runningDescription, "linearizable", "linearizable, crash: keeps-nothing", 1)
	_, err := Read([]byte(cache+"faults: {kill: {inject: [a]}}"), "live.yaml", "/", nil)
	require.ErrorContains(t, err, "add effect")
}
