package recovery

import (
	"maps"
	"slices"
	"time"

	"senkei/history"
)

// Clients describes how a run's clients reach the store.
type Clients struct {
	// Nodes lists the nodes that serve clients. If there are fewer clients, only the first nodes have one.
	Nodes []history.NodeID
	Count int
	// AskLeader is set if every client sends its requests to the leader, whichever node it talks to.
	AskLeader bool
	// Timeout is how long a client waits for an answer, or 0 if that is not known.
	Timeout time.Duration
	Object  history.Object
	// Lag is for how long the store's promise lets a read miss an acknowledged update.
	Lag time.Duration
	// OnVirtualTime is set if waiting costs nothing.
	OnVirtualTime bool
}

// Baseline learns from a run's operations what the store has been able to do. A [Probe] demands all of it again after
// the faults.
type Baseline struct {
	clients    Clients
	nameClient func(*history.Op) // as the verdict on the history does

	kinds   map[kind]*kindRecord  // the kinds of operation that have had an effect
	keys    map[string]*keyRecord // by the key of an operation, or of a part of a transaction
	order   []string              // the keys, oldest first
	watches map[uint64]*watch     // by history.Cursor.Watch
	sharing sharing

	operations               int // of the history
	keyNumbers, valueNumbers numbers
	reliability              reliability
	// restrictions is set when a probe begins.
	restrictions restrictions
	// hasFaults is set once the first fault has begun.
	hasFaults bool
	// readsEmptyKeys is set once a key without a value has been read. Some stores take that for an error.
	readsEmptyKeys bool

	// watchedNodes lists the nodes that have accepted a lasting watch.
	watchedNodes []history.NodeID
	// lastUpdate is when the latest operation that stored something ended, or 0 if there was none.
	lastUpdate time.Duration
	// failedUpdate is the latest request that tried to store something, in vain. Its F is empty if there was none.
	failedUpdate history.Input
	// isDataGone is set once a node has said that stored data no longer exists.
	isDataGone bool
	// canFreeLocks is set once a probe has seen the store release a lock for a client that did not hold it.
	canFreeLocks bool
}

// kindRecord describes the operations of one kind that had an effect.
type kindRecord struct {
	sample history.Input // the one with the longest value, since long values take other paths through a store
	nodes  []history.NodeID
	lastAt map[history.NodeID]time.Duration // when the latest one ended
}

// keyRecord describes the operations on one key.
type keyRecord struct {
	isWritten bool // an update was acknowledged
	// holders counts the acquires of a lock that may have succeeded, less the releases that certainly did.
	holders int
	// failures lists the kinds of operation whose latest try through some node failed.
	failures []failure
	accesses accesses

	// The remaining fields concern only the reads since [Baseline.BeginFinalReads].
	isRead      bool
	failedReads int
	lastFailure history.Op
}

type failure struct {
	kind kind
	node history.NodeID
}

func (k *keyRecord) hasFailureOn(n history.NodeID) bool {
	return slices.ContainsFunc(k.failures, func(f failure) bool { return f.node == n })
}

// watch is the position of a lasting watch.
type watch struct {
	node   history.NodeID
	prefix string
	cursor history.Cursor
}

// NewBaseline returns a baseline that has seen no operation.
func NewBaseline(c Clients) *Baseline {
	return &Baseline{
		clients: c, kinds: map[kind]*kindRecord{}, keys: map[string]*keyRecord{}, watches: map[uint64]*watch{},
		reliability: reliability{hasJustFailed: map[access]bool{}},
		sharing:     newSharing(c.Timeout), nameClient: history.NameClients(c.Count, len(c.Nodes)),
	}
}

// Add takes in a completed operation of the history.
func (b *Baseline) Add(op history.Op) {
	if op.In.F == history.Batch || op.In.F == history.Range {
		b.addMultiKey(op)
		return
	}

	b.nameClient(&op)
	b.operations++
	k := kindOf(op.In)
	b.isDataGone = b.isDataGone || op.IsGone()
	if hadEffect(op) {
		b.addEffect(k, op)
	} else if k.stores() && op.Outcome != history.OK {
		b.failedUpdate = op.In
	}

	if op.In.F == history.Follow {
		id := op.In.Value.Cursor().Watch
		b.watches[id] = &watch{node: op.Node, prefix: op.In.Key, cursor: cursorAfter(op)}
		if op.Outcome == history.OK && !slices.Contains(b.watchedNodes, op.Node) {
			b.watchedNodes = append(b.watchedNodes, op.Node)
		}
		return
	}

	b.reliability.add(op)
	b.sharing.add(op)
	if !b.hasFaults {
		b.sharing.addEarly(op)
	}
	for _, part := range partsOf(op.In) {
		b.addPart(part, op)
	}
}

// addEffect records that op, of kind k, had an effect.
func (b *Baseline) addEffect(k kind, op history.Op) {
	record := b.kinds[k]
	if record == nil {
		record = &kindRecord{lastAt: map[history.NodeID]time.Duration{}}
		b.kinds[k] = record
	}
	if !slices.Contains(record.nodes, op.Node) {
		record.nodes = append(record.nodes, op.Node)
	}
	record.lastAt[op.Node] = op.End
	if len(op.In.Value) >= len(record.sample.Value) {
		record.sample = op.In
	}
	if k.stores() {
		b.lastUpdate = max(b.lastUpdate, op.End)
	}
}

// addPart records what op did to the key of one of its parts.
func (b *Baseline) addPart(part history.Input, op history.Op) {
	key := b.keys[part.Key]
	if key == nil {
		key = &keyRecord{}
		b.keys[part.Key], b.order = key, append(b.order, part.Key)
		b.keyNumbers.note(part.Key)
	}
	if kindOf(part).stores() {
		b.valueNumbers.note(string(part.Value))
		key.isWritten = key.isWritten || hadEffect(op)
	}

	if op.In.F == history.Read && op.Outcome == history.OK && op.Out.Value == history.Absent {
		b.readsEmptyKeys = true
	}
	key.accesses.add(op, !b.hasFaults)

	attempt := failure{kindOf(op.In), op.Node}
	key.failures = slices.DeleteFunc(key.failures, func(f failure) bool { return f == attempt })
	if op.Outcome != history.OK {
		key.failures = append(key.failures, attempt)
	}

	switch {
	case op.In.F == history.Acquire && op.Outcome != history.Failed:
		key.holders++
	case op.In.F == history.Release && op.Outcome == history.OK:
		key.holders = max(0, key.holders-1)
	}

	switch {
	case op.IsGone(): // that is an answer too, which the check of durability judges
		key.isRead = true
	case op.Outcome != history.OK:
		key.failedReads++
		key.lastFailure = op
	case op.In.F != history.Dequeue || op.Out.Value == history.Absent: // a queue is read until it is empty
		key.isRead = true
	}
}

// BeginFaults says that the first fault has begun.
func (b *Baseline) BeginFaults() { b.hasFaults = true }

// Retire says that the given nodes are gone for good. They owe nothing, and their watches have ended with them. No
// operation may be open.
func (b *Baseline) Retire(nodes []history.NodeID) {
	isRetired := func(n history.NodeID) bool { return slices.Contains(nodes, n) }
	b.clients.Nodes = slices.DeleteFunc(slices.Clone(b.clients.Nodes), isRetired)
	maps.DeleteFunc(b.watches, func(_ uint64, w *watch) bool { return isRetired(w.node) })
	for _, record := range b.kinds {
		record.nodes = slices.DeleteFunc(record.nodes, isRetired)
	}
}

// BeginFinalReads says that the faults are over, and that the operations from now on are the workload's final reads.
func (b *Baseline) BeginFinalReads() {
	b.sharing.discountHandovers(b.clients.Nodes)
	for _, key := range b.keys {
		key.isRead, key.failedReads = false, 0
	}
}

// Unread returns the keys with an acknowledged update that no final read has returned yet, oldest first.
func (b *Baseline) Unread() (keys []string) {
	for _, key := range b.order {
		if b.keys[key].isWritten && !b.keys[key].isRead {
			keys = append(keys, key)
		}
	}
	return keys
}

// UnreadGaps describes the unread keys on which a final read has failed. until is when the run stopped trying.
func (b *Baseline) UnreadGaps(until time.Duration) (gaps Gaps) {
	for _, name := range b.Unread() {
		if key := b.keys[name]; key.failedReads > 0 {
			gap := newGap(Unreadable, key.lastFailure, key.failedReads, until)
			gap.Keys, gap.KeyCount = []string{name}, 1
			gaps = gaps.With(gap)
		}
	}
	return gaps
}

// keysBySuspicion returns the workload's keys: first those on which a failure is left, and then the others.
func (b *Baseline) keysBySuspicion() []string {
	var suspects, others []string
	for _, key := range b.order {
		if len(b.keys[key].failures) > 0 {
			suspects = append(suspects, key)
		} else {
			others = append(others, key)
		}
	}
	return append(suspects, others...)
}

// HasStored reports whether any operation has stored something.
func (b *Baseline) HasStored() bool { return b.lastUpdate > 0 }

// lastSuccess returns when an operation of kind k last had an effect through node n, or through any if n is empty.
func (b *Baseline) lastSuccess(k kind, n history.NodeID) (at time.Duration) {
	if record := b.kinds[k]; record != nil {
		for _, node := range record.nodes {
			if n == "" || n == node {
				at = max(at, record.lastAt[node])
			}
		}
	}
	return at
}

// OwesReads reports whether node n itself must serve reads after the faults.
func (b *Baseline) OwesReads(n history.NodeID) bool {
	return slices.ContainsFunc(readingKinds, func(k kind) bool { return b.owes(n, k) })
}

// served reports whether an operation of kind k has had an effect through node n.
func (b *Baseline) served(k kind, n history.NodeID) bool {
	if b.kinds[k] == nil {
		return false
	}

	// Watches lag, so one may not have had the time to deliver anything. That others did shows that it should.
	return slices.Contains(b.kinds[k].nodes, n) || k.is(history.Follow) && slices.Contains(b.watchedNodes, n)
}

// owes reports whether node n itself must serve operations of kind k. It need not if only the leader serves them,
// because the leader may be another node by now.
func (b *Baseline) owes(n history.NodeID, k kind) bool {
	return b.served(k, n) && !b.clients.AskLeader && b.sharing.isShared(k)
}
