package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/docker/docker/api/types/container"

	"senkei/harness/record/rundir"
	"senkei/internal/base/output"
)

// This file reports on the compose services that are not nodes.

// watchHelpers tells the user of each helper that exits with an error, until c.unwatchHelpers is called.
//
// The failure does not end the run, because it may be harmless. For example, the helper may be an application
// that merely uses the store. But it may also be an init job, and then the message explains why the store does
// not work.
func (c *Cluster) watchHelpers(progress func(string)) {
	ctx, cancel := context.WithCancel(context.Background())
	var watchers sync.WaitGroup
	for _, h := range c.helpers {
		watchers.Go(func() { c.reportFailure(ctx, h.programs[0], progress) })
	}
	c.unwatchHelpers = func() {
		cancel()
		watchers.Wait()
	}
}

// reportFailure waits until a helper's program exits or ctx ends, and then reports the exit code unless it is 0.
func (c *Cluster) reportFailure(ctx context.Context, p *program, progress func(string)) {
	var code int64
	exited, failed := c.cli.ContainerWait(ctx, p.container, container.WaitConditionNotRunning)
	select {
	case result := <-exited:
		code = result.StatusCode
	case <-failed:
	}
	if code != 0 {
		ctx, cancel := detachedContext(ctx)
		defer cancel()
		progress(fmt.Sprintf("%s exited with code %d; its last log line: %s", p.name, code, c.lastLines(ctx, p, 1)))
	}
}

// releaseHelpers stops watching the helpers, and saves their logs beside those of the nodes.
func (c *Cluster) releaseHelpers(ctx context.Context) error {
	if c.unwatchHelpers != nil {
		c.unwatchHelpers()
	}
	var failed []error
	for _, h := range c.helpers {
		if c.runDir == "" || len(h.programs) == 0 {
			continue
		}
		path := rundir.Dir(c.runDir).NodeLog(h.id)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if err == nil {
			err = output.WriteFile(path, func(w io.Writer) error {
				masked := c.secrets.NewLogWriter(w)
				return errors.Join(c.logs(ctx, h.programs[0], masked), masked.Flush())
			})
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}
