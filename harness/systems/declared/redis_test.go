package declared

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/known"
	"senkei/history"
	"senkei/internal/dev/testport"
)

// redisServer starts a real Redis server on a free port.
func redisServer(t *testing.T) cluster.Node {
	address := testport.Reserve(t)
	startRedis(t, address)
	return cluster.Node{ID: "n1", Ports: cluster.Ports{"redis": address}}
}

// startRedis starts a server and waits until it answers. It returns a function that kills the server.
func startRedis(t *testing.T, address string, args ...string) (kill func()) {
	binary, err := exec.LookPath("redis-server")
	if err != nil {
		t.Skip("redis-server is not here: apt-get install redis-server")
	}
	_, port, err := net.SplitHostPort(address)
	require.NoError(t, err)
	cmd := exec.Command(binary, append([]string{"--port", port, "--save", "", "--dir", t.TempDir()}, args...)...)
	cmd.Stderr = os.Stderr
	require.NoError(t, cmd.Start())
	kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
	})
	t.Cleanup(kill)
	require.Eventually(t, func() bool {
		l := protocol.NewConn("redis", protocol.Config{Address: address})
		defer l.Close()
		a, err := l.Send(t.Context(), protocol.Request{Words: []string{"PING"}})
		return err == nil && !strings.HasPrefix(a.ServerError, "LOADING")
	}, time.Minute, 20*time.Millisecond)
	return kill
}

// standaloneRedis is the known description without its sentinels.
func standaloneRedis(t *testing.T) cluster.System {
	text, err := known.Source("redis-sentinel")
	require.NoError(t, err)
	d, err := description.Read(text, "redis-sentinel.yaml", "/", nil)
	require.NoError(t, err)
	d.Ready, d.Leader, d.Clients.Of = d.Ready[:1], nil, description.Scalar{}
	return New(d, Options{})
}

func TestOperationsInRedisProtocolAgainstARealServer(t *testing.T) {
	at := redisServer(t)
	sys := standaloneRedis(t)
	do := func(o history.Object, in history.Input) history.Output {
		in.Key = string(o)
		out, err := invoke(t, sys, at, o, in)
		require.NoError(t, err, "%s %s", o, in.F)
		return out
	}
	found := func(o history.Object) history.Value { return do(o, history.Input{F: history.Read}).Value }

	require.Equal(t, history.Absent, found(history.OnRegister))
	require.False(t, do(history.OnRegister, history.Input{F: history.CAS, Expect: "3", Value: "4"}).Swapped)
	require.True(t, do(history.OnRegister, history.Input{F: history.CAS, Value: "1"}).Swapped,
		"nothing was expected, and nothing was there")
	require.Equal(t, history.Output{Value: "1"},
		do(history.OnRegister, history.Input{F: history.CAS, Expect: "3", Value: "4"}))
	do(history.OnRegister, history.Input{F: history.Write, Value: "9"})
	require.Equal(t, history.Value("9"), found(history.OnRegister))

	do(history.OnSet, history.Input{F: history.Add, Value: "5"})
	require.Equal(t, history.Value("[5]"), found(history.OnSet))
	do(history.OnCounter, history.Input{F: history.Add, Value: "5"})
	require.Equal(t, history.Value("5"), found(history.OnCounter))
	do(history.OnList, history.Input{F: history.Append, Value: "5"})
	do(history.OnList, history.Input{F: history.Append, Value: "4"})
	require.Equal(t, history.Value("[5,4]"), found(history.OnList))
	do(history.OnText, history.Input{F: history.Append, Value: `"a"`})
	do(history.OnText, history.Input{F: history.Append, Value: `"b"`})
	require.Equal(t, history.Value(`"ab"`), found(history.OnText))
	for n := range 3 {
		do(history.OnQueue, history.Input{F: history.Enqueue, Value: history.Int(int64(n))})
	}
	require.Equal(t, history.Value("0"), do(history.OnQueue, history.Input{F: history.Dequeue}).Value)
	require.Equal(t, history.Value("[1,2]"), do(history.OnQueue, history.Input{F: history.Drain}).Value)
	require.Equal(t, history.Absent, do(history.OnQueue, history.Input{F: history.Dequeue}).Value)

	_, err := invoke(t, sys, at, history.OnCounter, history.Input{
		F:     history.Add,
		Key:   string(history.OnList),
		Value: "1",
	})
	require.ErrorContains(t, err, "WRONGTYPE")
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err), "an error that no rule names")

	l := protocol.NewConn("redis", protocol.Config{Address: at.Ports["redis"]})
	defer l.Close()
	a, err := l.Send(t.Context(), protocol.Request{Words: []string{"REPLICAOF", "127.0.0.1", "1"}})
	require.NoError(t, err)
	require.Equal(t, "OK", a.Text)
	_, err = invoke(t, sys, at, history.OnRegister, history.Input{F: history.Read, Key: "k"})
	require.ErrorIs(t, err, cluster.ErrNoEffect, "a replica refuses")
}

func TestRedisReconnectsAfterRestart(t *testing.T) {
	address := testport.Reserve(t)
	kill := startRedis(t, address)
	l := protocol.NewConn("redis", protocol.Config{Address: address})
	defer l.Close()
	ping := func() (protocol.Response, error) {
		return l.Send(t.Context(), protocol.Request{Words: []string{"PING"}})
	}
	_, err := ping()
	require.NoError(t, err)
	kill()
	for range 30 { // enough for a client with a circuit breaker to stop dialling
		_, err = ping()
		require.Error(t, err)
	}
	require.ErrorIs(t, err, cluster.ErrNoEffect, "nobody listens")
	startRedis(t, address)
	a, err := ping()
	require.NoError(t, err)
	require.Equal(t, "PONG", a.Text)
}

func TestRedisPassword(t *testing.T) {
	address := testport.Reserve(t)
	startRedis(t, address, "--requirepass", "open sesame")
	for _, row := range []struct{ user, password, want string }{
		{"", "open sesame", "PONG"}, {"default", "open sesame", "PONG"}, {"", "", "NOAUTH Authentication required."},
	} {
		l := protocol.NewConn("redis", protocol.Config{Address: address, Login: protocol.Credentials{User: row.user, Password: row.password}})
		a, err := l.Send(t.Context(), protocol.Request{Words: []string{"PING"}})
		require.NoError(t, err)
		require.Equal(t, row.want, a.Text)
		l.Close()
	}
	l := protocol.NewConn("redis", protocol.Config{Address: address, Login: protocol.Credentials{Password: "wrong"}})
	_, err := l.Send(t.Context(), protocol.Request{Words: []string{"PING"}})
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	require.ErrorContains(t, err, "WRONGPASS")
}

func TestStepsCanBeOneTransactionOfRedis(t *testing.T) {
	at := redisServer(t)
	d := read(t, `system: tiny
promise: {consistency: none}
ports: {redis: 0}
processes: {server: {binary: /bin/true}}
objects:
  register:
    read: {redis: [GET, "{{.Key}}"], answers: [{is: ok, value: .}]}
    write:
      steps:
        - {redis: [MULTI], answers: [{match: OK, is: next}]}
        - {redis: [SET, "{{.Key}}", "{{.Value}}"], answers: [{match: QUEUED, is: next}, {error: ., is: fail}]}
        - {redis: [INCR, changes], answers: [{match: QUEUED, is: next}]}
        - {redis: [EXEC], answers: [{where: {"0": OK}, is: ok, revision: "1"}]}
    delete:
      steps:
        - {redis: [MULTI], answers: [{match: OK, is: next}]}
        - {redis: [NONESUCH], answers: [{match: QUEUED, is: next}, {error: unknown command, is: fail}]}
        - {redis: [EXEC], answers: [{is: ok}]}
`)
	c := New(d, Options{}).Open(at, history.OnRegister)
	defer c.Close()
	out, err := c.Invoke(t.Context(), history.Input{F: history.Write, Key: "k", Value: "7"})
	require.NoError(t, err)
	require.EqualValues(t, 1, out.Revision)
	_, err = c.Invoke(t.Context(), history.Input{F: history.Delete, Key: "k"})
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	out, err = c.Invoke(t.Context(), history.Input{F: history.Read, Key: "k"})
	require.NoError(t, err, "it is not asked within the transaction that was given up")
	require.Equal(t, history.Value("7"), out.Value)
}

func TestRESP3(t *testing.T) {
	at := redisServer(t)
	l := protocol.NewConn("redis", protocol.Config{Address: at.Ports["redis"]})
	defer l.Close()
	ask := func(words ...string) protocol.Response {
		a, err := l.Send(t.Context(), protocol.Request{Words: words})
		require.NoError(t, err)
		require.Empty(t, a.ServerError)
		return a
	}
	proto, _ := protocol.LookupPath(ask("HELLO", "3").Doc, "proto")
	require.Equal(t, "3", protocol.FormatValue(proto))
	ask("HSET", "h", "a", "1", "b", "2")
	require.Equal(t, map[string]any{"a": protocol.RawText("1"), "b": protocol.RawText("2")}, ask("HGETALL", "h").Doc)
	ask("SADD", "s", "5")
	require.Equal(t, []any{protocol.RawText("5")}, ask("SMEMBERS", "s").Doc)
	require.Equal(t, "(nil)", ask("GET", "nothing").Text)
	require.Equal(t, true, ask("EVAL", "redis.setresp(3) return true", "0").Doc)
}
