// Package campaign describes a campaign as data: what to run, how it is cut into shards, each shard's result,
// and their sum. The sum does not depend on who ran the shards, in what order, or how often. The package is
// pure: it starts nothing, reads no clock and writes no file. It validates every result that it reads, since
// results may come from anywhere. Start at Read, Campaign.Shards and Merge.
//
//	campaign.go  Campaign: simulations, live runs, histories, plans and a canary, from YAML
//	shard.go     Shard: a piece of it that can be run anywhere, and twice
//	numbers.go   Numbers: a set of shard numbers, written as ranges
//	result.go    Result: what came of some of the shards, as one bounded document
//	bounds.go    what a document may hold, and how one is read that nobody vouches for
//	merge.go     Merge: results together, in any order, each shard once
//	summary.go   Summary: totals, groups of findings, the canary, what is missing
//	memory.go    Compare: which groups are new, known, gone, and back again
//	frame.go     a result as one line among other output, such as in a pod's log
package campaign
