// Package reproduce repeats what clients and faults did in a run against real nodes, and finds out how little
// of it brings the violation back. On real clocks no two runs are alike, so it counts in how many of several
// tries the violation returns. It starts nothing: the caller carries out the tries.
//
//	recorded.go  Recorded: what happened in a run, as data
//	roles.go     Recorded.Again: the same run, aimed at the nodes that have the roles now
//	shrink.go    Shrink: less of it, as long as that fails often enough
//	bundle.go    Bundle: what a maintainer of the system needs to see it fail
package reproduce
