// Package reproduce replays the operations and faults of a failed run against real nodes, and shrinks them to a small
// reproduction.
//
// [Read] loads a run, [Recorded.Again] turns the run into a workload and a schedule, [Shrink] minimizes the
// run, and [Bundle] packages it for the system's maintainers. The package starts no processes: the caller
// runs the replays. Real nodes are not deterministic, so the caller must replay a candidate several times to
// decide whether it still fails.
package reproduce
