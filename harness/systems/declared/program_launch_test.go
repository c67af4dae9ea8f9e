//go:build unix

package declared

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestAProgramGetsTheAddressesOfAllNodesAndRoles(t *testing.T) {
	s := New(read(t, declaredtest.ProgramWithRoles), Options{Binaries: map[string]string{description.ClientProgram: "/built"}}).(*System)
	own := cluster.Node{ID: "node2", Ports: cluster.Ports{"client": "host:2"}}
	for _, n := range []cluster.Node{
		{ID: "boss1", Ports: cluster.Ports{"admin": "host:3"}}, own, {ID: "node1", Ports: cluster.Ports{"client": "host:1"}},
	} {
		require.NoError(t, s.Ready(t.Context(), n))
	}

	command, err := s.programCommand(s.d.ClientProgram(), own)
	require.NoError(t, err)
	require.Equal(t, "/built", command.Path)
	require.Equal(t, []string{"2", "host:1,host:2", "host:3"}, command.Args)
	require.Equal(t, []string{
		`SENKEI_NODES=[{"name":"node1","role":"node","ports":{"client":"host:1"}},` +
			`{"name":"node2","role":"node","ports":{"client":"host:2"}},{"name":"boss1","role":"boss","ports":{"admin":"host:3"}}]`,
		"SENKEI_NODE=node2",
		"SENKEI_CLIENT=1",
	}, command.Env)

	command, err = s.programCommand(s.d.ClientProgram(), own)
	require.NoError(t, err)
	require.Contains(t, command.Env, "SENKEI_CLIENT=2")
}

func TestAProgramIsToldToGiveUpBeforeItIsReplaced(t *testing.T) {
	var heard []Exchange
	sys := scriptSystem(t, `while read -r line; do echo '{"is": "info"}'; done`, Options{
		Trace: func(_ context.Context, e Exchange) { heard = append(heard, e) },
	})
	c := sys.Open(cluster.Node{ID: "n1"}, history.OnRegister)
	defer c.Close()

	ctx, cancel := context.WithTimeout(t.Context(), 10_000*time.Second)
	defer cancel()
	_, err := c.Invoke(ctx, history.Input{F: history.Read})
	require.Equal(t, history.OtherError, cluster.ErrorKindOf(err))
	require.Regexp(t, `"timeout_ms":(8\d{6}|900000\d)}`, heard[0].Request)
}

func TestACrashOfAProgramIsToldFromItsSilence(t *testing.T) {
	kindOf := func(script string, timeout time.Duration) (history.ErrorKind, error) {
		c := scriptSystem(t, "read -r line\n"+script, Options{}).Open(cluster.Node{ID: "n1"}, history.OnRegister)
		defer c.Close()
		require.NoError(t, cluster.StartClient(t.Context(), c))

		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		_, err := c.Invoke(ctx, history.Input{F: history.Write, Value: "1"})
		require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
		return cluster.ErrorKindOf(err), err
	}

	kind, err := kindOf(`printf 'panic: no leader\n\ngoroutine 1 [running]:\nmain.main()\n\tmain.go:5\n' >&2`, time.Hour)
	require.Equal(t, history.ClientFailed, kind)
	require.ErrorContains(t, err, "and said: panic: no leader")

	kind, _ = kindOf("sleep 600", 10*time.Millisecond)
	require.Equal(t, history.ClientSilent, kind)
}

func TestAnOverlongAnswerIsNotTakenForAnExit(t *testing.T) {
	sys := scriptSystem(t, "read -r line\nhead -c 17000000 /dev/zero\nread -r line", Options{})
	_, err := invoke(t, sys, cluster.Node{ID: "n1"}, history.OnRegister, history.Input{F: history.Read})
	require.ErrorContains(t, err, "wrote a line of more than 16 MiB")
	require.Equal(t, history.ClientFailed, cluster.ErrorKindOf(err))
}

func TestANodeThatAProgramCannotReachDoesNotHideTheLeader(t *testing.T) {
	sys := scriptSystem(t, `
while read -r line; do
  case "$line" in
    *'"node":"n1"'*) echo '{"is": "not-leader"}' ;;
    *'"node":"n2"'*) echo '{"is": "fail", "error": "connection refused"}' ;;
    *) echo '{"is": "ok"}' ;;
  esac
done`, Options{})
	for _, id := range []history.NodeID{"n1", "n2", "n3"} {
		require.NoError(t, sys.Ready(t.Context(), cluster.Node{ID: id}))
	}
	c := sys.Open(cluster.Node{ID: "n1"}, history.OnRegister)
	defer c.Close()

	_, err := c.Invoke(t.Context(), writeOfOne)
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	for range 2 {
		_, err = c.Invoke(t.Context(), writeOfOne)
		require.NoError(t, err)
	}
}
