package defects

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
)

// generatedCluster runs a generated store. It takes its clock and its queue of completions from a virtualCluster.
type generatedCluster struct {
	events virtualCluster
	design Design
	store  *GeneratedStore
	open   map[history.Process]*Call

	timeout time.Duration // of the latest action
}

// observedCluster is a generatedCluster whose nodes say who leads.
type observedCluster struct{ *generatedCluster }

func (c observedCluster) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	if c.design.Has(SlowStatus) && c.Now() > MainTime/2 && 0 < c.timeout && c.timeout < Timeout*2/3 {
		return cluster.Status{}, context.DeadlineExceeded
	}
	return c.store.Status(n)
}

func newGeneratedCluster(d Design) *generatedCluster {
	return &generatedCluster{design: d, store: NewGeneratedStore(d), open: map[history.Process]*Call{}}
}

func (c *generatedCluster) Name() string            { return record.GoSim }
func (c *generatedCluster) Nodes() []history.NodeID { return c.design.Nodes }
func (c *generatedCluster) Now() time.Duration      { return c.events.now }

func (c *generatedCluster) Act(a *cluster.Action) {
	c.timeout = a.Timeout
	c.events.Act(a)
}

func (c *generatedCluster) Offers(cluster.System) cluster.Offers {
	return cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks,
		cluster.CanCutPower, cluster.CanTestDisks)
}

func (c *generatedCluster) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	if c.design.Has(NoStatus) {
		return c, nil
	}
	return observedCluster{c}, nil
}

func (c *generatedCluster) Roles() cluster.Roles {
	if !c.design.Has(Gateways) {
		return nil
	}
	gateways := c.design.ClientNodes()
	return cluster.Roles{
		{Name: "gateway", Nodes: gateways, Clients: true},
		{Name: "data", Nodes: c.design.Nodes[len(gateways):], Leader: true, Quorum: true},
	}
}

func (c *generatedCluster) Invoke(p history.Process, n history.NodeID, in history.Input) {
	call := c.store.Serve(Request{Input: in, Object: c.design.Workload.Object, Node: n, Client: p})
	c.open[p] = call

	done := cluster.Completion{Process: p}
	if call.Node != n {
		done.Node = call.Node
	}
	c.events.schedule(done, call.End-call.At)
}

func (c *generatedCluster) Await(ctx context.Context, until time.Duration) (cluster.Completion, bool) {
	done, ok := c.events.Await(ctx, until)
	c.store.Advance(c.Now())
	if ok && done.Action == nil {
		done.Output, done.Err = c.open[done.Process].Output, c.open[done.Process].Err
	}
	return done, ok
}

// Close reports the exits. They leave no panic in a log, which would make them easy to find.
func (c *generatedCluster) Close() (err error) {
	for _, n := range c.store.Exits() {
		err = errors.Join(err, cluster.ExitError{Node: n, Text: fmt.Sprintf("%s exited with status 1", n)})
	}
	return err
}

func (c *generatedCluster) Kill(_ context.Context, targets ...history.NodeID) error {
	c.store.Kill(targets...)
	return nil
}

// CutPower loses nothing, because the store syncs each change.
func (c *generatedCluster) CutPower(ctx context.Context, targets ...history.NodeID) error {
	return c.Kill(ctx, targets...)
}

func (c *generatedCluster) TestDisk(_ context.Context, n history.NodeID, _ string) (cluster.DiskTest, error) {
	isDiskless := c.design.Has(Gateways) && slices.Contains(c.design.ClientNodes(), n)
	return cluster.DiskTest{Unused: isDiskless, OnlyPlainWrites: isDiskless}, nil
}

func (c *generatedCluster) ReadDisk(context.Context, history.NodeID) (cluster.DiskDamage, error) {
	return cluster.DiskDamage{}, nil
}

func (c *generatedCluster) Restart(ctx context.Context, targets ...history.NodeID) error {
	c.store.Restart(targets...)
	for _, n := range targets {
		if c.Ready(ctx, n) != nil {
			return fmt.Errorf("start %s: %w", n, cluster.ErrExited)
		}
	}
	return nil
}

func (c *generatedCluster) Ready(_ context.Context, n history.NodeID) error {
	_, err := c.store.Status(n)
	return err
}

func (c *generatedCluster) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	return c.store.Condition(n), nil
}

// Cut expects links that isolate one node.
func (c *generatedCluster) Cut(_ context.Context, links []cluster.Link) error {
	c.events.isCut = true
	for _, n := range c.design.Nodes {
		if !slices.ContainsFunc(links, func(l cluster.Link) bool { return l.From != n && l.To != n }) {
			c.store.CutOff(n)
		}
	}
	return nil
}

func (c *generatedCluster) Mend(context.Context, []cluster.Link) error {
	c.events.isCut = false
	c.store.Reconnect()
	return nil
}

func (c *generatedCluster) TestLinks(
	ctx context.Context, links []cluster.Link, t cluster.LinkTest,
) ([]cluster.LinkResult, error) {
	return c.events.TestLinks(ctx, links, t)
}

func (c *generatedCluster) Maintain(context.Context, ...cluster.MaintenanceRequest) error {
	c.store.Maintain()
	return nil
}
