//go:build !portable

package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/diskloss"
	"senkei/harness/cluster/faultfs"
	"senkei/history"
)

const (
	// crashPointTimeout is how long the nodes may take to reach a crash point.
	crashPointTimeout = 6 * time.Second
	// crashLinger is how long the nodes live on after the first has reached the point. The other nodes can
	// reach it meanwhile, and a node that answers before it has written gets its answer out.
	crashLinger       = 300 * time.Millisecond
	crashPollInterval = 5 * time.Millisecond
)

var _ cluster.Crasher = diskCluster{}

// CrashAt implements [cluster.Crasher].
func (d diskCluster) CrashAt(ctx context.Context, p cluster.CrashPoint, nodes ...history.NodeID) error {
	if p.Down > 0 {
		if err := d.machines.Kill(ctx, nodes...); err != nil {
			return err
		}
		if err := sleep(ctx, p.Down); err != nil {
			return err
		}
	}
	if err := d.killAt(ctx, p, nodes); err != nil || !p.Power {
		return err
	}
	now := d.Now()
	return d.forEachDisk(nodes, func(n history.NodeID, disk *faultfs.Disk) error {
		if err := disk.Mark(); err != nil {
			return err
		}
		return d.discardUnsynced(diskloss.Cut{At: now, Node: n, Point: disk.CrashedAt()})
	})
}

// killAt freezes the nodes' disks at p, and then kills the nodes. If p.Down is set, it first starts them.
func (d diskCluster) killAt(ctx context.Context, p cluster.CrashPoint, nodes []history.NodeID) error {
	for _, n := range nodes {
		disk := d.disks[n]
		if disk == nil {
			return fmt.Errorf("%q is not a node of this cluster", n)
		}
		disk.SetCrashPoint(p)
		defer disk.Thaw()
	}
	startCtx, stopWaiting := context.WithCancel(ctx)
	var starting sync.WaitGroup
	if p.Down > 0 {
		// A node that freezes as it starts never becomes ready, so an error means nothing here. A node that
		// cannot start at all shows that again when the fault is healed.
		starting.Go(func() { _ = d.machines.Restart(startCtx, nodes...) })
	}
	err := d.awaitCrashPoint(ctx, nodes)
	stopWaiting()
	starting.Wait()
	if p.Terminate && err == nil {
		err = d.terminateFrozen(ctx, nodes)
	}
	stop := func() error {
		return SideBySide(nodes, func(n history.NodeID) error { return d.machines.Stop(ctx, n) })
	}
	if p.Power && err == nil {
		return d.killSilently(ctx, stop, nodes)
	}
	return errors.Join(err, stop())
}

// terminateFrozen shuts down nodes whose disks are frozen. It thaws the disks once the signal has had time to arrive, so
// that the shutdown overtakes the work that the crash point has held up.
func (d diskCluster) terminateFrozen(ctx context.Context, nodes []history.NodeID) error {
	terminator, err := cluster.As[cluster.Terminator](d.Cluster)
	if err != nil {
		return err
	}
	var thawing sync.WaitGroup
	defer thawing.Wait()
	thawing.Go(func() {
		_ = sleep(ctx, crashLinger) // the disks thaw in any case
		for _, n := range nodes {
			d.disks[n].Thaw()
		}
	})
	return terminator.Terminate(ctx, nodes...)
}

// awaitCrashPoint returns crashLinger after one of the nodes has reached its crash point, or after crashPointTimeout
// if none does.
func (d diskCluster) awaitCrashPoint(ctx context.Context, nodes []history.NodeID) error {
	reached := func(n history.NodeID) bool { return d.CrashedAt(n) != "" }
	for end := time.Now().Add(crashPointTimeout); time.Now().Before(end); {
		if slices.ContainsFunc(nodes, reached) {
			return sleep(ctx, crashLinger)
		}
		if err := sleep(ctx, crashPollInterval); err != nil {
			return err
		}
	}
	return nil
}

// CrashedAt implements [cluster.Crasher].
func (d diskCluster) CrashedAt(n history.NodeID) string {
	if d.disks[n] == nil {
		return ""
	}
	return d.disks[n].CrashedAt()
}

// TakeDiskCalls implements [cluster.Crasher].
func (d diskCluster) TakeDiskCalls() []cluster.DiskCallCount {
	sums := map[cluster.DiskCallCount]int{}
	for _, disk := range d.disks {
		for kind, count := range disk.TakeCalls() {
			sums[kind] += count
		}
	}
	var all []cluster.DiskCallCount
	for kind, sum := range sums {
		kind.Count = sum
		all = append(all, kind)
	}
	slices.SortFunc(all, func(a, b cluster.DiskCallCount) int {
		return cmp.Or(cmp.Compare(a.Count, b.Count), cmp.Compare(a.Call, b.Call), cmp.Compare(a.Files, b.Files))
	})
	return all
}
