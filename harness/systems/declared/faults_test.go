package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/nemesis"
)

func TestFaultCommandsAreFilledForEachNode(t *testing.T) {
	d := read(t, declaredtest.WithEndpoints(`{a: "localhost:1", b: "localhost:2"}`)+`faults:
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
