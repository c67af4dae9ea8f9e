package record

import (
	"senkei/harness/cluster"
	"senkei/harness/record/nodelog"
	"senkei/history"
	"senkei/nemesis"
)

// Logs returns the reader of the nodes' logs of t, the test of the run in d.
func (d Dir) Logs(t Record) nodelog.Logs {
	run := nodelog.Interval{Start: t.Started, End: t.Ended}
	return nodelog.Logs{Dir: d.Files(), Nodes: t.Nodes, Run: run, Began: t.Began}
}

// AllowedLines returns the patterns of logs.allow. noCrashes reports a bad one.
func (t Record) AllowedLines() nodelog.Patterns {
	allowed, _ := nodelog.Compile(t.Logs.Allow)
	return allowed
}

// ExemptNodes returns the nodes that may stop with an error, because a fault that is not [nemesis.Survivable] may have
// hit them, or because a role that they need went away while they were starting.
func ExemptNodes(applied nemesis.Schedule, deviations []nemesis.Deviation, held []cluster.HeldStart) map[history.NodeID]bool {
	hit := map[history.NodeID]bool{}
	for _, h := range held {
		if h.Exits > 0 {
			hit[h.Node] = true
		}
	}
	for _, s := range applied {
		if !nemesis.Survivable(s.Fault) {
			for _, n := range nemesis.HitBy(s.Fault) {
				hit[n] = true
			}
		}
	}
	for _, d := range deviations {
		if d.Unsurvivable {
			for _, n := range d.Targets {
				hit[n] = true
			}
		}
	}
	return hit
}
