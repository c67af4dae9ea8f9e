// Package runner takes a cluster through a test. It drives the clients and the faults, and writes what happened to a
// [record.Dir]. It reaches no verdict.
//
// [Plan] draws a schedule of faults, and [Run] plays it. One event loop drives all phases of a run; phases.go has their
// order.
package runner
