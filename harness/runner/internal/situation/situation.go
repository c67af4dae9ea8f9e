// Package situation tells which of the situations that Raft has rules for arose during a run. A scene only aims at a
// situation. Whether it hit is decided here, from the nodes' status, the clients' operations and the faults in force.
//
// Polls are samples, so a situation may pass unseen. The results say what was tested, and never decide a run's verdict.
package situation

import (
	"fmt"
	"slices"

	"senkei/harness/record"
)

// A name identifies a situation in a run's files, so it must not change.
type name string

const (
	leaderInMinority     name = "leader-in-minority"
	longerStaleLog       name = "longer-stale-log"
	shorterLog           name = "shorter-log"
	rivalCandidates      name = "rival-candidates"
	deposedLeaderRead    name = "deposed-leader-read"
	newLeaderRead        name = "new-leader-read"
	logCatchUp           name = "log-catch-up"
	snapshotCatchUp      name = "snapshot-catch-up"
	restartAfterConflict name = "restart-after-conflict"
	repeatedCommand      name = "repeated-command"
)

type definition struct {
	name     name
	summary  string
	scene    string // the default scene that aims at it
	needsLog bool   // it shows only in a status that describes the node's log and candidacy
}

var definitions = []definition{
	{leaderInMinority, "the leader is in a minority, with a follower", "isolate-leader-kill-next", false},
	{longerStaleLog, "a node with a longer log of an older term can campaign", "isolate-leader-kill-next", true},
	{shorterLog, "a node that lacks committed entries can campaign", "pause-follower-burst", true},
	{rivalCandidates, "several nodes campaign in one term", "delay-all-kill-leader", true},
	{deposedLeaderRead, "a deposed leader is asked to read", "pause-leader-reads", false},
	{newLeaderRead, "a new leader is asked to read at once", "depose-leaders", false},
	{logCatchUp, "a follower catches up from the log, is interrupted, and then leads", "pause-follower-burst", true},
	{snapshotCatchUp, "a follower catches up from a snapshot, is interrupted, and then leads", "kill-follower-twice", true},
	{restartAfterConflict, "all nodes restart after logs have been in conflict", "kill-all-after-conflict", true},
	{repeatedCommand, "a client repeats a command at another node", "depose-leaders", false},
}

// obstacle returns the reason why the situation cannot arise in this run, or cannot be seen. It returns "" if it can.
func (t *Tracker) obstacle(d definition) string {
	nodesMin := 3
	if d.name == leaderInMinority {
		nodesMin = 5
	}

	switch {
	case len(t.Nodes) < nodesMin:
		return fmt.Sprintf("it takes %d nodes that can lead", nodesMin)
	case d.needsLog && !t.reportsLogs:
		return "only the reference store reports enough about its logs and candidates"
	case (d.name == deposedLeaderRead || d.name == newLeaderRead) && !t.HasReads:
		return "the workload has no reads"
	case d.name == repeatedCommand && !t.CanRepeat:
		return "the clients have no sessions"
	case !t.ReportsLeader: // comes last, so that it is named only where a description can help
		return "the store does not report its leader"
	default:
		return ""
	}
}

// ReportsLogs reports whether the nodes' status describes their logs and snapshots.
func (t *Tracker) ReportsLogs() bool { return t.reportsLogs }

// Situations lists all situations, with what is known of each so far.
func (t *Tracker) Situations() []record.Situation {
	var all []record.Situation
	for _, d := range definitions {
		s := record.Situation{Name: string(d.name), Summary: d.summary, Obstacle: t.obstacle(d)}
		if s.Obstacle == "" {
			s.At, s.Seen = t.seen[d.name]
		}
		all = append(all, s)
	}
	return all
}

// Missed describes the situations that one of the scenes aims at, and that could have been seen but were not.
func (t *Tracker) Missed(names ...string) (summaries []string) {
	for _, d := range definitions {
		_, isSeen := t.seen[d.name]
		if !isSeen && t.obstacle(d) == "" && slices.Contains(names, d.scene) {
			summaries = append(summaries, d.summary)
		}
	}
	return summaries
}

// playsMax keeps a situation that never arises from using up the run.
const playsMax = 3

// NeedsRepeat reports whether a scene that has had so many plays needs another one, for a situation that it has missed.
func (t *Tracker) NeedsRepeat(scene string, plays int) bool {
	return plays < playsMax && len(t.Missed(scene)) > 0
}
