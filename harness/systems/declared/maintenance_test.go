package declared

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

// maintain sends the maintenance "task" for n2 of a cluster that n1 leads, and returns the POST requests that arrived.
func maintain(t *testing.T, task string, undo bool) (posts []string, _ error) {
	sys := New(read(t, declaredtest.FakeStoreDescription+"maintenance: {task: "+task+"}\n"), Options{})
	arrived := make(chan string, 10)
	var nodes []cluster.Node
	for _, id := range []history.NodeID{"n1", "n2"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				arrived <- fmt.Sprint(id, " ", r.URL.Path)
			}
			switch r.URL.Path {
			case "/refuse":
				w.WriteHeader(http.StatusConflict)
			case "/slow":
				time.Sleep(lastAnswerTimeout + time.Second)
			case "/hang":
				<-r.Context().Done()
			case "/die":
				panic(http.ErrAbortHandler)
			}
			fmt.Fprintf(w, `{"leader": "n1", "id": "id-of-%s"}`, id)
		}))
		defer server.Close()
		n := cluster.Node{ID: id, Ports: cluster.Ports{"client": server.Listener.Addr().String()}}
		require.NoError(t, sys.Ready(t.Context(), n))
		nodes = append(nodes, n)
	}
	request := cluster.MaintenanceRequest{Name: "task", Target: "n2", Undo: undo}
	err := sys.(cluster.Maintainable).Maintain(t.Context(), request, nodes)
	for len(arrived) > 0 {
		posts = append(posts, <-arrived)
	}
	return posts, err
}

func TestMaintenanceCarriesAnAnswerFromTheTargetToTheLeader(t *testing.T) {
	posts, err := maintain(t, `{steps: [{http: POST /who, answers: [{status: 200, is: next, take: {id: id}}]}, `+
		`{on: leader, http: "POST /to/{{.Target}}/{{.Taken.id}}"}]}`, false)
	require.NoError(t, err)
	require.Equal(t, []string{"n2 /who", "n1 /to/n2/id-of-n2"}, posts)
}

func TestMaintenanceCountsAsDoneUnlessItIsRefused(t *testing.T) {
	for _, row := range []struct {
		task       string
		undo, done bool
		posts      int
	}{
		{"{steps: [{http: POST /a}, {http: POST /b}]}", false, true, 2},
		{"{steps: [{http: POST /refuse}, {http: POST /b}]}", false, false, 1},
		{"{steps: [{http: POST /die}, {http: POST /b}]}", false, false, 1},
		{"{steps: [{http: POST /refuse, answers: [{status: 409, is: ok}, {status: 200, is: next}]}, {http: POST /b}]}", false, true, 1},
		{"{http: POST /a, undo: {http: POST /die}}", true, false, 1},
		{"{http: POST /refuse, undo: {http: POST /a}}", true, true, 1},
	} {
		posts, err := maintain(t, row.task, row.undo)
		require.Equal(t, row.done, err == nil, "%s: %v", row.task, err)
		require.NotErrorIs(t, err, cluster.ErrUnanswered, row.task)
		require.Len(t, posts, row.posts, row.task)
	}
}

func TestMaintenanceTellsALostAnswerFromARefusal(t *testing.T) {
	_, err := maintain(t, "{http: POST /die}", false)
	require.ErrorIs(t, err, cluster.ErrUnanswered)
}

func TestMaintenanceStopsWaitingOnlyForItsLastAnswer(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for a timeout")
	}
	t.Parallel()
	posts, err := maintain(t, "{steps: [{http: POST /slow}, {http: POST /hang}]}", false)
	require.ErrorIs(t, err, cluster.ErrUnanswered)
	require.Len(t, posts, 2)
}

func TestAShortLogTakesTheLeastOfTheUnsetChoices(t *testing.T) {
	s := &System{d: read(t, "like: etcd")}
	require.Equal(t, []string{"snapshot_count=3", "catchup_entries=1"}, s.ShortLog(nil))
	require.Equal(t, []string{"catchup_entries=1"}, s.ShortLog([]string{"snapshot_count=50"}))
}
