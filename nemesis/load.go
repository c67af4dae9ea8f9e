package nemesis

// Load changes what the clients do during one step of a schedule. The zero value changes nothing.
//
// The simulator of state machines ignores all loads. [ReadsOnly] also needs a workload that reads single keys. [Burst]
// needs a workload on registers, and on real nodes clients that wait for their answers. Otherwise the load is ignored.
type Load string

const (
	// ReadsOnly sends the fault's targets only reads, while the other nodes get writes too. Shortly before the
	// fault, all clients stop writing, so that the targets have no write in progress.
	ReadsOnly Load = "reads"
	// LateReads is like [ReadsOnly], but the targets get no request at all until the [Takeover]. So the first read that a
	// deposed leader gets is one that it can only answer wrongly, and no earlier one has warned it.
	LateReads Load = "late-reads"
	// StrandedWrites sends the targets a [Burst], while the other nodes get reads and a single write. A leader among the
	// targets is thus left with the longest log. Writes stay sparse for a while after the fault, so that this log is
	// repaired entry by entry, and not replaced by a snapshot.
	StrandedWrites Load = "stranded-writes"
	// Burst makes each client send several requests at once.
	Burst Load = "burst"
	// Flood is a [Burst] for which clients with a fixed rate also send as fast as the store answers.
	Flood Load = "flood"
	// IdleSessions makes one client of each key fall silent after a change, such as taking a lock, until the fault
	// is over. The client then continues its session.
	IdleSessions Load = "idle"
)

// Loads lists the valid values of a [Load].
var Loads = []Load{ReadsOnly, LateReads, StrandedWrites, Burst, Flood, IdleSessions}

// HoldsBackWrites reports whether the load may keep all writes from the nodes that could accept them. A lack of
// acknowledged writes then says nothing about the store.
func (l Load) HoldsBackWrites() bool { return l != "" && l != Burst && l != Flood }
