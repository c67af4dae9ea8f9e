// Package harness runs a test against a cluster and checks the recorded results.
//
// A test has two steps. [Run] drives a cluster under faults, and records the history, the applied fault
// schedule and the nodes' logs in a run directory (see [NewDir]). [Judge] then computes the verdict from
// that directory alone, so a run can be checked again at any time. To check every run for a further property,
// add it to [RunProperties].
//
// The package depends on no concrete system, runtime or workload. The caller supplies them as [Parts], as
// cmd/senkei and package storetest do.
//
// It is the front of three packages. [senkei/harness/runner] drives the clients and the faults, and
// [senkei/harness/verdict] decides. They share only [senkei/harness/record], which defines a run's files.
package harness
