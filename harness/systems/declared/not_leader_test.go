package declared

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

const (
	leaderSection = `leader: {http: "GET /status?{{.Node}}", leader: leader}` + "\n"
	notLeaderRule = "clients: {answers: [{status: 421, is: not-leader}]}\n"
)

var writeOfOne = history.Input{F: history.Write, Key: "k", Value: "1"}

// startNodes starts a server for each of n1, n2 and so on, which answers with the given status. Nobody listens for the
// status 0. The names of the nodes that were asked are appended to asked.
func startNodes(t *testing.T, sys cluster.System, asked *[]history.NodeID, statuses ...int) (first cluster.Node) {
	for i, status := range statuses {
		id := history.NodeID("n" + string(rune('1'+i)))
		server := httptest.NewServer(oneAtATime(func(w http.ResponseWriter, _ *http.Request) {
			*asked = append(*asked, id)
			w.WriteHeader(status)
		}))
		t.Cleanup(server.Close)
		n := cluster.Node{ID: id, Ports: cluster.Ports{"client": server.Listener.Addr().String()}}
		if status == 0 {
			n.Ports["client"] = "127.0.0.1:0"
		}
		require.NoError(t, sys.Ready(t.Context(), n))
		if i == 0 {
			first = n
		}
	}
	return first
}

func TestARefusedOperationGoesToTheNextNode(t *testing.T) {
	type nodes = []history.NodeID
	for name, c := range map[string]struct {
		statuses      []int
		outcome       history.Outcome
		node          history.NodeID // that the history names for the first operation
		first, second nodes          // asked by two operations
	}{
		"the last one leads":  {[]int{421, 421, 200}, history.OK, "n3", nodes{"n1", "n2", "n3"}, nodes{"n1", "n3"}},
		"one is down":         {[]int{421, 0, 200}, history.OK, "n3", nodes{"n1", "n3"}, nodes{"n1", "n3"}},
		"one may have led":    {[]int{421, 500, 200}, history.Unknown, "n2", nodes{"n1", "n2"}, nodes{"n1", "n3"}},
		"nobody leads":        {[]int{421, 421, 0}, history.Failed, "n1", nodes{"n1", "n2"}, nodes{"n1", "n2"}},
		"the own node serves": {[]int{200, 200}, history.OK, "", nodes{"n1"}, nodes{"n1"}},
	} {
		d := read(t, strings.Replace(declaredtest.FakeStoreDescription, leaderSection, notLeaderRule, 1))
		require.False(t, d.AsksOwnNode())
		sys := New(d, Options{})
		var asked nodes
		client := sys.Open(startNodes(t, sys, &asked, c.statuses...), history.OnRegister)

		var node history.NodeID
		_, err := client.Invoke(cluster.WatchRedirect(t.Context(), &node), writeOfOne)
		require.Equal(t, c.outcome, cluster.OutcomeOf(err), name)
		require.Equal(t, c.outcome == history.Failed, cluster.ErrorKindOf(err) == history.NotLeader, name)
		require.Equal(t, c.node, node, name)
		require.Equal(t, c.first, asked, name)

		asked = nil
		_, _ = client.Invoke(t.Context(), writeOfOne)
		require.Equal(t, c.second, asked, name)
		require.NoError(t, client.Close())
	}
}
