package runner

import (
	"context"
	"slices"
	"time"

	"senkei/history"
	"senkei/workloads"
)

// This file gives the replicas two more entries at the end of a run. A follower that rejects every entry but accepts
// snapshots is level with the others after each snapshot, and a run often ends on one. Two entries are too few for
// another snapshot, so such a follower stays behind. They can take seconds, so only runs on virtual time have them.

const (
	// lastKey is a key that no workload uses.
	lastKey = "k0"
	// lastEntryPause follows each entry, unless all replicas have it sooner. It is longer than a correct follower may
	// trail; see package replicas.
	lastEntryPause = 2 * time.Second
)

// writeLastEntries writes lastKey twice, and reads it. It does nothing unless the checks of the workload can
// judge these operations.
func (r *run) writeLastEntries(ctx context.Context) error {
	suitable := []string{workloads.Register().Name, workloads.Delete().Name, workloads.LastingWatch().Name}
	if !slices.Contains(suitable, r.test.Workload) {
		return nil
	}
	g := &retryingWriter{}
	for range 2 {
		before := r.sampler.highestIndex()
		g.triesLeft = r.test.Clients
		r.loop.Issue(g)
		if err := r.drive(ctx, phaseComparing, r.cluster.Now()+finalReadsTimeout, r.loop.Exhausted); err != nil {
			return err
		}
		replicated := func() bool { return r.sampler.highestIndex() > before && r.sampler.allAgree() }
		if err := r.drive(ctx, phaseComparing, r.cluster.Now()+lastEntryPause, replicated); err != nil {
			return err
		}
	}
	r.loop.Issue(workloads.FinalReads([]string{lastKey}))
	return r.drive(ctx, phaseComparing, r.cluster.Now()+finalReadsTimeout, r.loop.Exhausted)
}

// retryingWriter is a generator that writes lastKey through one client after another, until a write succeeds.
type retryingWriter struct {
	triesLeft int
	writes    int
	open      bool
}

func (g *retryingWriter) Next(v workloads.View) workloads.Next {
	switch {
	case g.open:
		return workloads.Next{Status: workloads.Pending}
	case g.triesLeft == 0:
		return workloads.Next{Status: workloads.Exhausted}
	}
	g.triesLeft--
	g.writes++
	g.open = true
	in := history.Input{F: history.Write, Key: lastKey, Value: history.Int(int64(g.writes))}
	return workloads.Next{Status: workloads.Ready, Client: v.Free[g.writes%len(v.Free)], Input: in}
}

func (g *retryingWriter) Done(op history.Op) {
	g.open = false
	if op.Outcome == history.OK {
		g.triesLeft = 0
	}
}
