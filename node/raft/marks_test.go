package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/marks"
	"senkei/node/marks/markstest"
)

// scripted maps each mark that random runs seldom or never hit to a script that does.
var scripted = map[marks.Mark]string{
	marks.VoteReplyStale:       "election_stale_vote",
	marks.LongerLogRefused:     "election_up_to_date_log",
	marks.ForgottenMatch:       "replication_old_answer",
	marks.VoteRemembered:       "election_restart_keeps_vote",
	marks.SnapshotReplacedTail: "snapshot_conflicting_log",
	marks.TermSkipped:          "replication_conflict_hint",
	marks.ReplyOfOldTerm:       "replication_old_answer",
	marks.AppendOverlapsBase:   "snapshot_delayed_append",
	marks.WriteOutlived:        "replication_outlived_write",
	marks.DiskStalled:          "checkquorum_disk",
	marks.SnapshotKeptLog:      "snapshot_keeps_log",
	marks.LastVoterKept:        "cluster_of_one",
}

// requireAllButScripted checks that the random runs hit every mark that is not in scripted.
func requireAllButScripted(t *testing.T, hit *marks.Counts) {
	for _, m := range markstest.In(t, ".") {
		if scripted[m] == "" {
			require.NotZero(t, hit[m], "random disorder never led to %s", m)
		}
	}
}

func TestScriptsHitRareMarks(t *testing.T) {
	for m, script := range scripted {
		hit := play(t, "testdata/"+script+".txt")
		require.NotZero(t, hit[m], "%s never led to %s", script, m)
	}
}
