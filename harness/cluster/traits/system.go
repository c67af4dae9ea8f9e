package traits

import (
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// ProgramStartTimeout is how long a system's client program may take to begin reading its input, and again for its first
// answer.
const ProgramStartTimeout = time.Minute

// UnseenStartTime is how long a restarted node must run to count as started, if a fault cuts it off from its clients, and
// so from its readiness check. The healing of that fault then waits for the node to answer.
const UnseenStartTime = time.Second

// VersionWarner is a system whose programs may ignore some of their settings, because of their versions.
type VersionWarner interface{ VersionWarnings() []string }

// LogShortener is a system whose settings may shorten its log, so that a follower soon needs a snapshot.
type LogShortener interface {
	// ShortLog returns such settings, except for the variables that are set already. Both lists hold NAME=VALUE.
	ShortLog(set []string) []string
}

// RuleProposer is a system that can word the changes to its description which settle a run. Each is an imperative phrase.
type RuleProposer interface {
	// ProposeNotLeader returns the change which says that a node refuses its requests by design, or "" if there is none.
	ProposeNotLeader(n history.NodeID) string
	// ProposeAbsent returns the change which says that a register with this value has been deleted.
	ProposeAbsent(tombstone history.Value) string
}

// FileGiver is a system that puts files, such as a configuration, into its nodes' data directories.
type FileGiver interface{ GivenFiles() []string }

// ReplicaSettler is a system in which the hashes of correct replicas may differ for a while.
type ReplicaSettler interface{ ReplicasAgreeOnlyAtRest() bool }

// AddressAnnouncer is a system that may tell a node the IP address of another.
type AddressAnnouncer interface{ AnnouncesAddresses() bool }

// StartOrderer is a system whose nodes start in stages, each once the stage before it is ready.
type StartOrderer interface {
	StartOrder([]history.NodeID) [][]history.NodeID
}

// StartObserver is a system that has work to do after each start of a node, such as unsealing it. It does that work in
// its method Ready.
type StartObserver interface {
	// NoteStart says that the processes of node n may have been started again.
	NoteStart(n history.NodeID)
}

// NoteStart tells sys of a start, if it is a [StartObserver].
func NoteStart(sys cluster.System, n history.NodeID) {
	if observer, err := cluster.SystemAs[StartObserver](sys); err == nil {
		observer.NoteStart(n)
	}
}
