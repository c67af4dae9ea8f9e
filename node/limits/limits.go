// Package limits defines every bound on a node's inputs and memory, in one place so that they can be
// compared. All bounds are inclusive. Tests can lower some of them with Bounds.
package limits

// Client requests.
const (
	// KeyBytesMax bounds a key, and the name of a client's session.
	KeyBytesMax = 1 << 10
	// ValueBytesMax bounds a value, whether it is stored or compared.
	ValueBytesMax = 1 << 20
	// TxnOpsMax bounds the number of comparisons in a transaction, and the number of operations in each of its
	// branches.
	TxnOpsMax = 128
	// TxnBytesMax bounds the keys and values of a transaction together.
	TxnBytesMax = 2 << 20
	// CommandBytesMax bounds the size of an encoded command.
	CommandBytesMax = TxnBytesMax + 64<<10
	// RangeItemsMax bounds the number of items that one range read returns. RangeBytesMax bounds the total size of
	// their keys and values, except that the first item is always returned.
	RangeItemsMax = 10_000
	RangeBytesMax = 1 << 20
	// ResultBytesMax bounds the total size of the keys and values in a transaction's result. The bound is
	// needed because the store keeps the result in the client's session.
	//
	// A transaction's result also has at most RangeItemsMax items, counted over all its range reads.
	ResultBytesMax = ValueBytesMax + KeyBytesMax
	// SessionsMax bounds the number of sessions in the store, and SessionBytesMax their total size. All
	// servers must use the same values, because they determine which commands take effect.
	SessionsMax     = 10_000
	SessionBytesMax = 256 << 20
	// EventsMax and EventBytesMax bound the recent changes that a server remembers for watches.
	EventsMax     = 10_000
	EventBytesMax = 16 << 20
)

// Limits on a node's HTTP server. Each total is shared by all clients.
const (
	// HeaderBytesMax bounds the header of a request.
	HeaderBytesMax = 16 << 10
	// ClientConnectionsMax bounds the connections of clients. They also leave ReservedFiles of the process's file
	// descriptors to the storage and the peers.
	ClientConnectionsMax = 10_000
	ReservedFiles        = 192
	// SmallBodyBytesMax bounds the body of a request or reply that counts towards none of the next three totals. The
	// number of connections bounds the memory of such bodies.
	SmallBodyBytesMax = 16 << 10
	// UploadsBytesMax bounds the total size of the request bodies that are arriving or wait for BodiesBytesMax.
	UploadsBytesMax = 64 << 20
	// RepliesBytesMax bounds the total size of the replies that clients have not read yet, and QueuedRepliesMax the
	// number of replies that wait because of it.
	RepliesBytesMax  = 64 << 20
	QueuedRepliesMax = 512
	// BodiesBytesMax bounds the total size of the request bodies in progress. It is only slightly more than the
	// largest allowed body. If a node handled much more data at once, its heartbeats would be delayed for too
	// long.
	BodiesBytesMax = 13 << 20
	// WritesBytesMax bounds the total size of the keys and values in a node's pending writes (submitted but not
	// yet answered). A single larger write is allowed, but only while no other write is pending.
	//
	// The bound is small so that even a slow cluster can commit all pending writes before they time out. The
	// writes of all nodes end up at one leader, so five nodes can give it 5 MiB at once. That is also the most
	// that the leader accepts (UncommittedBytesMax).
	WritesBytesMax = 1 << 20
	// QueuedRequestsMax bounds the number of requests in each of two queues: the requests that wait because of
	// BodiesBytesMax, and those that wait because of WritesBytesMax.
	QueuedRequestsMax = 4096
	// RequestsMax bounds the number of requests that are queued for the node's event loop.
	RequestsMax = 4096
	// OpenMax bounds the number of requests that a replica has accepted but not yet answered.
	OpenMax = 16384
	// ForwardsMax is the number of recent forwarded requests that a server remembers for each peer, in order
	// to detect duplicates. A request that is older than all the remembered ones might be a duplicate, so the
	// server drops it. The request then times out at its sender.
	ForwardsMax = 4096
	// WatchesMax bounds the watches that a node serves at the same time.
	WatchesMax = 1024
	// RoundBytesMax bounds the total size of the Raft messages that the node's event loop handles in one
	// iteration. This limits how long a heartbeat can be delayed. Client requests have a separate budget of
	// the same size.
	//
	// A single message or request that is larger than the bound is still accepted.
	RoundBytesMax = 256 << 10
	// ApplyBytesMax bounds the stored bytes that a replica touches while it applies one batch of committed entries
	// (see kv.Store.Work). The entry that exceeds the bound ends the batch.
	ApplyBytesMax = 16 << 20
	// BacklogBytesMax bounds the total size of the keys and values that watches hold until their clients read
	// them. It leaves room for four of the largest batches of events.
	BacklogBytesMax = 4 * EventBytesMax
)

// The work that clients can cause in one tick of a replica.
const (
	// SmallScanItemsMax bounds the items that a read, a transaction or a watch can return without being paced.
	SmallScanItemsMax = 100
	// ScanItemsMax is the budget of items per tick for larger range reads, and QueuedScansMax bounds the reads that
	// wait for it. Watches have a separate budget of the same size.
	ScanItemsMax   = 8 * RangeItemsMax
	QueuedScansMax = 512
	// TxnScanItemsMax and QueuedTxnScansMax are the same for transactions. They are lower because every server
	// executes a transaction, and writes its result to disk. Other writes have a separate budget of the same size, for
	// which QueuedScansMax of them can wait.
	TxnScanItemsMax   = RangeItemsMax
	QueuedTxnScansMax = 64
	// ScanItemBytes is how many bytes of stored values a command must touch to cost as much as one item. Values of up
	// to SmallValueBytesMax are free.
	ScanItemBytes      = 256
	SmallValueBytesMax = 1 << 10
	// ExpiriesMax bounds the ends of leases that a leader has proposed but not yet applied.
	ExpiriesMax = 1024
	// InheritedLeasesMax bounds the existing leases that a new leader starts to time in one tick.
	InheritedLeasesMax = 4096
)

// The cluster and its network.
const (
	// ServersMax bounds the number of servers in a cluster, including learners.
	ServersMax = 31
	// IDBytesMax bounds the name of a server or a cluster. AddressBytesMax bounds an address.
	IDBytesMax      = 64
	AddressBytesMax = 300
	// FrameBytesMax bounds a message between servers.
	FrameBytesMax = 16 << 20
	// QueuedFramesMax and QueuedBytesMax bound the send queue for one server. Raft's messages and the messages about
	// client requests have separate queues, each with these bounds.
	QueuedFramesMax = 4096
	QueuedBytesMax  = 2 * FrameBytesMax
	// ReceivedFramesMax and ReceivedBytesMax bound the queue of received messages that wait for the node's
	// event loop.
	ReceivedFramesMax = 4096
	ReceivedBytesMax  = 64 << 20
	// HelloBytesMax bounds the first message on a connection between servers.
	HelloBytesMax = 4 << 10
	// ConnectionsMax bounds the number of connections that other servers have opened to this one.
	// ConnectionsPerServerMax bounds the number from any one server. A server can have several because its
	// old connections may not have closed yet when it reconnects.
	ConnectionsMax          = 64
	ConnectionsPerServerMax = 4
	// GuestsMax bounds the number of guests. A guest is a connected peer that this server does not know as a
	// member, because it is in none of the server's configurations.
	//
	// The bound must allow for a whole cluster. A new server has no configuration yet, so all the members
	// that dial it are guests.
	GuestsMax = ServersMax
)

// The log and its replication.
const (
	// AppendBytesMax bounds the total size of the entries in one Append. A single larger entry is sent alone.
	AppendBytesMax = 1 << 20
	// InflightEntriesMax and InflightBytesMax bound the number and total size of the entries that a leader
	// has sent to one server and that are not yet acknowledged.
	InflightEntriesMax = 4096
	InflightBytesMax   = 3 << 20
	// InflightChunksMax bounds the unacknowledged snapshot chunks of one server. Ordinary chunks add up to
	// InflightBytesMax, so they delay a heartbeat no longer than entries do. The largest still fit in QueuedBytesMax.
	InflightChunksMax = InflightBytesMax / ChunkBytesMax
	// LogBytesMax bounds the total size of the applied entries that a server keeps in memory. Normally
	// replica.Config.SnapshotMargin decides how many applied entries it keeps. It keeps fewer if its log
	// exceeds LogBytesMax. While a follower catches up by a snapshot, the leader's log may be larger by the size
	// of the state.
	LogBytesMax = 64 << 20
	// UncommittedBytesMax bounds the total size of a leader's uncommitted entries. Beyond it, the leader refuses
	// proposals. A slow cluster must be able to commit this much within the request timeout. Otherwise requests would
	// time out with an unknown outcome instead of being refused cleanly.
	UncommittedBytesMax = 5 << 20
	// GroupBytesMax bounds the total size of the entries that group commit combines into one synced write. A
	// single replica.Persist that exceeds the bound is written alone. A larger group would delay
	// acknowledgements, because a server acknowledges none of the entries until the whole write has finished.
	GroupBytesMax = 2 << 20
	// ChunkBytesMax bounds the total size of the records in one snapshot chunk. A single larger record gets a chunk of
	// its own. Every server must use the same value, because it decides where chunks end.
	ChunkBytesMax = 256 << 10
	// EncodedChunkBytesMax bounds the size of an encoded snapshot chunk. It is the sum of three allowances: one
	// for the largest single record (ResultBytesMax), one for the records of an ordinary chunk (ChunkBytesMax),
	// and 512 KiB for the overhead of the encoding.
	EncodedChunkBytesMax = ResultBytesMax + ChunkBytesMax + 512<<10
)
