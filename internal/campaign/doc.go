// Package campaign defines large batches of tests, splits them into shards and merges the results.
//
// [Read] parses a [Campaign] from YAML, and [Campaign.Shards] splits it into pieces that can run on any
// machine, any number of times. Each shard yields a [Result]. [Merge] combines results, in any order and with
// any duplicates. [Result.Summary] computes the totals and groups similar failures, and [Compare] says which
// groups are new since earlier results. [WriteFrame] and [ReadFrames] carry a result through a log, such as
// that of a Kubernetes pod.
//
// A campaign may have a canary: a simulation with a deliberately injected bug. A campaign that misses this
// bug might miss real bugs too, so its clean result cannot be trusted.
//
// The package is pure: it starts nothing, reads no clock and writes no file. Results may come from anywhere,
// so every result that it reads is validated and bounded in size.
package campaign
