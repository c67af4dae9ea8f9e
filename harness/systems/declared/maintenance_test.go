package declared

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// maintain sends the maintenance "task" for n2 of a cluster that n1 leads, and returns the POST requests that arrived.
func maintain(t *testing.T, task string, undo bool) (posts []string, _ error) {
	sys := New(read(t, fakeStoreDescription+"maintenance: {task: "+task+"}\n"), Options{})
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

func TestOwnClientsInheritNoRequestWithAnUndo(t *testing.T) {
	require.Contains(t, read(t, "like: etcd").Maintenance.names(), "auth")
	for _, own := range []string{"clients: {answers: [{status: 429, is: fail}]}", "ready: [{http: GET /health}]"} {
		names := read(t, "like: etcd\n"+own).Maintenance.names()
		require.Contains(t, names, "compact")
		require.NotContains(t, names, "auth")
	}
}

func TestMistakesInMaintenanceAndChoicesAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		"maintenance: {kill: {http: POST /}}":                                  "built-in fault",
		"maintenance: {a: {http: POST /}}\nfaults: {a: {inject: [x]}}":         "also one of the faults",
		"maintenance: {a: {targets: leader}}":                                  "exactly one of",
		"maintenance: {a: {http: POST /, undo: {tcp: client}}}":                "does nothing",
		"maintenance: {a: {http: POST /, steps: [{http: POST /}]}}":            "not both",
		"maintenance: {a: {http: POST /, on: all}}":                            "choose one of target, leader",
		"maintenance: {a: {http: 'POST /{{.Taken.id}}'}}":                      "id",
		"maintenance: {a: {http: POST /, answers: [{status: 200, is: next}]}}": "has to say ok",
		"choices: {a: [1]}":                                     "no variable",
		"vars: {a: 1}\nchoices: {a: []}":                        "no values",
		"vars: {a: 1}\nchoices: {a: [3]}\nnodes: '{{.Vars.a}}'": "the same for all seeds",
	} {
		_, err := Read([]byte(fakeStoreDescription+text), "shelf.yaml", ".", nil)
		require.ErrorContains(t, err, want, text)
	}
}

func TestAChoiceThatWouldChangeTheBuildIsNotDrawn(t *testing.T) {
	for text, field := range map[string]string{
		"processes: {kv: {package: './{{.Vars.a}}'}}":                           "package",
		"processes: {kv: {package: ., tags: ['{{.Vars.a}}']}}":                  "tags",
		"roles: {data: {processes: {kv: {package: ., tags: ['{{.Vars.a}}']}}}}": "tags",
		"roles: {data: {count: '{{.Vars.a}}'}}":                                 "count",
	} {
		body, err := parseTree([]byte("system: kv\nvars: {a: 1, b: 1}\nchoices: {a: [3], b: [3]}\n" + text))
		require.NoError(t, err)
		var d Description
		require.NoError(t, decodeWithBase(body, nil, &d), text)
		require.Equal(t, []string{"b"}, d.Choices.names())

		warnings := (&System{d: &d}).VersionWarnings()
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], field+", which is the same for all seeds")
	}
}

func TestARunningClusterBorrowsNoMaintenance(t *testing.T) {
	require.Contains(t, read(t, "like: etcd").Maintenance.names(), "compact")
	for _, text := range []string{"endpoints: [127.0.0.1:1]", "maintenance: {}", "faults: {compact: {inject: [x]}}"} {
		require.NotContains(t, read(t, "like: etcd\n"+text).Maintenance.names(), "compact", text)
	}
}

func TestAVariableOfYourOwnBorrowsNoChoices(t *testing.T) {
	require.Contains(t, read(t, "like: etcd").Choices.names(), "snapshot_count")
	require.NotContains(t, read(t, "like: etcd\nvars: {snapshot_count: 7}").Choices.names(), "snapshot_count")
}

func TestAShortLogTakesTheLeastOfTheUnsetChoices(t *testing.T) {
	s := &System{d: read(t, "like: etcd")}
	require.Equal(t, []string{"snapshot_count=3", "catchup_entries=1"}, s.ShortLog(nil))
	require.Equal(t, []string{"catchup_entries=1"}, s.ShortLog([]string{"snapshot_count=50"}))
}
