package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file lets a caller observe the effect of the active faults. A live runtime has to measure that effect. The
// simulator computes it from its own state instead.

// TestLinks returns the average effect of the active faults on each link, excluding the link's normal delay
// and loss. It sends no test packets, so it takes no virtual time and does not affect the nodes' messages.
func (w *World) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	results := make([]cluster.LinkResult, len(links))
	for i, l := range links {
		from, to := w.slot(l.From), w.slot(l.To)
		if from == nil || to == nil {
			return nil, fmt.Errorf("%s>%s is not a link of this cluster", l.From, l.To)
		}
		results[i] = w.network.faultsOn(from.server, to.server).measure(t)
		results[i].Link = l
	}
	return results, nil
}

func (f *linkFaults) measure(t cluster.LinkTest) cluster.LinkResult {
	result := cluster.LinkResult{Sent: t.Packets}
	if f.cut || slices.Contains(f.kinds, t.Kind) {
		return result
	}
	traffic := cluster.Traffic{}
	if f.shape != nil {
		traffic = *f.shape
	}
	share := func(percent int) int { return (t.Packets*percent + 99) / 100 }
	result.Received = t.Packets - share(traffic.Loss)
	if traffic.Flap > 0 {
		result.Received /= 2
	}
	result.Duplicates, result.Overtaken = share(traffic.Duplicate), share(traffic.Reorder)
	result.Delay, result.Rate = traffic.Delay+traffic.Jitter/2, traffic.Bandwidth
	return result
}

// Inspect returns a node's run state, incarnation and CPU limit.
func (w *World) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	st := w.slot(n)
	if st == nil {
		return cluster.NodeState{}, fmt.Errorf("%q is not a node of this cluster", n)
	}
	c := cluster.NodeState{
		State: cluster.Running, Lives: fmt.Sprintf("%s life %d", st.server.id, st.server.epoch),
		Limits: cluster.Limits{CPU: st.server.cpuPercent},
	}
	switch {
	case st.server.process == nil:
		c.State = cluster.Stopped
	case st.server.paused:
		c.State = cluster.Frozen
	}
	return c, nil
}

// TestDisk reports how a write to the node's disk would fare under the active faults: whether it would fail,
// hang or be slow. It writes nothing, and takes no virtual time.
func (w *World) TestDisk(_ context.Context, n history.NodeID, _ string) (cluster.DiskTest, error) {
	st := w.slot(n)
	if st == nil {
		return cluster.DiskTest{}, fmt.Errorf("%q is not a node of this cluster", n)
	}
	in := st.server.disk.faults
	is := cluster.DiskTest{Hangs: in[cluster.DiskStalled] > 0}
	if in[cluster.DiskSlow] > 0 {
		is.Took = cmp.Or(st.server.disk.delay, (slowDiskFactor-1)*w.opts.Disk.SyncMax)
	}
	switch {
	case in[cluster.DiskFailing] > 0:
		is.Write = errFailing
	case in[cluster.DiskFull] > 0:
		is.Write = errFull
	case in[cluster.DiskUnsyncable] > 0:
		is.Sync = errFailing
	}
	return is, nil
}

// ReadDisk reports the power losses and corruption that a node's disk has suffered.
func (w *World) ReadDisk(_ context.Context, n history.NodeID) (cluster.DiskDamage, error) {
	st := w.slot(n)
	if st == nil {
		return cluster.DiskDamage{}, fmt.Errorf("%q is not a node of this cluster", n)
	}
	disk := st.server.disk
	is := cluster.DiskDamage{Lost: fmt.Sprintf("its disk lost its power %d times", disk.powerLosses)}
	if disk.corrupt {
		is.Rotten = []string{"an entry of the log"}
	}
	if disk.powerLosses == 0 {
		is.LossErr = errors.New(is.Lost)
	}
	return is, nil
}
