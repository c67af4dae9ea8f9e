package marks

// Mark identifies a coverage mark: a rare situation that tests should reach at least once. A mark's numeric value may
// change between builds, but its name is stable.
type Mark uint8

// Each constant below names a rare situation that tests should reach. They are grouped by part of the protocol.
//
// To add one, declare it here with a one-line comment, add its name to names.go, and pass it to Counts.Hit or
// Counts.HitIf at exactly one place in the node's sources. Tests check all three.
const (
	// Elections.

	// PreVoteRefusedTerm: a pre-vote was refused because its proposed term is not above this server's term.
	PreVoteRefusedTerm Mark = iota
	// PreVoteRefusedLeaderHeard: a pre-vote was refused because this server has heard from a leader recently.
	PreVoteRefusedLeaderHeard
	// PreVoteRefusedLog: a pre-vote was refused because the candidate's log is less up to date than this server's.
	PreVoteRefusedLog
	// VoteIgnoredLeaderHeard: a vote request was ignored because this server has heard from its leader recently.
	VoteIgnoredLeaderHeard
	// VoteIgnoredLeaseBound: a vote request is ignored because a former leader may still hold a read lease.
	VoteIgnoredLeaseBound
	// VoteRefusedVoted: a vote was refused because this server has voted for a different candidate in this term.
	VoteRefusedVoted
	// VoteRemembered: a vote was refused because this server voted for a different candidate before its restart.
	VoteRemembered
	// VoteRefusedLog: a vote was refused because the candidate's log may lack committed entries.
	VoteRefusedLog
	// LongerLogRefused: a candidate was refused although its log is longer, because that log ends in an older term.
	LongerLogRefused
	// VoteReplyStale: a candidate received a vote from an earlier election. That vote must not count.
	VoteReplyStale
	// CandidateRefused: a majority refused a candidate. The candidate must keep its term and its vote for itself.
	CandidateRefused
	// CandidateDeposed: a candidate saw a higher term. Its votes so far must not count in the new term.
	CandidateDeposed
	// ElectionUndecided: an election timed out without a majority, so the candidate campaigns again.
	ElectionUndecided
	// NonVoterWaited: the election timer fired on a server that is not a voter. Such a server must not campaign.
	NonVoterWaited

	// Replication.

	// OldLeaderRefused: a message came from the leader of an old term. The message must not change the log.
	OldLeaderRefused
	// TermSkipped: after a refused Append, the leader moved nextIndex back past several entries in one step.
	TermSkipped
	// LogTruncated: a follower removed entries that conflict with the leader's log. Committed entries must stay.
	LogTruncated
	// AppendRepeated: the log already has all entries of an Append. Any later entries in the log must stay.
	AppendRepeated
	// AppendOverlapsBase: an Append starts with entries that this server has already compacted. It must skip them.
	AppendOverlapsBase
	// CommitLimited: a follower stops short of the leader's commit index, because its later entries may be wrong.
	CommitLimited
	// OldTermNotCounted: a majority holds an entry of an older term. That alone must not commit the entry (Figure 8).
	OldTermNotCounted
	// RefusalStale: a leader received an outdated refusal of an Append. The refusal must not move nextIndex back.
	RefusalStale
	// ReplyOfOldTerm: a leader received a reply from an earlier term. The reply must be ignored.
	ReplyOfOldTerm
	// ForgottenMatch: a reply from an old term says that uncommitted entries match. The leader must not count it.
	ForgottenMatch

	// Disk writes, and the checks that make a leader step down.

	// WritesOverlapped: two disk writes are pending. A reply that depends on the second must wait until both finish.
	WritesOverlapped
	// AfterPersistWaited: a reply needs no new disk write, but must wait for an earlier write that is still pending.
	AfterPersistWaited
	// CommittedBeforeOwnDisk: the leader committed an entry that is durable on followers, but not yet on its own disk.
	CommittedBeforeOwnDisk
	// ApplyWaitedForDisk: committed entries are not on the local disk yet. They must not be applied until they are.
	ApplyWaitedForDisk
	// WriteOutlived: a disk write finished after its entries were replaced. The new entries must not count as durable.
	WriteOutlived
	// DiskStalled: a leader steps down because its disk hangs, which keeps it from answering clients.
	DiskStalled
	// QuorumLost: a leader steps down because it has not heard from a majority within an election timeout.
	QuorumLost

	// Snapshots.

	// SnapshotShared: two followers receive the same snapshot. The two transfers must not disturb each other.
	SnapshotShared
	// SnapshotAbandoned: the leader drops a snapshot because the receiver has been silent for too long.
	SnapshotAbandoned
	// SnapshotResumed: the leader skips ahead in a snapshot, because the receiver already has the earlier chunks.
	SnapshotResumed
	// SnapshotStale: this server has committed all entries that a snapshot covers, so it must not install the snapshot.
	SnapshotStale
	// SnapshotReplacedLog: a server discarded its whole log when it installed a snapshot.
	SnapshotReplacedLog
	// SnapshotReplacedTail: the log extends past a snapshot but conflicts with it, so the log is discarded.
	SnapshotReplacedTail
	// SnapshotKeptLog: a server installed a snapshot that agrees with its log, and kept the entries after the snapshot.
	SnapshotKeptLog
	// SnapshotReplacedStaged: a new snapshot replaces a partly received snapshot. Their chunks must not be mixed.
	SnapshotReplacedStaged
	// StagedFound: a server found a partly received snapshot on its disk at startup.
	StagedFound
	// ChunkResent: the leader resends an unanswered snapshot chunk. The receiver may get the chunk twice.
	ChunkResent
	// ChunkOutOfOrder: a snapshot chunk is a duplicate or arrived too early. The chunk must not be staged now.
	ChunkOutOfOrder
	// LogSpared: a leader put off compaction, because a follower that is receiving a snapshot needs the entries next.
	LogSpared

	// Membership.

	// LearnerPromoted: a learner caught up and became a voter, which changes what a majority is.
	LearnerPromoted
	// LeavingDismissed: a server's removal is committed, so the leader stops sending messages to that server.
	LeavingDismissed
	// ChangeBeforeOwnEntry: a membership change was refused because the leader has committed no entry of its term.
	ChangeBeforeOwnEntry
	// ChangePending: a membership change was refused because the previous change is not committed yet.
	ChangePending
	// LastVoterKept: a membership change was refused because it would leave the cluster without a voter.
	LastVoterKept
	// ConfigurationTruncated: truncating the log removed a configuration, so the previous configuration applies again.
	ConfigurationTruncated
	// LeaderRemoved: a leader steps down because its own removal from the cluster is now committed.
	LeaderRemoved
	// RemovedCampaigned: a server campaigns although it is being removed, because it may be the only one that can win.
	RemovedCampaigned

	// Leadership transfers.

	// TimeoutNowSent: the target of a transfer has the whole log, and is told to campaign at once.
	TimeoutNowSent
	// TransferGivenUp: the target of a transfer did not take over, so the leader keeps its leadership.
	TransferGivenUp
	// SuccessorChosen: a request to transfer the leadership named no target, so the leader chose one.
	SuccessorChosen
	// WriteAwaitsTransfer: a client's write arrived during a transfer. The write waits until the transfer ends.
	WriteAwaitsTransfer

	// Reads.

	// ReadAwaitsTerm: a read must wait because the new leader has not yet committed an entry of its own term.
	ReadAwaitsTerm
	// ReadAwaitsRound: a read arrived during a round of leadership confirmations, so it must wait for the next round.
	ReadAwaitsRound
	// ReadAwaitsState: a confirmed read waits until the leader has applied the entry at the read index.
	ReadAwaitsState
	// ReadLost: a leader stepped down before it could answer a read, so the read starts over.
	ReadLost
	// LeaseServed: a leader that holds a lease served a read without asking a majority for confirmation.
	LeaseServed
	// LeaseNotHeld: a read asked to use the lease, but the leader holds none. A majority must confirm the read.
	LeaseNotHeld
	// LeaseForfeited: a leader has sent TimeoutNow, so it must not use its lease even if time remains.
	LeaseForfeited
	// FollowerReadBehind: a follower has received the read index for a read, but has not applied that index yet.
	FollowerReadBehind
	// ReadIndexRefused: a former leader refused to give a read index. The follower waits for a new leader.
	ReadIndexRefused

	// Clients' requests.

	// RequestParked: no leader is known, so a request waits for a leader to appear.
	RequestParked
	// ForwardRefused: a former leader refused a forwarded request. The request waits for the new leader.
	ForwardRefused
	// ForwardRepeated: a forwarded request arrived twice. The second copy must be dropped.
	ForwardRepeated
	// ForwardOutlived: a forwarded request may date from before this server's restart. It must not run a second time.
	ForwardOutlived
	// LeaderLost: the leader changed while a write was in progress. The write may or may not take effect.
	LeaderLost
	// DeadlineParked: a request timed out while it waited for a leader, so it is known to have had no effect.
	DeadlineParked
	// DeadlineUnderWay: a request timed out after it was submitted, so its outcome is unknown.
	DeadlineUnderWay
	// ReplyUnwanted: a peer's reply matches no request that is still waiting. The reply must be dropped.
	ReplyUnwanted
	// CommandRepeated: a retry put the same command into the log twice. The second copy must have no effect.
	CommandRepeated
	// SequenceStale: a command arrives after a newer one from the same client. The older one must not run.
	SequenceStale
	// SessionUnknown: a command belongs to a client session that the store does not know.
	SessionUnknown
	// RemovedSentAway: a server that was removed from the cluster refused a request, since it has no leader to ask.
	RemovedSentAway
	// PauseForgiven: the process was paused between two ticks. The pause must not count towards the election timeout.
	PauseForgiven

	count
)
