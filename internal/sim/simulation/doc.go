// Package simulation generates, runs and shrinks test plans for the simulated cluster of package sim. To simulate your
// own node, use package simtest.
//
// A Plan is plain data: settings, operations and faults. Its outcome depends only on the plan
// and the node's code. The package starts no process and writes no file.
//
// MakePlan generates a plan from a seed and a Profile, and Run executes it and checks the result.
// A run has two phases. In the safety phase, clients issue operations while faults are injected.
// In the liveness phase, a majority is healed and must converge and serve requests.
//
// Shrink reduces a failing plan, and Failure stores it for replay. Session runs a plan step by
// step, for interactive use. Survey and Corpus find plans that reach rare situations, and Mutate
// derives new plans from them. Package record converts an Outcome into a run that can be checked
// and displayed.
package simulation
