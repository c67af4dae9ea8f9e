package replica

import (
	"cmp"
	"fmt"
	"time"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/marks"
	"senkei/node/raft"
)

// Input is an event that the replica reacts to: Tick, Received, Request, Persisted, Knows or TimeOut. The
// driver (package server or the simulator) passes inputs to Replica.Step, and carries out the Effects that
// Step returns. A new kind of input needs a case in Step.
//
// A restart is not an Input. To restart a replica, call New with the disk contents that survived.
type Input interface{ input() }

// A Tick input makes the replica fire the timers that are due at the current time, which is the "now" argument
// of Step. The caller of Step should supply a Tick several times per heartbeat interval.
type Tick struct{}

// Received is a message from a peer. Data holds the bytes of the peer's Send effect.
type Received struct {
	From raft.ID
	Data []byte
}

// Request is an operation of a client. Exactly one Reply with the same ID follows,
// unless the process dies.
type Request struct {
	ID uint64 // chosen by the driver, unique among the open requests
	// The fields [Read], Watch, Change and [Transfer] select the kind of request. At most one of them may
	// be set. If none is set, the request is a write, and the Command field holds the command to propose.
	Read *Read
	// Watch asks for changes to keys. This server answers from its own state as soon as there are matching
	// events. If there are none within Config.RequestTimeout, it answers with no events.
	//
	// To continue, the client sends a new watch that starts at the revision in the reply. It then sees every
	// event exactly once, even if it switches servers.
	Watch   *kv.Watch
	Command kv.Command
	// Change is a membership change. An AddServer whose Server.Learner is set is meant for a new server, and is
	// refused if it would move a member. Leaders of earlier releases ignore that flag.
	Change   *raft.Change
	Transfer *Transfer
	// If Forward is set, a follower passes the request on to the leader instead of refusing it.
	//
	// A read is not passed on as a whole. The follower asks the leader only for a read index, and answers the
	// read itself once it has applied that index. A leadership transfer is never forwarded.
	Forward bool
}

// Read is a client's request to read from the key-value store. It says what to read, and how fresh the answer must be.
type Read struct {
	Query       kv.Query
	Consistency Consistency
}

// Consistency says how fresh the answer to a read must be.
type Consistency uint8

const (
	// Linearizable reads see every write that was acknowledged before they began.
	Linearizable Consistency = iota
	// Lease reads are answered under the leader's lease, without a round trip to a majority. They are
	// linearizable as long as clock drift stays within the bound described at Config.Lease. If leases are
	// off, or the leader holds none, they work like Linearizable reads.
	Lease
	// Stale reads are answered at once from this server's own state, however old.
	Stale
)

// String returns the consistency as clients write it.
func (c Consistency) String() string {
	switch c {
	case Linearizable:
		return "linearizable"
	case Lease:
		return "lease"
	case Stale:
		return "stale"
	default:
		panic(fmt.Sprintf("replica: consistency %d", uint8(c)))
	}
}

// Transfer asks the leader to hand its leadership to another voter (thesis §3.10). It is
// answered once the other server leads.
type Transfer struct {
	To raft.ID // None leaves the choice to the leader
}

// Persisted tells the replica that the Persist effect with this Token is durable, and so are all earlier
// writes.
type Persisted struct{ Token uint64 }

// A Knows input tells the replica which command formats another server knows: all those up to Commands. Until the
// replica gets this input for a server, it assumes kv.WithLeases, the format of Senkei's first release.
type Knows struct {
	Server   raft.ID
	Commands kv.Generation
}

// TimeOut is an input that makes the election timer expire; see raft.Raft.TimeOut. Use it to force an
// election.
type TimeOut struct{}

func (Tick) input()      {}
func (TimeOut) input()   {}
func (Received) input()  {}
func (Request) input()   {}
func (Persisted) input() {}
func (Knows) input()     {}

// Effect is an action that the driver must carry out: Send, Persist, Stage, Compact, Apply, Reply or Note.
// The driver must keep the order in which Step returned the effects.
type Effect interface{ effect() }

// Send asks the driver to send Data to the server To. The message may be lost, delayed or duplicated.
type Send struct {
	To   raft.ID
	Data []byte
	// Message is the decoded form of Data, so that a driver can inspect the message without decoding it. It
	// is nil if Data is not a Raft message. It must not be modified.
	Message *raft.Message
	Errand  PeerRPC // the content of Data if Message is nil
}

// Persist asks the driver to make the hard state and the entries durable in one write, and then to pass a
// [Persisted] input with the same Token to Step. The entries replace the tail of the log, starting at the
// index of Entries[0]. A Persist that has only a Token waits for the earlier writes.
type Persist struct {
	Token uint64
	Hard  *raft.HardState // nil if unchanged
	// Install, if not nil, asks the driver to replace the state atomically with a snapshot. All of the
	// snapshot's chunks have been staged. The log then starts just after Install.Meta.Index. The driver must
	// do this before it writes Entries.
	Install *raft.Install
	Entries []raft.Entry
}

// Stage asks the driver to write one chunk of a snapshot to a staging area, apart from the live state. Chunk
// number 0 discards whatever was staged before.
//
// The write need not be durable, because chunks lost in a crash are sent again. But a crash may lose only the
// latest chunks, and must not leave a gap.
type Stage struct {
	Meta   raft.SnapshotMeta
	Number uint64
	Chunk  kv.Chunk
}

// Compact asks the driver to remove the log up to and including Meta.Index, and to make Meta the log's base.
// It always comes after the Apply effects of the entries that it removes.
//
// The compaction need not be durable. But if it survives a crash, those Apply effects must survive too,
// because they can no longer be replayed from the log.
type Compact struct{ Meta raft.SnapshotMeta }

// Apply writes a change of the key-value state. It need not be durable, because changes lost in a crash
// are replayed from the log.
type Apply struct{ Change kv.Change }

// Reply asks the driver to answer the Request that has the same ID.
type Reply struct {
	ID     uint64
	Result kv.Result // the result of a Read, a Watch or a Command
	// Configuration is set in the reply to a membership change. It is the configuration that was committed.
	// With the error NoLiveMajority, it holds the voters that the leader could not count on.
	Configuration raft.Configuration
	Leader        raft.ID // the new leader, in the reply to a Transfer
	Err           *Error  // nil on success
}

// Note is a log message. Message is a short fact such as "became leader", and Attrs alternates names and
// values as in slog.
type Note struct {
	Message string
	Attrs   []any
}

func (Send) effect()    {}
func (Persist) effect() {}
func (Stage) effect()   {}
func (Compact) effect() {}
func (Apply) effect()   {}
func (Reply) effect()   {}
func (Note) effect()    {}

// Code says why a request failed.
type Code string

const (
	// NotLeader: this server is not the leader, and did not forward the request.
	NotLeader Code = "not_leader"
	// NoLeader: no leader appeared within Config.RequestTimeout.
	NoLeader Code = "no_leader"
	// LeaderLost: the leader lost its leadership while the request was open.
	LeaderLost Code = "leader_lost"
	// Timeout: the request was not answered within Config.RequestTimeout.
	Timeout Code = "timeout"
	// Overloaded: too many requests are open or wait to scan, or too many bytes of log entries are uncommitted.
	Overloaded Code = "overloaded"
	// ChangePending: the leader cannot start a membership change or a leadership transfer yet, usually
	// because another one is under way.
	ChangePending Code = "change_pending"
	// LastVoter: the membership change would leave the cluster without a voter.
	LastVoter Code = "last_voter"
	// NoLiveMajority: too few of the voters that the membership change would leave have answered the leader.
	NoLiveMajority Code = "no_live_majority"
	// AlreadyMember: a new server has the ID of a member with another address.
	AlreadyMember Code = "already_member"
	// TooManyServers: the configuration holds limits.ServersMax servers already.
	TooManyServers Code = "too_many_servers"
	// NoTransferee: a leadership transfer has no valid target. The target must be a voter other than the leader.
	NoTransferee Code = "no_transferee"
	// TransferFailed: the other server did not take over the leadership in time.
	TransferFailed Code = "transfer_failed"
	// Invalid: the request is malformed, for example because kv.Command.Validate rejects its command.
	Invalid Code = "invalid"
	// UpgradePending: some server of the cluster runs an older version, which cannot read the command.
	UpgradePending Code = "upgrade_pending"
	// QuotaExceeded: the write could grow the store beyond the leader's Config.QuotaBytes.
	QuotaExceeded Code = "quota_exceeded"
	// The remaining codes correspond to the kv.Code values of the same names. If a transaction fails with one
	// of them, Reply.Result identifies the failed operation.
	SessionExpired Code = "session_expired"
	StaleSequence  Code = "stale_sequence"
	TooLarge       Code = "too_large"
	NotNumber      Code = "not_number"
	OutOfRange     Code = "out_of_range"
	ResultTooLarge Code = "result_too_large"
	Compacted      Code = "compacted"
)

// Error describes why a request failed.
//
// The leader sends an Error to a follower in a PeerReply, so the CBOR field numbers must not change. Take care when
// adding a field, too: an older server cannot decode a field that it does not know.
type Error struct {
	Code Code `cbor:"1,keyasint"`
	// Definite means that the operation had no effect and never will.
	Definite bool    `cbor:"2,keyasint"`
	Leader   raft.ID `cbor:"3,keyasint,omitempty"` // the server to ask instead, if known
}

// Status is a replica's current view of itself and the cluster.
type Status struct {
	ID        raft.ID
	Role      raft.Role
	Term      uint64
	Leader    raft.ID // None if unknown
	Commit    uint64
	Applied   uint64
	LastIndex uint64
	LastTerm  uint64 // of the entry at LastIndex
	StateHash uint64 // a hash of the key-value state as of the index Applied
	Open      int    // requests not yet answered

	FirstIndex    uint64             // earlier log entries are compacted
	Configuration raft.Configuration // the latest in the log, committed or not
	// ConfigurationIndex is the log index at which Configuration took effect. It is 1 for a cluster's initial
	// configuration (see [Founding]), and 0 on a server that has not joined a cluster yet.
	ConfigurationIndex uint64
	NotMember          bool              // this server knows that the cluster does not list it
	Peers              []raft.PeerStatus // each peer's replication progress; empty on a non-leader
	Lease              bool              // whether this server leads and holds a valid lease
	SnapshotsSent      uint64            // snapshots completely sent since this server started
	SnapshotsInstalled uint64            // snapshots installed since this server started
	StoreBytes         int64             // the size that counts towards Config.QuotaBytes
}

// Disk is the persistent state that a replica loads at a restart.
type Disk struct {
	Hard raft.HardState
	// Base describes the last entry that was dropped from the log, by compaction or by installing a snapshot.
	// The log begins right after that entry.
	//
	// In a new cluster, Base holds the initial configuration (see [Founding]). If its configuration has no
	// servers, this server is waiting to be added to a cluster.
	Base    raft.SnapshotMeta
	Entries []raft.Entry // from Base.Index+1 on, without gaps
	State   kv.State     // Invariant: Base.Index <= State.Applied
	Staged  *Staged      // nil if nothing is staged
}

// Blank reports whether the disk is unused: the server has never been a member of a cluster, and has never voted.
func (d Disk) Blank() bool {
	neverJoined := d.Hard == raft.HardState{} && len(d.Base.Configuration.Servers) == 0
	emptyLog := d.Base.Index == 0 && len(d.Entries) == 0
	emptyState := d.State.Applied == 0 && d.Staged == nil
	return neverJoined && emptyLog && emptyState
}

// Staged is the part of a snapshot that was received before a restart.
type Staged struct {
	Meta  raft.SnapshotMeta
	Next  uint64 // number of the next chunk
	State kv.State
}

// DefaultSnapshotMargin is the default for Config.SnapshotMargin. It covers a few seconds of writes under
// load.
const DefaultSnapshotMargin = 10_000

// Config describes one replica.
type Config struct {
	ID raft.ID
	// Lease is how long a leader may answer lease reads, counted from the start of the last heartbeat round
	// that a majority confirmed (thesis §6.4.1). 0 turns leases off. Either all servers use leases, or none
	// does.
	//
	// Lease must be shorter than ElectionTimeout, with room for clock drift. If ElectionTimeout is 1s and one
	// clock may run 10% faster than another, 900ms is safe.
	Lease time.Duration
	// SnapshotMargin is the number of applied entries that compaction leaves in the log. A follower that is
	// only a little behind can catch up from these entries, whereas one that is further behind needs a
	// snapshot. 0 means DefaultSnapshotMargin.
	SnapshotMargin uint64
	// ChunkBytes limits the total size of the records in one snapshot chunk. A single larger record gets a chunk of its
	// own. 0 means limits.ChunkBytesMax, the most that fits into a message. All servers must use the same value.
	ChunkBytes int
	Bounds     limits.Bounds // lets tests lower the default limits
	// ElectionTimeout is the shortest time without a leader after which a server
	// campaigns; each wait is drawn from [ElectionTimeout, 2·ElectionTimeout).
	ElectionTimeout time.Duration
	// HeartbeatInterval must be well below ElectionTimeout.
	HeartbeatInterval time.Duration
	// RequestTimeout bounds how long a request stays open.
	RequestTimeout time.Duration
	Seed           uint64        // seeds the election timeouts and the nonces
	Marks          *marks.Counts // counts rare code paths for test coverage; may be nil
	// QuotaBytes bounds the size of the store (see [kv.Store.Bytes]) while this server leads. 0 means no bound.
	QuotaBytes int64
}

// snapshotMarginMax caps Config.SnapshotMargin, so that multiplying the margin cannot overflow. No real log holds this
// many entries.
const snapshotMarginMax = 1 << 48

// WithDefaults returns c with defaults filled in for SnapshotMargin, ChunkBytes and Bounds, wherever they are
// zero. It also caps SnapshotMargin at snapshotMarginMax.
func (c Config) WithDefaults() Config {
	c.SnapshotMargin = min(cmp.Or(c.SnapshotMargin, DefaultSnapshotMargin), snapshotMarginMax)
	c.ChunkBytes = cmp.Or(c.ChunkBytes, limits.ChunkBytesMax)
	c.Bounds = c.Bounds.WithDefaults()
	return c
}
