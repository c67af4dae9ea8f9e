package declared

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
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
		d := read(t, strings.Replace(fakeStoreDescription, leaderSection, notLeaderRule, 1))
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

func TestTheProposedRuleFitsEveryVariantOfARefusal(t *testing.T) {
	text := func(status int, body string) response {
		doc, _ := parseBody([]byte(body))
		return response{status: status, text: body, doc: doc}
	}
	failure := func(code, message string) response { return response{code: code, serverError: message} }
	for _, c := range []struct{ seen, variant, other response }{
		{text(503, "not the leader; ask 2"), text(503, "not the leader"), text(503, "leadership lost")},
		{text(200, "leader is n2\n"), text(200, "leader is n3\n"), text(200, "done")},
		{text(500, "try node 2"), text(500, "try node 3"), text(500, "disk full")},
		{text(200, `{"err":"ErrWrongLeader 2"}`), text(200, `{"err":"ErrWrongLeader 0"}`), text(200, `{"err":"OK"}`)},
		{text(200, `{"error":"go to n2"}`), text(200, `{"error":"go to n3"}`), text(200, `{"error":"busy"}`)},
		{text(200, `{"notLeader":true,"at":1}`), text(200, `{"notLeader":true}`), text(200, `{"notLeader":false}`)},
		{failure("", "MOVED 12 a:1"), failure("", "MOVED 7 b:2"), failure("", "BUSY")},
		{
			failure("UNAVAILABLE", "UNAVAILABLE: not leader (leader=2)"), failure("UNAVAILABLE", "UNAVAILABLE: not leader"),
			failure("UNAVAILABLE", "UNAVAILABLE: shutting down"),
		},
	} {
		proposal := "{" + strings.Join(refusalConditions(c.seen), ", ") + ", is: not-leader}"
		d := read(t, txnDescriptionHeader+"program: {run: [/bin/true], objects: {register: [write]}}\n"+
			"clients: {answers: ["+proposal+"]}\n")
		rule := d.Clients.Answers[0]
		require.True(t, rule.matches(c.seen, nil), proposal)
		require.True(t, rule.matches(c.variant, nil), proposal)
		require.False(t, rule.matches(c.other, nil), proposal)
	}
}

func TestARunProposesNotLeaderForARedirect(t *testing.T) {
	advice := func(a response) string { return noRuleError(a, history.Write).(*unclearError).advice }
	require.Contains(t, advice(response{status: 307}), "{status: 307, is: not-leader}")
	require.Contains(t, advice(response{serverError: "MOVED 12 10.0.0.2:6379"}), `{error: "MOVED", is: not-leader}`)
	require.Contains(t, advice(response{status: 303}), "is: info", "it may point to the result of a write")
}

func TestTrialProposesARuleThatLeadsToTheLeader(t *testing.T) {
	_, told := runTrial(t, &fakeStore{onlyN2: true}, leaderSection, "")
	require.NotContains(t, told, "/status")
	proposal := regexp.MustCompile(`\{.*is: not-leader\}`).FindString(told)

	wrong, told := runTrial(t, &fakeStore{onlyN2: true}, leaderSection, "clients: {answers: ["+proposal+"]}\n")
	require.Empty(t, wrong, told)
	require.NotContains(t, told, "NOTE")
}

func TestTrialReadsBackFromTheNodeThatServes(t *testing.T) {
	text := strings.NewReplacer(leaderSection, "", "recover: 300ms", "recover: 1m").Replace(fakeStoreDescription)
	trial := NewTrial(read(t, strings.ReplaceAll(text, "200, is: ok}]", "404, is: ok}]")), Options{}, io.Discard)
	trial.cluster = &fakeStore{}
	trial.at = startNodes(t, trial.System(), new([]history.NodeID), http.StatusMisdirectedRequest, http.StatusNotFound)

	_, err := trial.readBack(t.Context(), history.OnRegister, history.Input{F: history.Read, Key: "k"})
	require.NoError(t, err)
	require.Equal(t, history.NodeID("n2"), trial.at.ID)
}

func TestTrialProposesARuleEvenIfItsOwnNodeLeads(t *testing.T) {
	var told strings.Builder
	trial := NewTrial(read(t, strings.Replace(fakeStoreDescription, leaderSection, "", 1)), Options{}, &told)
	trial.cluster, trial.hasServed = &fakeStore{}, true
	trial.at = startNodes(t, trial.System(), new([]history.NodeID), http.StatusOK, http.StatusMisdirectedRequest)

	trial.checkFollowers(t.Context())
	require.Contains(t, told.String(), "{status: 421, is: not-leader}")
}

func TestTrialProposesNoRuleIfEveryNodeSaysNotLeader(t *testing.T) {
	var told strings.Builder
	trial := NewTrial(read(t, strings.Replace(fakeStoreDescription, leaderSection, notLeaderRule, 1)), Options{}, &told)
	startNodes(t, trial.System(), new([]history.NodeID), http.StatusMisdirectedRequest, http.StatusMisdirectedRequest)

	problems, err := trial.Run(t.Context(), &fakeStore{})
	require.NoError(t, err)
	require.Equal(t, trial.Suspicions(), problems)
	require.Len(t, problems, 1)
	require.Contains(t, problems[0], "no node leads")
}
