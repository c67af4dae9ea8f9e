package verdict

import (
	"cmp"
	"html"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/workloads"
)

// script records a run of sequential operations.
type script struct {
	*history.Recorder
	t    *testing.T
	dir  record.Dir
	now  time.Duration
	node history.NodeID // the node that receives the requests
}

func (s *script) do(p history.Process, in history.Input, out history.Output, outcome history.Outcome) {
	s.now += time.Millisecond
	require.NoError(s.t, s.Invoke(p, s.node, in, s.now))
	_, err := s.Complete(p, out, outcome, "", s.now+time.Millisecond)
	require.NoError(s.t, err)
}

// kill records that n1 is killed, calls meanwhile, and records the restart.
func (s *script) kill(meanwhile func()) {
	s.now += 2 * time.Millisecond
	require.NoError(s.t, s.Inject(1, "kill", "kill n1", "kill n1", nil, s.now))
	meanwhile()
	s.now += 18 * time.Millisecond
	require.NoError(s.t, s.Heal(1, "kill", "kill n1", "kill n1", nil, s.now))
}

// requireInReport requires that the report contains everything that the terminal shows.
func requireInReport(t *testing.T, page string, v checker.Verdict) {
	page = html.UnescapeString(page)
	// The banner may break the summary into two lines, between its clauses.
	clauses := regexp.MustCompile(`[;:] `).Split(v.Summary, -1)
	require.Contains(t, page, "Invalid: "+clauses[0])
	for _, clause := range clauses[1:] {
		require.Contains(t, strings.ToLower(page), strings.ToLower(clause))
	}
	for _, sentence := range v.Because() {
		require.Contains(t, page, sentence)
	}
}

// checkScript judges the run that a script records, and returns its report too. The default workload is register.
func checkScript(t *testing.T, test record.Record, play func(s *script)) (r record.Result, page string) {
	dir, err := record.NewDir(t.TempDir(), "script", time.Now())
	require.NoError(t, err)
	test.Name, test.Workload, test.Nodes, test.Clients, test.Keys, test.OpsPerKey = "script", cmp.Or(test.Workload, "register"), []history.NodeID{"n1", "n2"}, 2, 1, 9
	test.Nemesis, test.Started, test.Ended = []string{"kill"}, time.Now(), time.Now()
	require.NoError(t, dir.WriteTest(test))
	f, err := os.Create(dir.History())
	require.NoError(t, err)
	s := &script{Recorder: history.NewRecorder(f), t: t, dir: dir, node: "n1"}
	play(s)
	require.NoError(t, s.Close())
	w, err := workloads.Named(test.Workload)
	require.NoError(t, err)
	r, err = Judge(t.Context(), dir, w, Options{Properties: RunProperties()})
	require.NoError(t, err)
	text, err := os.ReadFile(dir.Report())
	require.NoError(t, err)
	return r, string(text)
}
