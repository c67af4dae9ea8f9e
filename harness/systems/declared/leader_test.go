package declared

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testport"
)

const raftStatus = `leader: {http: GET /status, leader: leader, term: term, commit: log.commit, last: log.last, applied: log.applied, state: data}`

func TestStatusReportsLogPosition(t *testing.T) {
	d := read(t, strings.Replace(declaredtest.FakeStoreDescription, `leader: {http: "GET /status?{{.Node}}", leader: leader}`,
		raftStatus, 1))
	ask := func(body string) (cluster.Status, error) {
		view, err := cluster.SystemAs[cluster.LeaderView](New(d, Options{}))
		require.NoError(t, err)
		at := fixedServer(t, 200, body, nil)
		view.(leaderSystem).nodes[at.ID] = at
		return view.Status(t.Context(), at)
	}
	status, err := ask(`{"leader": "n1", "term": 3, "log": {"commit": 7, "last": 9, "applied": 6}, "data": {"x": 1}}`)
	require.NoError(t, err)
	require.Equal(t, cluster.Status{
		Node:     "n1",
		Leader:   "n1",
		Term:     3,
		IsLeader: true,
		Commit:   7,
		Last:     9,
		Applied:  6,
		State:    `{"x":1}`,
	}, status)

	long := strings.Repeat("a", 100)
	first, err := ask(`{"term": 3, "log": {"commit": 7, "last": 9, "applied": 6}, "data": {"y": 2, "x": "` + long +
		`"}}`)
	require.NoError(t, err)
	second, err := ask(`{"term": 3, "log": {"commit": 7, "last": 9, "applied": 6}, "data": {"x": "` + long +
		`", "y": 2}}`)
	require.NoError(t, err)
	require.Len(t, first.State, 16)
	require.Equal(t, first.State, second.State, "the order of an object's fields means nothing")
	require.Equal(t, history.NodeID(""), first.Leader)

	_, err = ask(`{"term": 3, "log": {"commit": null, "last": 9, "applied": 6}, "data": 1}`)
	golden.Says(t, err)
	_, err = ask(`{"term": 3, "log": {"commit": 7, "last": 9, "applied": 6}}`)
	golden.Says(t, err)
}

func TestStatusKeepsALeadersNameThatNoNodeHas(t *testing.T) {
	for body, want := range map[string]string{
		`{"leader": "http://elsewhere:7"}`: "http://elsewhere:7", `{"leader": 2}`: "2",
		`{"leader": "n1"}`: "", `{"leader": 0}`: "", `{"leader": null}`: "",
	} {
		view, err := cluster.SystemAs[cluster.LeaderView](New(read(t, declaredtest.FakeStoreDescription), Options{}))
		require.NoError(t, err)
		at := fixedServer(t, 200, body, nil)
		view.(leaderSystem).nodes[at.ID] = at

		status, err := view.Status(t.Context(), at)
		require.NoError(t, err)
		require.Equal(t, want, status.UnknownLeader, body)
	}
}

func TestAnOperationThatFindsNoLeaderHidesNothing(t *testing.T) {
	d := read(t, declaredtest.FakeStoreDescription+"clients: {of: leader}\n")
	for leader, want := range map[string]history.ErrorKind{
		"null": history.OtherError, "0": history.OtherError, "-1": history.OtherError, `"-2"`: history.OtherError,
		`"who"`: history.NotAsked,
	} {
		at := fixedServer(t, 200, `{"leader": `+leader+`}`, nil)
		_, err := invoke(t, New(d, Options{}), at, history.OnRegister, writeOfOne)
		require.Equal(t, history.Failed, cluster.OutcomeOf(err), leader)
		require.Equal(t, want, cluster.ErrorKindOf(err), leader)
	}
}

// natsServer imitates a NATS server with the given name, which gives the same answer to every request.
func natsServer(t *testing.T, name, answer string) string {
	l, err := net.Listen("tcp", testport.Reserve(t))
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })

	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = fmt.Fprintf(conn, `INFO {"server_name": %q, "max_payload": 1024, "headers": true}`+"\r\n", name)
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if lines.Text() == "PING" {
					_, _ = fmt.Fprint(conn, "PONG\r\n")
				} else if words := strings.Fields(lines.Text()); len(words) > 2 && strings.HasSuffix(words[0], "PUB") {
					_, _ = fmt.Fprintf(conn, "MSG %s 1 %d\r\n%s\r\n", words[2], len(answer), answer)
				}
			}
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestANATSLeaderIsKnownByItsServerName(t *testing.T) {
	const answer = `{"cluster": {"leader": "js2-c1"}}`
	follower := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": natsServer(t, "js1-c1", answer)}}
	leader := cluster.Node{ID: "n2", Ports: cluster.Ports{"client": natsServer(t, "js2-c1", answer)}}

	view := New(read(t, "like: nats"), Options{}).(leaderSystem)
	for _, at := range []cluster.Node{leader, follower} {
		status, err := view.Status(t.Context(), at)
		require.NoError(t, err)
		require.Equal(t, leader.ID, status.Leader)
		require.Equal(t, at.ID == leader.ID, status.IsLeader)
	}
}
