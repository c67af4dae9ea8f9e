// Package matrix describes many runs that differ in system, workload, faults, runtime and seed. It lists the
// runs, keeps their outcomes and sums them up. It starts nothing itself: the caller of Run says how to carry
// out a run. Start at Read and Run.
//
//	matrix.go   Matrix: what is asked for, from a file or from flags, and its cells
//	outcome.go  what came of a cell, and where that is kept
//	run.go      one cell after the other, leaving out those that are done
//	table.go    outcomes in rows and columns, for a terminal or in Markdown, and all of them as one such table
//	junit.go    the same as JUnit's XML, for a CI server
//	page.go     the same as a page in Markdown, with the reasons
package matrix
