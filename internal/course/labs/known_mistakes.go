package labs

import (
	"regexp"
	"slices"
)

// A knownMistake describes how to recognize one particular mistake in a student's Raft code.
//
// We run the same test script on the student's code and on Senkei's own, and look at the first line where their
// outputs differ. Suppose that Senkei's line says that a vote was refused, and the student's line says that it
// was granted. Then the student is certainly wrong. A knownMistake holds a regular expression for each of the
// two lines. Most apply to only one script, because the same difference could be harmless in another.
//
// A difference that matches no knownMistake may be a valid design choice, so we leave it to the simulator. We
// cannot leave everything to the simulator, because some mistakes cause no failure there. For example,
// resetting the election timer at the wrong time only delays an election.
type knownMistake struct {
	script        string // empty for all scripts
	wanted, found string // patterns for the real code's line and the student's line
}

const noLine = `^$`

var knownMistakes = []knownMistake{
	{"", `VoteReply .* refused`, `VoteReply .* granted|(persists|writes) .*vote`},
	{"", `VoteReply .* granted`, `VoteReply .* refused`},
	{"", `(persists|writes) .*vote`, ` VoteReply .* granted| Vote term`},
	{"", `(persists|writes) (.*, )?\d+/`, `AppendReply .* match [1-9]`},
	{"", `AppendReply .* refused`, `AppendReply .* match [1-9]`},
	{"", ``, ` Append term \d+ after [1-9]\d*/0 `}, // no entry has term 0
	{"cluster_of_one", ``, ``},                     // any difference is a mistake: a lone server has few choices

	{"election_majority", ` PreVote term`, `persists term`},
	{"election_majority", `->`, noLine},
	{"election_stale_vote", `^n1 candidate`, `^n1->\S+ Append |^n1 leader`},
	{"election_repeated_vote", `^n1 candidate`, `^n1->\S+ Append |^n1 leader`},
	{"election_leader_moves_timer", noLine, `Vote term`},
	{"election_vote_moves_timer", noLine, `Vote term`},
	{"election_refusal_keeps_timer", ` PreVote term`, noLine},
	{"election_stale_prevote", ` pre-candidate `, `persists term`},
	{"election_learners_do_not_count", ``, `->n[45] (Pre)?Vote term`},
	{"election_learners_do_not_count", ` pre-candidate `, `persists term`},
	{"election_learners_do_not_count", `^n2 persists term 2 vote n2`, noLine},

	{"replication_commit", ` commits up to | AppendReply `, noLine},
	{"replication_delayed_duplicate", `AppendReply .* match 2$`, `persists 2/1:x$|AppendReply .* match 3$`},
	{"replication_heartbeat_commit", `^n2 commits up to 1$`, `^n2 commits up to`},
	{"replication_leader_disk", noLine, `^n1 (commits up to|applies) 2`},
	{"replication_outlived_write", `AppendReply .* match 0$`, `^n2 commits up to 2`},
	{"commit_figure8", ``, `^n1 commits up to [23]$`},

	{"checkquorum_busy_disk", `^n1 leader`, `^n1 (follower|pre-candidate)`},

	{"snapshot_lagging_follower", `^n1 leader .* …2 `, `^n1 leader .* …[3-9] `},
	{"snapshot_stale", `AppendReply .* match`, `SnapshotReply|persists chunk`},
	{"snapshot_keeps_log", `keeps the log`, `persists .*snapshot .*\)$`},
	{"snapshot_conflicting_log", `persists .*snapshot .*\)$`, `keeps the log`},

	{"membership_add", `persists .*\[n2\]| Append term 1 after 2/1 \[\]`, `persists .*\(n1 n2\)`},
	{"membership_one_at_a_time", ` refuses: `, `\d:\(`}, // an entry with a configuration
	{"membership_rolls_back", `^n1 pre-candidate`, `^n1 leader`},
	{"membership_remove_leader", `^n1 leader`, `TimeoutNow|^n1 follower`},
}

// isKnownMistake reports whether this difference between the student's output and the expected output proves
// the student's code wrong. It looks the difference up among the known mistakes for the named test script.
func (d difference) isKnownMistake(script string) bool {
	return slices.ContainsFunc(knownMistakes, func(a knownMistake) bool {
		applies := a.script == "" || a.script == script
		return applies && re(a.wanted).MatchString(d.wanted) && re(a.found).MatchString(d.found)
	})
}

// fatalFailure matches test output that proves the student's code wrong, such as a panic.
//
// Other failures prove nothing, because the test scripts were written for Senkei's own implementation, and a
// correct solution may send different messages. For example, a script fails if it tries to deliver a message
// that the student's code never sent.
var fatalFailure = regexp.MustCompile(
	`panic: |test panicked: |a chunk out of order|a snapshot with a gap|messages never cease`)
