package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/harness/runner/internal/collector"
	"senkei/internal/base/cmdline"
)

// logChecksOf returns the log checks that the run's system asks for. It returns an error if the runtime does not
// support them.
func logChecksOf(p Parts) (cluster.LogChecks, error) {
	source, err := cluster.SystemAs[cluster.LogSource](p.System)
	if err != nil {
		return cluster.LogChecks{}, nil
	}
	checks := source.LogChecks()
	if checks.Assertions && p.Runtime.Offers(p.System).Lacks(cluster.CanReadFiles) != nil {
		return checks, fmt.Errorf("the runtime %s cannot read the nodes' assertions: %w",
			cmdline.RuntimeName(p.Runtime.Name()), errors.ErrUnsupported)
	}
	return checks, nil
}

// collectAssertions starts to collect the store's own assertion results, if t.Logs.Assertions is set. On
// error, it closes c.
//
// Use the returned cluster in place of c. This wrapper saves a node's assertions before a fault can erase
// them. Call the returned stop function before releasing the cluster.
func collectAssertions(
	ctx context.Context, t record.Record, sys cluster.System, c cluster.Cluster, dir record.Dir,
) (_ cluster.Cluster, stop func() error, _ error) {
	source, err := cluster.SystemAs[cluster.LogSource](sys)
	if err != nil || !t.Logs.Assertions {
		return c, func() error { return nil }, nil
	}
	collecting, err := collector.Start(ctx, c, source, dir.Files(), traits.SecretsOf(sys).Text, t.Traits().External)
	if err != nil {
		return nil, nil, errors.Join(err, c.Close())
	}
	return collecting.Guard(c), func() error { return collecting.Stop(c.Nodes()) }, nil
}

// markLogTimes notes when the logs of real nodes grow, until stop is called. The run's clock read zero at began.
func markLogTimes(t record.Record, began time.Time, c cluster.Cluster, dir record.Dir) (stop func()) {
	if t.Traits().VirtualClock {
		return func() {}
	}
	marker := nodelog.StartMarker(dir.Files(), func() time.Duration { return time.Since(began) })
	return func() {
		defer marker.Close()
		timer, err := cluster.As[traits.LogTimer](c)
		if err != nil {
			return
		}
		marker.Stop()
		ctx, cancel := context.WithTimeout(context.Background(), logTimesTimeout)
		defer cancel()
		for _, n := range c.Nodes() { // after an error, the lines' own timestamps stand in
			_ = timer.LogTimes(ctx, n, func(size int64, at time.Time) { marker.Mark(n, size, at.Sub(began)) })
		}
	}
}
