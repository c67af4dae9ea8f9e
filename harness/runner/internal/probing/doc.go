// Package probing gathers the evidence that package recovery demands. A [Baseline] learns from the operations of a run
// what worked before the faults, and a [Probe] demands it again after them.
package probing
