// Package harness runs a test against a cluster and checks the recorded results.
//
// A test has two steps. [Run] drives a cluster under faults, and records the history, the applied fault
// schedule and the nodes' logs in a run directory (see [NewDir]). [Judge] then computes the verdict from
// that directory alone, so a run can be checked again at any time. [SimulatedRun] writes a simulated run
// in the same layout. To check every run for a further property, add it to [RunProperties].
//
// The package depends on no concrete system, runtime or workload. The caller supplies them as [Parts], as
// cmd/senkei and package storetest do.
//
// The files whose names begin with run_ take a cluster through a test, and those with judge_ check its record.
package harness
