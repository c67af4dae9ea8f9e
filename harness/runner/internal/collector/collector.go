// Package collector copies the nodes' assertions to the run's directory, before a restart can erase them.
package collector

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record/assertions"
	"senkei/harness/record/rundir"
	"senkei/history"
)

const (
	// pollInterval is how often we read the file to which a node writes the results of its assertions.
	//
	// The Antithesis SDK, which writes that file, empties it whenever the node starts. When Senkei restarts a
	// node, it reads the file first, so nothing is lost. But a node may also restart without warning, and we
	// then lose whatever it wrote since our last poll.
	pollInterval = 500 * time.Millisecond
	readTimeout  = 10 * time.Second
)

// Collector copies the nodes' assertions to a run directory. Its methods may be called from any goroutine.
type Collector struct {
	reader cluster.FileReader
	nodes  map[history.NodeID]*nodeFile

	stop    context.CancelFunc
	polling sync.WaitGroup
}

// Each node uses the Antithesis SDK to write the results of its assertions to a file. nodeFile tracks one such
// file. path locates the file on the node, and copy locates our copy in the run directory.
type nodeFile struct {
	node       history.NodeID
	path, copy string
	mask       func(line string) string

	mu      sync.Mutex
	latest  []byte                        // the file's complete lines at the latest read
	seen    map[assertions.Assertion]bool // assertions already copied, and failures from before the run
	problem error                         // why the copy may miss failures of this run, or nil
}

// Start begins to collect assertions from the cluster, and passes their texts through mask. The caller must call Stop
// before closing c.
//
// If the nodes were already running before the run, preexisting must be true. Failures that the nodes
// reported earlier are then not attributed to the run.
func Start(
	ctx context.Context, c cluster.Cluster, source cluster.LogSource, dir rundir.Dir, mask func(string) string,
	preexisting bool,
) (*Collector, error) {
	reader, err := cluster.As[cluster.FileReader](c)
	if err != nil {
		return nil, err
	}
	collector := &Collector{reader: reader, nodes: map[history.NodeID]*nodeFile{}}
	for _, n := range c.Nodes() {
		path, err := source.AssertionFile(n)
		if err != nil {
			return nil, err
		}
		f := &nodeFile{node: n, path: path, copy: dir.NodeAssertions(n), mask: mask, seen: map[assertions.Assertion]bool{}}
		if preexisting {
			if err := f.skipEarlierFailures(ctx, reader); err != nil {
				return nil, err
			}
		}
		collector.nodes[n] = f
	}
	ctx, collector.stop = context.WithCancel(context.WithoutCancel(ctx))
	for _, f := range collector.nodes {
		collector.polling.Go(func() { f.poll(ctx, reader) })
	}
	return collector, nil
}

// skipEarlierFailures marks the assertion failures that are already in the node's file as seen, so that they
// are not copied to the run directory and blamed on this run.
func (f *nodeFile) skipEarlierFailures(ctx context.Context, reader cluster.FileReader) error {
	text, err := reader.ReadFile(ctx, f.node, f.path, assertions.FileBytesMax)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the assertions of %s: %w", f.node, err)
	}
	for line := range bytes.Lines(text) {
		if a, ok := assertions.Parse(line); ok && a.HasFailed() {
			f.seen[a] = true
			// The node's assertion library (the Antithesis SDK) may report each assertion's failure only once.
			// If this assertion fails again during the run, we may never hear of it, so warn the user.
			f.problem = fmt.Errorf("on %s, the assertion %s had failed before the run: restart the node",
				f.node, f.describe(a))
		}
	}
	return nil
}

func (f *nodeFile) poll(ctx context.Context, reader cluster.FileReader) {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			_ = f.collect(ctx, reader) // the next poll retries, and Collector.save records errors
		case <-ctx.Done():
			return
		}
	}
}

// collect reads the node's assertion file, and appends any new assertions to the copy in the run directory.
// If the node's file exists, the copy is created even if there is nothing to append.
func (f *nodeFile) collect(ctx context.Context, reader cluster.FileReader) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	text, err := reader.ReadFile(ctx, f.node, f.path, assertions.FileBytesMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	file, err := os.OpenFile(f.copy, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	unread, _ := bytes.CutPrefix(text, f.latest) // the whole text, if the file was emptied since the last read
	for line := range bytes.Lines(unread) {
		if a, ok := assertions.Parse(line); ok && !f.seen[a] {
			if _, err := fmt.Fprintf(file, "%s\n", assertions.WithoutSecrets(bytes.TrimSpace(line), f.mask)); err != nil {
				return errors.Join(err, file.Close())
			}
			f.seen[a] = true
		}
	}
	f.latest = text[:bytes.LastIndexByte(text, '\n')+1]
	return file.Close()
}

// describe names an assertion, without secrets.
func (f *nodeFile) describe(a assertions.Assertion) string {
	a.Message = f.mask(a.Message)
	return a.String()
}

// save immediately copies the new assertions of the given nodes, whose files are about to be emptied or
// removed. It records any error for Collector.Stop to return.
func (c *Collector) save(ctx context.Context, nodes []history.NodeID) {
	var saving sync.WaitGroup
	for _, n := range nodes {
		f := c.nodes[n]
		if f == nil {
			continue
		}
		saving.Go(func() {
			err := f.collect(ctx, c.reader)
			f.mu.Lock()
			defer f.mu.Unlock()
			if err != nil && f.problem == nil {
				f.problem = fmt.Errorf("assertions of %s may have been missed: %w", n, err)
			}
		})
	}
	saving.Wait()
}

// Stop ends the polling, and collects the assertions of the given nodes one last time.
//
// It returns an error if it could have missed a failure. There are two causes:
//   - A node's file was unreadable.
//   - An assertion had already failed before the run. The SDK might not report it a second time.
func (c *Collector) Stop(nodes []history.NodeID) error {
	c.stop()
	c.polling.Wait()
	c.save(context.Background(), nodes)
	var problems []error
	for _, n := range nodes {
		f := c.nodes[n]
		f.mu.Lock() // if the run was interrupted, a fault may still be saving this file
		problems = append(problems, f.problem)
		f.mu.Unlock()
	}
	return errors.Join(problems...)
}

// Guard wraps a cluster so that no assertions are lost to faults. A restart, a power cut or a user's fault
// command can empty a node's assertion file, so the wrapper copies the file first.
func (c *Collector) Guard(inner cluster.Cluster) cluster.Cluster {
	if k, err := cluster.As[cluster.Killer](inner); err == nil {
		inner = guardedKiller{guard{inner, c}, k}
	}
	if p, err := cluster.As[cluster.PowerCutter](inner); err == nil {
		inner = guardedPowerCutter{guard{inner, c}, p}
	}
	if commander, err := cluster.As[cluster.Commander](inner); err == nil {
		inner = guardedCommander{guard{inner, c}, commander}
	}
	return inner
}

type guard struct {
	cluster.Cluster
	collector *Collector
}

// Unwrap returns the underlying cluster.
func (g guard) Unwrap() cluster.Cluster { return g.Cluster }

type guardedKiller struct {
	guard
	cluster.Killer
}

func (g guardedKiller) Restart(ctx context.Context, nodes ...history.NodeID) error {
	g.collector.save(ctx, nodes)
	return g.Killer.Restart(ctx, nodes...)
}

type guardedPowerCutter struct {
	guard
	cluster.PowerCutter
}

func (g guardedPowerCutter) CutPower(ctx context.Context, nodes ...history.NodeID) error {
	g.collector.save(ctx, nodes)
	return g.PowerCutter.CutPower(ctx, nodes...)
}

type guardedCommander struct {
	guard
	cluster.Commander
}

func (g guardedCommander) InjectDefined(ctx context.Context, fault string, nodes []history.NodeID) error {
	g.collector.save(ctx, nodes)
	return g.Commander.InjectDefined(ctx, fault, nodes)
}

func (g guardedCommander) HealDefined(ctx context.Context, fault string, nodes []history.NodeID) error {
	g.collector.save(ctx, nodes)
	return g.Commander.HealDefined(ctx, fault, nodes)
}
