//go:build linux && !portable

package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/gosim/world"
)

// This file shows what the nodes did: their logs, one by one or merged, and the stacks of their goroutines.

func (c *simulatedCluster) Said(_ context.Context, id history.NodeID, lines int) string {
	return c.nodes[id].lastLines(lines)
}

func (c *simulatedCluster) Log(_ context.Context, id history.NodeID, w io.Writer) error {
	out := bufio.NewWriter(w)
	err := c.each("copy the log of", []history.NodeID{id}, func(n *node) {
		for _, line := range n.host.Log() {
			fmt.Fprintln(out, line.Text)
		}
	})
	return cmp.Or(err, out.Flush())
}

// writeMergedLog writes the lines of all nodes and client programs in the order in which they were logged, in the
// format of harness.Dir.MergedLog.
func (c *simulatedCluster) writeMergedLog(w io.Writer) error {
	type nodeLine struct {
		world.LogLine
		node history.NodeID
	}
	var all []nodeLine
	for _, id := range c.ids {
		if n := c.nodes[id]; n != nil { // nil if the start failed early
			for _, line := range n.host.Log() {
				all = append(all, nodeLine{line, id})
			}
		}
	}
	for _, line := range c.world.Client().Log() {
		all = append(all, nodeLine{line, history.NodeID(c.world.Client().Name())})
	}
	slices.SortStableFunc(all, func(a, b nodeLine) int { return cmp.Compare(a.At, b.At) })
	out := bufio.NewWriter(w)
	for _, line := range all {
		fmt.Fprintf(out, "%11.6fs %s  %s\n", (line.At - c.began).Seconds(), line.node, c.secrets.LogLine(line.Text))
	}
	return out.Flush()
}

// stacks returns the stacks of all goroutines of all nodes.
func (c *simulatedCluster) stacks() string {
	var text strings.Builder
	for _, id := range c.ids {
		for _, p := range c.nodes[id].programs {
			name := strings.TrimSpace(string(id) + " " + p.Name)
			if !p.running() {
				fmt.Fprintf(&text, "=== %s is not running\n\n", name)
				continue
			}
			// The process is idle, so only a stall can keep a goroutine from running.
			stacks := strings.ReplaceAll(p.current.Stacks(), " [runnable", " [stalled")
			fmt.Fprintf(&text, "=== %s\n\n%s\n", name, gostack.Summarize(stacks))
		}
	}
	return text.String()
}
