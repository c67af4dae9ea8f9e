package defects

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/picturetest"
	"senkei/nemesis"
	"senkei/workloads"
)

var (
	nodes          = []history.NodeID{"n1", "n2", "n3"}
	errUnreachable = fmt.Errorf("connection refused: %w", cluster.ErrNoEffect)
)

// virtualCluster is a runtime and its cluster, on virtual time. Operations take effect when they are invoked.
type virtualCluster struct {
	serve     func(Request) (history.Output, error)
	system    cluster.System // may be nil
	onKill    func()
	object    history.Object
	now       time.Duration
	scheduled []completion // in order of time
	down      map[history.NodeID]bool
	isCut     bool
}

type completion struct {
	cluster.Completion
	at time.Duration
}

func newCluster(s *Store) *virtualCluster {
	return &virtualCluster{serve: s.Do, onKill: func() {}, down: map[history.NodeID]bool{}}
}

func (c *virtualCluster) Name() string            { return "virtual" }
func (c *virtualCluster) Nodes() []history.NodeID { return nodes }
func (c *virtualCluster) Now() time.Duration      { return c.now }
func (c *virtualCluster) Close() error            { return nil }

func (c *virtualCluster) Offers(cluster.System) cluster.Offers {
	return cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks,
		cluster.CanRun("stop"))
}

func (c *virtualCluster) Start(
	_ context.Context, _ cluster.System, o history.Object, _ []history.NodeID,
) (cluster.Cluster, error) {
	c.object = o
	return c, nil
}

func (c *virtualCluster) Invoke(p history.Process, n history.NodeID, in history.Input) {
	done := cluster.Completion{Process: p, Err: errUnreachable}
	if !c.down[n] {
		done.Output, done.Err = c.serve(Request{Input: in, Object: c.object, Node: n, Client: p, At: c.now})
	}
	latency := 10 * time.Millisecond
	if done.Err != nil {
		latency = 100 * time.Millisecond // so that retries do not flood the history
	}
	c.schedule(done, latency)
}

func (c *virtualCluster) Act(a *cluster.Action) {
	c.schedule(cluster.Completion{Action: a, Err: a.Do(context.Background())}, time.Millisecond)
}

func (c *virtualCluster) schedule(done cluster.Completion, after time.Duration) {
	c.scheduled = append(c.scheduled, completion{done, c.now + after})
	slices.SortStableFunc(c.scheduled, func(a, b completion) int { return int(a.at - b.at) })
}

func (c *virtualCluster) Await(_ context.Context, until time.Duration) (cluster.Completion, bool) {
	if len(c.scheduled) == 0 || c.scheduled[0].at > max(until, c.now) {
		c.now = max(c.now, until)
		return cluster.Completion{}, false
	}
	next := c.scheduled[0]
	c.scheduled, c.now = c.scheduled[1:], max(c.now, next.at)
	return next.Completion, true
}

func (c *virtualCluster) Kill(_ context.Context, targets ...history.NodeID) error {
	for _, n := range targets {
		c.down[n] = true
	}
	c.onKill()
	return nil
}

func (c *virtualCluster) Restart(context.Context, ...history.NodeID) error {
	clear(c.down)
	return nil
}

func (c *virtualCluster) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	if c.down[n] {
		return cluster.NodeState{State: cluster.Stopped}, nil
	}
	return cluster.NodeState{State: cluster.Running}, nil
}

// Cut drops the test packets of the links. It has no effect on the store, unless serve looks at isCut.
func (c *virtualCluster) Cut(context.Context, []cluster.Link) error {
	c.isCut = true
	return nil
}

func (c *virtualCluster) Mend(context.Context, []cluster.Link) error {
	c.isCut = false
	return nil
}

func (c *virtualCluster) TestLinks(
	_ context.Context, links []cluster.Link, t cluster.LinkTest,
) (results []cluster.LinkResult, _ error) {
	for _, l := range links {
		r := cluster.LinkResult{Link: l, Sent: t.Packets}
		if !c.isCut {
			r.Received = t.Packets
		}
		results = append(results, r)
	}
	return results, nil
}

// InjectDefined stops the nodes, as a command of the user's would.
func (c *virtualCluster) InjectDefined(ctx context.Context, _ string, targets []history.NodeID) error {
	return c.Kill(ctx, targets...)
}

// HealDefined succeeds, and does nothing.
func (c *virtualCluster) HealDefined(context.Context, string, []history.NodeID) error { return nil }

func (c *virtualCluster) ConfirmDefined(_ context.Context, _ string, n history.NodeID, _ bool) (bool, error) {
	return c.down[n], nil
}

// kill returns a schedule that takes the targets down for a moment.
func kill(at time.Duration, targets ...history.NodeID) nemesis.Schedule {
	return nemesis.Schedule{{At: at, For: 400 * time.Millisecond, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: targets}}}}
}

// pictures counts the violations whose reports were compared with their histories.
var pictures picturetest.Tally

// run runs a workload on c, judges it, and checks its report. test holds the store's promise.
func (c *virtualCluster) run(t *testing.T, test harness.Test, w workloads.Workload, s nemesis.Schedule) harness.Result {
	test.Name, test.Workload, test.Nodes, test.Nemesis, test.Direct = "defects", w.Name, nodes, s.Kinds(), true
	if test.Rate == 0 && slices.Contains(w.Functions, history.Acquire) {
		test.Rate = 60 // most acquires are refused
	}
	test.Rate = cmp.Or(test.Rate, 25)
	test.Clients, test.Keys, test.OpsPerKey, test.Reads, test.Seed = 3, 1, cmp.Or(test.OpsPerKey, int(test.Rate)), 0.4, 1
	w.Timeline = nil // to save time
	test.Time, test.Recover = harness.Duration(RunTime), harness.Duration(2*time.Second)
	folder, err := os.MkdirTemp(t.ArtifactDir(), "run") // a test may make several runs
	require.NoError(t, err)
	dir := harness.Dir(folder)
	parts := harness.Parts{Runtime: c, System: c.system, Workload: w, Schedule: s}
	require.NoError(t, harness.Run(t.Context(), test, parts, dir))
	result, err := harness.Judge(t.Context(), dir, w, harness.RunProperties(), checker.Limits{})
	require.NoError(t, err)
	pictures.Check(t, dir)
	return result
}
