package assertions

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/rundir"
	"senkei/history"
)

var nodes = []history.NodeID{"n1"}

// report returns a line as the Go SDK writes it.
func report(kind string, hit, mustHit, condition bool) string {
	return fmt.Sprintf(`{"antithesis_assert":{"location":{"class":"main","function":"f","file":"a.go","begin_line":7,`+
		`"begin_column":0},"details":{"x":1},"assert_type":%q,"display_type":"X","message":"m","id":"m","hit":%t,`+
		`"must_hit":%t,"condition":%t}}`+"\n", kind, hit, mustHit, condition)
}

var failure = report("always", true, true, false)

// fakeNode is a cluster of one node, whose file is emptied by a restart.
type fakeNode struct {
	cluster.Cluster
	cluster.LogSource
	cluster.Killer

	mu   sync.Mutex
	file string
	err  error
}

func (*fakeNode) Nodes() []history.NodeID                      { return nodes }
func (*fakeNode) AssertionFile(history.NodeID) (string, error) { return "sdk.jsonl", nil }

func (n *fakeNode) ReadFile(context.Context, history.NodeID, string, int64) ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return []byte(n.file), n.err
}

func (n *fakeNode) set(file string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.file = file
}

func (n *fakeNode) Restart(context.Context, ...history.NodeID) error {
	n.set("")
	return nil
}

// collect runs a collector during run, and returns the verdict and the collector's doubts.
func collect(t *testing.T, n *fakeNode, preexisting bool, run func(*Collector)) (checker.Verdict, error) {
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.Mkdir(dir.NodeLogs(), 0o755))
	c, err := Start(t.Context(), n, n, dir, strings.Clone, preexisting)
	require.NoError(t, err)
	run(c)
	err = c.Stop(nodes)
	return Check(dir, nodes), err
}

func idle(*Collector) {}

func TestOnlyBrokenInvariantsFail(t *testing.T) {
	for file, want := range map[string]checker.Status{
		failure:                              checker.Invalid,
		report("always", true, false, false): checker.Invalid,
		report("reachability", true, false, false):  checker.Invalid,
		report("always", true, true, true):          checker.Valid,
		report("always", false, true, false):        checker.Valid,
		report("reachability", false, false, false): checker.Valid,
		report("reachability", true, true, true):    checker.Valid,
		report("sometimes", true, true, false):      checker.Valid,
		`{"antithesis_sdk":{}}` + "\nnoise\n":       checker.Valid,
	} {
		v, err := collect(t, &fakeNode{file: file}, false, idle)
		require.NoError(t, err)
		require.Equal(t, want, v.Status, file)
	}
}

func TestTheSDKsWarningAboutCgoIsNoFailure(t *testing.T) {
	warning := strings.ReplaceAll(failure, `"m"`, `"Go application under test compiled with CGO enabled"`)
	v, err := collect(t, &fakeNode{file: warning}, false, idle)
	require.NoError(t, err)
	require.Equal(t, checker.Valid, v.Status)
}

func TestLinesThatAreNotStrictJSONCount(t *testing.T) {
	success := report("always", true, true, true)
	withCondition := func(text string) string { return strings.Replace(success, "true}}", text+"}}", 1) }
	withDetail := func(line, text string) string { return strings.Replace(line, `"x":1`, `"x":`+text, 1) }
	for want, files := range map[checker.Status][]string{
		checker.Invalid: {
			withDetail(failure, "Infinity"), withDetail(failure, `["\"NaN", NaN, -Infinity]`),
			withCondition("0"), withCondition("0.0"), withCondition("null"), withCondition(`""`),
			withCondition("[]"), withCondition("{}"), withDetail(success, "?") + failure,
		},
		checker.Valid: {
			withDetail(success, "NaN"), withCondition("3"), withCondition(`"no"`), withCondition("[0]"),
			withCondition("NaN"), success + failure[:40],
		},
		checker.Unknown: {withDetail(failure, "inf"), success + failure[:40] + success},
	} {
		for _, file := range files {
			v, err := collect(t, &fakeNode{file: file}, false, idle)
			require.NoError(t, err)
			require.Equal(t, want, v.Status, file)
		}
	}
}

func TestFailureSurvivesARestart(t *testing.T) {
	n := &fakeNode{}
	v, err := collect(t, n, false, func(c *Collector) {
		k, err := cluster.As[cluster.Killer](c.Guard(n))
		require.NoError(t, err)
		n.set(failure)
		require.NoError(t, k.Restart(t.Context(), nodes...))
	})
	require.NoError(t, err)
	require.Contains(t, v.Reason, `On n1, the assertion "m" (a.go:7) failed`)
}

func TestIncompleteLineIsReadAgain(t *testing.T) {
	n := &fakeNode{file: "{}\n" + failure[:40]}
	v, _ := collect(t, n, false, func(c *Collector) {
		c.save(t.Context(), nodes)
		n.set("{}\n" + failure)
	})
	require.Equal(t, checker.Invalid, v.Status)
}

func TestGapsCastDoubt(t *testing.T) {
	v, err := collect(t, &fakeNode{err: fs.ErrNotExist}, false, idle)
	require.NoError(t, err)
	require.Equal(t, checker.Unknown, v.Status)

	_, err = collect(t, &fakeNode{err: errors.New("unreadable")}, false, idle)
	require.ErrorContains(t, err, "may have been missed")

	v, err = collect(t, &fakeNode{file: failure}, true, idle)
	require.ErrorContains(t, err, "had failed before the run")
	require.Equal(t, checker.Valid, v.Status, "the failure is not this run's")
}
