package docker

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
)

// logRetryInterval is how often a watch asks for the log of a stopped container. The daemon streams that of a running one.
const logRetryInterval = 50 * time.Millisecond

// WatchLogs implements [cluster.LogWatcher].
func (c *Cluster) WatchLogs(pattern *regexp.Regexp) (cluster.Watch, error) {
	start := &watchStart{at: time.Now()}
	watch := live.NewWatch()
	for _, id := range c.order {
		for _, p := range c.nodes[id].programs {
			tail := &containerTail{cluster: c, program: p, start: start}
			watch.Add(id, live.AwaitLine(pattern, logRetryInterval, tail.copyNew), nil)
		}
	}
	return watch, nil
}

// watchStart is the time at which a watch began.
type watchStart struct {
	at time.Time // on this machine's clock

	once        sync.Once
	daemonAhead time.Duration
	err         error
}

// onDaemonClock returns the time on the clock that stamps the logs. The daemon may run on another machine.
func (s *watchStart) onDaemonClock(ctx context.Context, c *Cluster) (time.Time, error) {
	s.once.Do(func() { s.daemonAhead, s.err = c.readDaemonClock(ctx) })
	return s.at.Add(s.daemonAhead), s.err
}

// readDaemonClock returns how far the daemon's clock is ahead of ours. A difference that the time of the request can
// explain counts as none.
func (c *Cluster) readDaemonClock(ctx context.Context) (time.Duration, error) {
	asked := time.Now()
	info, err := c.cli.Info(ctx)
	if err != nil {
		return 0, fmt.Errorf("read the daemon's clock: %w", err)
	}
	answered := time.Now()

	reading, err := time.Parse(time.RFC3339Nano, info.SystemTime)
	switch {
	case err != nil: // a daemon that does not tell is taken to be local
		return 0, nil
	case reading.Before(asked):
		return reading.Sub(asked), nil
	case reading.After(answered):
		return reading.Sub(answered), nil
	}
	return 0, nil
}

// containerTail is a position in the log of a program.
type containerTail struct {
	cluster *Cluster
	program *program
	start   *watchStart
	since   time.Time // on the daemon's clock: earlier messages are not copied; zero before the first copy
}

// copyNew copies the log until the program's container stops.
func (t *containerTail) copyNew(ctx context.Context, w io.Writer) error {
	if t.since.IsZero() {
		var err error
		if t.since, err = t.start.onDaemonClock(ctx, t.cluster); err != nil {
			return err
		}
	}

	log, err := t.cluster.cli.ContainerLogs(ctx, t.program.container, container.LogsOptions{
		ShowStdout: true, ShowStderr: true, Follow: true, Timestamps: true, Since: t.since.Format(time.RFC3339Nano),
	})
	if cerrdefs.IsNotFound(err) || cerrdefs.IsConflict(err) { // an upgrade or a join is replacing its container
		return nil
	}
	if err != nil {
		return err
	}

	messages := stampWriter(func(text []byte, at time.Time) error {
		if !at.Before(t.since) { // the messages of the two streams may be slightly out of order
			t.since = at.Add(time.Nanosecond)
		}
		_, err := w.Write(text)
		return err
	})
	return messages.readAll(log)
}
