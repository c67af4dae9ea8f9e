package declared

import (
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

const numberedRequests = declaredtest.TxnDescriptionHeader + notLeaderRule + `objects:
  register:
    read: {http: GET /read, answers: [{status: 200, is: absent}]}
    write: {http: "PUT /{{.Node}}/{{.Key}}/{{.Client}}/{{.Serial}}", body: "{{.Serial}}", answers: [{status: 200, is: ok}]}
    delete:
      steps:
        - {http: "PUT /{{.Node}}/lock/{{.Serial}}", answers: [{status: 200, is: next}]}
        - {http: "PUT /{{.Node}}/{{.Key}}/{{.Serial}}", answers: [{status: 200, is: ok}]}
`

// numberedNodes starts n1 and n2. The key "lost" gets an unclear answer, and n1 refuses the key "refused".
func numberedNodes(t *testing.T) (open func() func(history.Func, string), asked *[]string) {
	at, asked := recordingServer(t, func(uri string) (int, string) {
		switch {
		case strings.HasPrefix(uri, "/n1/refused"):
			return http.StatusMisdirectedRequest, ""
		case strings.Contains(uri, "lost"):
			return http.StatusInternalServerError, ""
		}
		return http.StatusOK, ""
	})

	sys := New(read(t, numberedRequests), Options{})
	for _, n := range []history.NodeID{"n1", "n2"} {
		require.NoError(t, sys.Ready(t.Context(), cluster.Node{ID: n, Ports: at.Ports}))
	}
	return func() func(history.Func, string) {
		c := sys.Open(cluster.Node{ID: "n1", Ports: at.Ports}, history.OnRegister)
		t.Cleanup(func() { _ = c.Close() })
		return func(f history.Func, key string) {
			_, err := c.Invoke(t.Context(), history.Input{F: f, Key: key, Value: "1"})
			require.Equal(t, key == "lost", err != nil, err)
		}
	}, asked
}

func TestEachClientNumbersItsRequestsWithoutGaps(t *testing.T) {
	open, asked := numberedNodes(t)
	first, second := open(), open()
	first(history.Write, "k")
	second(history.Write, "k")
	first(history.Read, "k")
	first(history.Write, "k")
	require.Equal(t, []string{"/n1/k/1/1", "/n1/k/2/1", "/read", "/n1/k/1/2"}, *asked)
}

func TestARefusedRequestKeepsItsSerialAtTheNextNode(t *testing.T) {
	open, asked := numberedNodes(t)
	invoke := open()
	invoke(history.Write, "refused")
	invoke(history.Write, "k")
	require.Equal(t, []string{"/n1/refused/1/1", "/n2/refused/1/1", "/n1/k/1/2"}, *asked)
}

func TestNoStepRepeatsASerialThatTheStoreHasAccepted(t *testing.T) {
	open, asked := numberedNodes(t)
	open()(history.Delete, "refused")
	require.Equal(t, []string{"/n1/lock/1", "/n1/refused/2", "/n2/lock/2", "/n2/refused/3"}, *asked)
}

func TestAClientGetsANewIDAfterAnUnknownOutcome(t *testing.T) {
	open, asked := numberedNodes(t)
	invoke := open()
	invoke(history.Write, "lost")
	invoke(history.Write, "k")
	require.Equal(t, []string{"/n1/lost/1/1", "/n1/k/2/1"}, *asked)
}

func TestClientIDsDifferBetweenRunsIfTheStoreMayRememberThem(t *testing.T) {
	d := read(t, numberedRequests)
	seen := map[int64]bool{}
	for range 3 {
		id := New(d, Options{OldData: true}).(*System).templateData(cluster.Node{}, history.Input{}).Client()
		require.Greater(t, id, int64(1e6))
		require.Less(t, id, int64(math.MaxInt32-1e6))
		seen[id] = true
	}
	require.Greater(t, len(seen), 1)
}
