package systemcheck

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

const (
	leaderSection = `leader: {http: "GET /status?{{.Node}}", leader: leader}` + "\n"
	notLeaderRule = "clients: {answers: [{status: 421, is: not-leader}]}\n"
)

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

func TestValidationProposesARuleThatLeadsToTheLeader(t *testing.T) {
	_, told := runValidation(t, &fakeStore{onlyN2: true}, leaderSection, "")
	require.NotContains(t, told, "/status")
	proposal := regexp.MustCompile(`\{.*is: not-leader\}`).FindString(told)

	wrong, told := runValidation(t, &fakeStore{onlyN2: true}, leaderSection, "clients: {answers: ["+proposal+"]}\n")
	require.Empty(t, wrong, told)
	require.NotContains(t, told, "NOTE")
}

func TestValidationReadsBackFromTheNodeThatServes(t *testing.T) {
	text := strings.NewReplacer(leaderSection, "", "recover: 300ms", "recover: 1m").Replace(declaredtest.FakeStoreDescription)
	validation := NewValidation(read(t, strings.ReplaceAll(text, "200, is: ok}]", "404, is: ok}]")), declared.Options{}, io.Discard)
	validation.cluster = &fakeStore{}
	validation.at = startNodes(t, validation.System(), new([]history.NodeID), http.StatusMisdirectedRequest, http.StatusNotFound)

	_, err := validation.readBack(t.Context(), history.OnRegister, history.Input{F: history.Read, Key: "k"})
	require.NoError(t, err)
	require.Equal(t, history.NodeID("n2"), validation.at.ID)
}

func TestValidationProposesARuleEvenIfItsOwnNodeLeads(t *testing.T) {
	var told strings.Builder
	validation := NewValidation(read(t, strings.Replace(declaredtest.FakeStoreDescription, leaderSection, "", 1)), declared.Options{}, &told)
	validation.cluster, validation.hasServed = &fakeStore{}, true
	validation.at = startNodes(t, validation.System(), new([]history.NodeID), http.StatusOK, http.StatusMisdirectedRequest)

	validation.checkFollowers(t.Context())
	require.Contains(t, told.String(), "{status: 421, is: not-leader}")
}

func TestValidationProposesNoRuleIfEveryNodeSaysNotLeader(t *testing.T) {
	var told strings.Builder
	validation := NewValidation(read(t, strings.Replace(declaredtest.FakeStoreDescription, leaderSection, notLeaderRule, 1)), declared.Options{}, &told)
	startNodes(t, validation.System(), new([]history.NodeID), http.StatusMisdirectedRequest, http.StatusMisdirectedRequest)

	problems, err := validation.Run(t.Context(), &fakeStore{})
	require.NoError(t, err)
	require.Equal(t, validation.Suspicions(), problems)
	require.Len(t, problems, 1)
	require.Contains(t, problems[0], "no node leads")
}
