package systemcheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// fakeStore is a cluster of two or three nodes that share one store. It can be made to lose its data.
type fakeStore struct {
	cluster.Cluster
	hasN3         bool
	forgets       bool
	needsAll      bool // no node serves while one is down
	neverServes   bool
	bypasses      bool   // the nodes talk past their links
	cannotRejoin  bool   // a restart fails
	lags          int    // after a restart, so many reads find nothing
	exits         bool   // n2 has exited
	wrongPorts    bool   // n2 and n3 have otherAddress
	otherAddress  string // by default, none
	deniesDeletes bool
	onlyN2        bool          // requests with the query n1 are refused
	drops         string        // a write of this value is acknowledged, but lost
	chokes        string        // a write of this value gets an internal error
	alwaysSwaps   bool          // a compare-and-set ignores the expected value
	slow          time.Duration // each answer takes that long

	mu     sync.Mutex
	values map[string]json.RawMessage
	down   bool
	stale  int
	// changes counts the requests that may have changed a value.
	changes int
}

func (s *fakeStore) Nodes() []history.NodeID {
	if s.hasN3 {
		return []history.NodeID{"n1", "n2", "n3"}
	}
	return []history.NodeID{"n1", "n2"}
}

func (s *fakeStore) Kill(context.Context, ...history.NodeID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = true
	if s.forgets {
		clear(s.values)
	}
	return nil
}

func (s *fakeStore) Restart(context.Context, ...history.NodeID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cannotRejoin {
		return errors.New("its peers know it already")
	}
	s.down, s.stale = false, s.lags
	return nil
}

func (s *fakeStore) Exited(_ context.Context, n history.NodeID) error {
	if s.exits && n == "n2" {
		return errors.New("server exited with code 1; its last log lines:\nno such peer")
	}
	return nil
}

func (*fakeStore) Said(_ context.Context, n history.NodeID, _ int) string {
	return string(n) + " knows no peer"
}

func (*fakeStore) Cut(context.Context, []cluster.Link) error  { return nil }
func (*fakeStore) Mend(context.Context, []cluster.Link) error { return nil }

func (s *fakeStore) TestLinks(_ context.Context, links []cluster.Link, _ cluster.LinkTest) ([]cluster.LinkResult, error) {
	result := cluster.LinkResult{Link: links[0]}
	if s.bypasses {
		result.Around = "by their own ports"
	}
	return []cluster.LinkResult{result}, nil
}

// ServeHTTP answers every compare-and-set with 200, and a delete of nothing with 404.
func (s *fakeStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	time.Sleep(s.slow)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down && (!s.hasN3 || r.URL.RawQuery == "n1") {
		panic(http.ErrAbortHandler)
	}
	if (s.neverServes || s.needsAll && s.down) && r.URL.Path != "/status" {
		http.Error(w, "no quorum", http.StatusServiceUnavailable)
		return
	}
	held, exists := s.values[r.URL.Path]
	if s.onlyN2 && r.URL.RawQuery == "n1" && r.URL.Path != "/status" {
		http.Error(w, "not the leader", http.StatusMisdirectedRequest)
		return
	}
	if r.Method != http.MethodGet {
		s.changes++
	}
	switch r.Method {
	case http.MethodGet:
		if r.URL.Path == "/status" {
			fmt.Fprintf(w, `{"leader": "n2", "me": %q}`, r.URL.RawQuery)
			return
		}
		if r.URL.Path == "/hash" {
			_ = json.NewEncoder(w).Encode(map[string]any{
				"changes": s.changes, "values": s.values, "me": r.URL.RawQuery, "version": 1,
			})
			return
		}
		if s.stale--; !exists || s.stale >= 0 {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		fmt.Fprintf(w, `{"v": %s}`, held)
	case http.MethodDelete:
		if s.deniesDeletes {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if !exists {
			w.WriteHeader(http.StatusNotFound)
		}
		delete(s.values, r.URL.Path)
	default:
		var asked struct {
			V      json.RawMessage
			Expect *json.RawMessage
		}
		body, _ := io.ReadAll(r.Body)
		if err := json.Unmarshal(body, &asked); err != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		switch value := string(asked.V); {
		case value == s.drops:
			return
		case value == s.chokes:
			w.WriteHeader(http.StatusInternalServerError)
			return
		case s.alwaysSwaps:
			asked.Expect = nil
		}
		found := json.RawMessage("null")
		if exists {
			found = held
		}
		if asked.Expect != nil && string(*asked.Expect) != string(found) ||
			r.Method == http.MethodPost && asked.Expect == nil && exists {
			fmt.Fprintf(w, `{"swapped": false, "found": %s}`, found)
			return
		}
		s.values[r.URL.Path] = asked.V
		_, _ = io.WriteString(w, `{"swapped": true}`)
	}
}

func TestValidationFindsDescriptionMistakes(t *testing.T) {
	for _, row := range []struct {
		name, from, to string
		forgets        bool
	}{
		{name: "nothing is wrong"},
		{name: "every compare-and-set counts as done", from: `where: {swapped: "true"}`, to: "status: 2xx"},
		{name: "none counts as done", from: `where: {swapped: "true"}`, to: "where: {swap: yes}"},
		{name: "a delete of nothing has no rule", from: ", {status: 404, is: absent}]}", to: "]}"},
		{name: "a wrong value", from: "value: v}", to: "value: ., each: \"5\"}"},
		{name: "a misspelt leader", from: "leader: leader}", to: "leader: laeder}"},
		{name: "a leader that is whoever is asked", from: "leader: leader}", to: "leader: me}"},
		{
			name: "a refusal that may have happened",
			from: "answers: [{status: 200, is: ok}]}",
			to:   "answers: [{status: 200, is: ok}, {is: fail}]}",
		},
		{name: "a start that loses the data", forgets: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			wrong, told := runValidation(t, &fakeStore{forgets: row.forgets}, row.from, row.to)
			require.Equal(t, row.name == "nothing is wrong", len(wrong) == 0, told)
			golden.Says(t, wrong)
		})
	}
}

// runValidation runs a Validation of FakeStoreDescription with from replaced by to. It returns the problems and the log.
func runValidation(t *testing.T, s *fakeStore, from, to string) (wrong []string, told string) {
	text := strings.Replace(declaredtest.FakeStoreDescription, from, to, 1)
	if s.onlyN2 || s.hasN3 {
		text = strings.ReplaceAll(text, "/{{.Key}}", "/{{.Key}}?{{.Node}}")
	}
	require.True(t, from == "" || text != declaredtest.FakeStoreDescription)
	s.values = map[string]json.RawMessage{}
	server := httptest.NewServer(s)
	defer server.Close()
	var out strings.Builder
	d := readInTempDir(t, text)
	validation := NewValidation(d, declared.Options{}, &out)
	sys := validation.System()
	for _, id := range s.Nodes() {
		address := server.Listener.Addr().String()
		if s.wrongPorts && id != "n1" {
			address = s.otherAddress
		}
		require.NoError(t, sys.Ready(t.Context(), cluster.Node{ID: id, Ports: cluster.Ports{"client": address}}))
	}
	wrong, err := validation.Run(t.Context(), s)
	require.NoError(t, err)
	return wrong, out.String()
}

func TestValidationWarnsOfSlowOperations(t *testing.T) {
	const recover = "times: {recover: 300ms"
	wrong, told := runValidation(t, &fakeStore{slow: 20 * time.Millisecond}, recover, recover+", op-timeout: 40ms")
	require.Empty(t, wrong)
	slow := regexp.MustCompile("SLOW: register read .*").FindString(told)
	golden.Says(t, regexp.MustCompile(`took \S+s\.`).ReplaceAllString(slow, "took 20ms."))
	_, told = runValidation(t, &fakeStore{}, recover, recover+", op-timeout: 1m")
	require.NotContains(t, told, "SLOW")
}

func TestValidationAllowsFailedCASFromAbsent(t *testing.T) {
	const from = `{{or .Expect "null"}}}'
      answers:
        - {where: {swapped: "true"}, is: ok}
        - {where: {swapped: "false"}, is: refused, value: found}`
	wrong, told := runValidation(t, &fakeStore{}, from, `{{or .Expect "-1"}}}'
      answers:
        - {where: {swapped: "true"}, is: ok}
        - {where: {swapped: "false"}, is: fail}`)
	require.Empty(t, wrong, told)
	golden.Says(t, told)

	wrong, _ = runValidation(t, &fakeStore{}, from, `{{or .Expect "null"}}}'
      answers:
        - {where: {swapped: "{{if .Expect}}never{{else}}true{{end}}"}, is: fail}
        - {where: {swapped: "true"}, is: ok}
        - {where: {swapped: "false"}, is: refused, value: found}`)
	golden.Says(t, strings.Join(wrong, "\n"))
}

func TestValidationAllowsLossIfKeepsNothing(t *testing.T) {
	wrong, _ := runValidation(t, &fakeStore{forgets: true}, "", "")
	golden.Says(t, strings.Join(wrong, "\n"))
	wrong, told := runValidation(t, &fakeStore{forgets: true}, "consistency: linearizable",
		"consistency: linearizable, crash: keeps-nothing")
	require.Empty(t, wrong)
	golden.Says(t, told)
}

func TestValidationReportsSkippedChecks(t *testing.T) {
	_, told := runValidation(t, &fakeStore{forgets: true}, "value: v}", `value: ., each: "5"}`)
	_, last, _ := strings.Cut(told, "started again with its data:\n")
	golden.Says(t, last)
}

func TestValidationQuotesRequestAndCauses(t *testing.T) {
	const read = "http: GET /{{.Key}}"
	for _, row := range []struct{ name, from, to string }{
		{"a read elsewhere", read, "http: GET /other/{{.Key}}"},
		{"an answer without a rule", "{status: 200, is: ok, value: v}", "{status: 201, is: ok, value: v}"},
	} {
		t.Run(row.name, func(t *testing.T) {
			wrong, _ := runValidation(t, &fakeStore{}, row.from, row.to)
			golden.Says(t, wrong)
		})
	}
}

func TestValidationSuspectsPathIfAllAre404(t *testing.T) {
	d := read(t, strings.Replace(declaredtest.TinyDescription, "{status: 200, where", "{status: 201, where", 1))
	at := fixedServer(t, 404, "no such page", nil)
	var told strings.Builder
	validation := NewValidation(d, declared.Options{}, &told)
	sys := validation.System()
	require.NoError(t, sys.Ready(t.Context(), at))
	validation.at = at
	validation.runScript(t.Context(), scripts[0])
	golden.Says(t, strings.Join(validation.problems, "\n"))
}
