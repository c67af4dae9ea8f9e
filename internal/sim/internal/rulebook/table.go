package rulebook

// table lists every rule that a simulation checks. To add a rule, add a row here, and write its check in the
// files that the row names.
//
// Stored failures refer to a rule by its ID and name, so neither should change. A test checks that
// internal/sim/README.md lists exactly the rules that have an ID.
var table = []Rule{
	// These three rules apply to every node implementation, and need no access to the node's internals. They
	// are always checked, whichever classes of rules the user selects.
	{"", "linearizability", Safety, []string{"internal/sim/simulation/run.go"}},
	{"", "panic", Safety, in("world.go")},
	{"", "flood", Liveness, in("server.go")},

	// The next three rules also apply to every node implementation, but a user can turn them off by choosing
	// not to check safety rules or liveness rules.
	{"", "disk protocol", Safety, in("disk.go")},
	{"", "one reply a request", Safety, in("server.go")},
	{"", "liveness", Liveness, []string{"internal/sim/simulation/liveness.go"}},

	// Rules for nodes that users write. They are checked against the status and the messages that such a node
	// reports.
	{"", "messages go to others", Safety, in("user_node.go")},
	{"", "durable before sent", Safety, in("rules/rules.go")},
	{"", "elected by a majority", Safety, in("rules/rules.go")},
	{"", "one vote a term", Safety, in("rules/rules.go")},
	{"", "terms never fall", Safety, in("rules/rules.go")},
	{"", "election safety", Safety, in("rules/rules.go")},
	{"", "leader append-only", Safety, in("rules/logs.go")},
	{"", "log matching", Safety, in("rules/logs.go")},
	{"", "leader completeness", Safety, in("rules/logs.go")},
	{"", "state machine safety", Safety, in("rules/logs.go")},
	{"", "one change at a time", Safety, in("rules/members.go")},

	// These rules check that Senkei's own Raft implementation keeps the safety guarantees of Raft and of the
	// store.
	{"I1", "election safety", Safety, in("invariants/elections.go")},
	{"I2", "log matching", Safety, in("invariants/logs.go")},
	{"I3", "leader completeness", Safety, in("invariants/elections.go")},
	{"I4", "state machine safety", Safety, in("invariants/chain.go")},
	{"I5", "equal states", Safety, in("invariants/chain.go")},
	{"I6", "monotone term, one vote", Safety, in("invariants/durability.go")},
	{"I7", "monotone progress", Safety, in("invariants/progress.go")},
	{"I8", "durable before sent", Safety, in("invariants/durability.go")},
	{"I9", "commitment by majority", Safety, in("invariants/commits.go")},
	{"I10", "one configuration change at a time", Safety, in("invariants/members.go")},
	{"I11", "snapshot content", Safety, in("invariants/snapshots.go")},
	{"I12", "fresh reads", Safety, in("invariants/clients.go")},
	{"I13", "true replies", Safety, in("invariants/clients.go")},
	{"I14", "exactly once", Safety, in("invariants/clients.go")},
	{"I18", "election by majority", Safety, in("invariants/elections.go")},
	{"I21", "leaders only append", Safety, in("invariants/logs.go")},
	{"I22", "votes for good logs", Safety, in("invariants/campaigns.go")},
	{"I24", "confirmed reads", Safety, in("invariants/reads.go")},
	{"I25", "exclusive read leases", Safety, in("read_leases.go")},
	{"I26", "a lease lasts and ends", Safety, in("leases.go")},
	{"I32", "asked for as often as done", Safety, in("invariants/clients.go")},

	// These rules check that Senkei's own Raft implementation keeps making progress.
	{"I19", "a healthy majority serves", Liveness, in("availability.go")},
	{"I20", "every request is answered in time", Liveness, in("timers.go")},
	{"I33", "who is behind catches up", Liveness, in("timers.go")},

	// The remaining rules are design rules, whose IDs start with "D". They check that Senkei's own Raft
	// implementation behaves exactly as designed. Each is named after the mechanism that it checks.
	//
	// A design rule may share its number with one of the invariants above, whose IDs start with "I". For example,
	// I20 guarantees that every request is answered in time, and D20 checks the timers that provide this
	// guarantee.
	{"D15", "size limits", Design, in("steps/disk.go", "invariants/progress.go")},
	{"D16", "quorum checks", Design, in("steps/leader.go", "timers.go")},
	{"D17", "stalled disk checks", Design, in("steps/leader.go", "timers.go")},
	{"D20", "request timers", Design, in("steps/request_stages.go")},
	{"D23", "pre-votes", Design, in("invariants/campaigns.go")},
	{"D24", "read confirmation steps", Design, in("steps/read_rounds.go")},
	{"D25", "leader stickiness", Design, in("steps/elections.go")},
	{"D26", "key lease timers", Design, in("steps/store.go")},
	{"D27", "learner promotion", Design, in("steps/leader.go")},
	{"D28", "compaction margin", Design, in("steps/disk.go")},
	{"D29", "heartbeat schedule", Design, in("steps/peers.go")},
	{"D30", "step-down after removal", Design, in("steps/leader.go")},
	{"D31", "request routing", Design, in("steps/request_stages.go")},
	{"D33", "append schedule", Design, in("steps/peers.go")},
	{"D34", "overload refusals", Design, in("steps/refusals.go")},
	{"D35", "watch delivery", Design, in("steps/store.go", "invariants/clients.go")},
	{"D36", "choice of successor", Design, in("steps/leader.go")},
	{"D37", "read schedule", Design, in("steps/read_rounds.go")},
	{"D38", "snapshot resumption", Design, in("steps/follower.go")},
	{"D39", "read batching", Design, in("steps/read_rounds.go")},
	{"D40", "expiry proposals", Design, in("steps/store.go")},
	{"D41", "election timers", Design, in("steps/elections.go")},
	{"D42", "role transitions", Design, in("steps/elections.go")},
	{"D43", "follower replies", Design, in("steps/follower.go")},
	{"D44", "extra messages and writes", Design, in("steps/messages.go")},
	{"D45", "write and apply schedule", Design, in("steps/disk.go", "invariants/logs.go")},
	{"D46", "reasons to step down", Design, in("steps/leader.go")},
	{"D47", "commit schedule", Design, in("steps/leader.go")},
	{"D48", "transfer steps", Design, in("steps/leader.go")},
	{"D49", "send window", Design, in("steps/peers.go")},
	{"D50", "read lease timers", Design, in("steps/read_rounds.go")},
	{"D51", "member change steps", Design, in("steps/request_stages.go")},
	{"D52", "error codes", Design, in("steps/refusals.go")},
}

// The function "in" prefixes each file name with the simulator's directory.
func in(files ...string) []string {
	for i := range files {
		files[i] = "internal/sim/" + files[i]
	}
	return files
}
