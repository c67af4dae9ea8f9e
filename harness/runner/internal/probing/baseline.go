package probing

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"senkei/checker/changes"
	"senkei/harness/record/recovery"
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

// timedOut reports whether the client gave up on op without any answer. Some clients do so a quarter early.
func (c Clients) timedOut(op history.Op) bool {
	return op.Outcome != history.OK && c.Timeout > 0 && op.End-op.Start >= c.Timeout*3/4
}

// Baseline learns from a run's operations what the store has been able to do. A [Probe] demands all of it again after
// the faults.
type Baseline struct {
	clients    Clients
	nameClient func(*history.Op) // as the verdict on the history does

	samples  map[form][]history.Input // requests that have worked; see [Baseline.addSample]
	isServed map[attempt]bool         // by the plain form, which stands for its variants too
	keys     map[string]*keyRecord    // by the key of an operation, or of a part of a transaction
	order    []string                 // the keys, oldest first
	groups   []string                 // the prefixes of the acknowledged batches' keys, oldest first
	repeats  map[string]history.Op    // see [Baseline.addRepeat]
	watches  map[uint64]*watch        // by history.Cursor.Watch

	reads, updates           *sharing
	reliability              reliability
	keyNumbers, valueNumbers numbers

	// hasFaults is set once the first fault has begun.
	hasFaults bool
	// readsEmptyKeys is set once a key without a value has been read. Some stores take that for an error.
	readsEmptyKeys bool
	// leavesTombstones is set once a deleted key could not be read.
	leavesTombstones bool
	// hasDeleteRevisions is set once a delete has returned a revision. One that returns none has then found no key.
	hasDeleteRevisions bool
	// hasPastRows is set once the sample of a past range has returned rows. An empty range would hide their loss.
	hasPastRows bool
	// lastServed is when the latest successful operation on a key began.
	lastServed time.Duration
	// lastUpdate is when the latest operation that stored something ended, or 0 if there was none.
	lastUpdate time.Duration
	// lastUpdateBy is the same for each function.
	lastUpdateBy map[history.Func]time.Duration
	// failedUpdate is the latest request that tried to store something, in vain. Its F is empty if there was none.
	failedUpdate history.Input
	// isDataGone is set once a node has said that stored data no longer exists.
	isDataGone bool

	// A probe sets the remaining fields.
	copies       int  // see [Baseline.countCopies]
	canFreeLocks bool // a client can release a lock that it does not hold
	limitsKeys   bool // a key can be full, and then takes no further update
}

// attempt is a form of request through one node.
type attempt struct {
	form form
	node history.NodeID
}

// keyRecord describes the operations on one key. "Early" means before the first fault.
type keyRecord struct {
	updates int64 // that were acknowledged
	length  int64 // of a log, by the offsets that its appends returned
	// holders counts the acquires of a lock that may have succeeded, less the releases that certainly did.
	holders int
	// failures lists the attempts that failed the last time.
	failures []attempt

	servers, earlyServers, earlyRefusers map[history.NodeID]bool
	// earlyFailedUpdates counts the updates that have failed since the last acknowledged one, with a success of the store
	// between each two, unlike in an election. If there are several, the key may be full.
	earlyFailedUpdates int
	earlyFailedAt      time.Duration // when the latest of them ended

	// The remaining fields concern only the reads since [Baseline.BeginFinalReads].
	isRead      bool
	failedReads int
	lastFailure history.Op
}

// watch is the position of a lasting watch.
type watch struct {
	node      history.NodeID
	prefix    string
	cursor    history.Cursor
	hasFailed bool // in its latest operation
	// abandoned is the oldest revision after which the watch failed to resume until the workload moved it, or 0.
	abandoned uint64
}

// NewBaseline returns a baseline that has seen no operation.
func NewBaseline(c Clients) *Baseline {
	return &Baseline{
		clients: c, nameClient: history.NameClients(c.Count, len(c.Nodes)),
		samples: map[form][]history.Input{}, isServed: map[attempt]bool{},
		keys: map[string]*keyRecord{}, watches: map[uint64]*watch{}, repeats: map[string]history.Op{},
		lastUpdateBy: map[history.Func]time.Duration{},
		reads:        newSharing(), updates: newSharing(), reliability: reliability{hasJustFailed: map[attempt]bool{}},
	}
}

// Add takes in a completed operation of the history.
func (b *Baseline) Add(op history.Op) {
	b.nameClient(&op)
	b.addRepeat(op)
	b.isDataGone = b.isDataGone || op.IsGone()

	f := formOf(op.In)
	plain := attempt{form{function: f.function}, op.Node}
	if op.Outcome == history.OK {
		b.isServed[plain] = true
		b.addSuccess(f, op)
	}
	if f.stores() && hadEffect(op) {
		b.lastUpdate = max(b.lastUpdate, op.End)
		b.lastUpdateBy[f.function] = max(b.lastUpdateBy[f.function], op.End)
	} else if f.stores() && op.Outcome != history.OK {
		b.failedUpdate = op.In
	}

	switch op.In.F {
	case history.Follow:
		b.addFollow(op)
	case history.Batch:
		b.addBatch(op)
	case history.Range: // a healthy node refuses to read a future revision
	default:
		b.reliability.add(plain, op)
		b.sharingOf(f).add(op)
		if !b.hasFaults && !b.clients.timedOut(op) {
			b.sharingOf(f).addEarly(op)
		}
		for _, part := range partsOf(op.In) {
			b.addPart(part, plain, op)
		}
	}
}

// AddTombstone takes the place of [Baseline.Add] for a key that could not be read once it was deleted. Nothing is demanded of
// that key any more, and the probe deletes no other.
func (b *Baseline) AddTombstone(key string) {
	b.leavesTombstones = true
	delete(b.keys, key)
	b.order = slices.DeleteFunc(b.order, func(other string) bool { return other == key })
}

// addSuccess records which forms the successful operation op has shown to work.
func (b *Baseline) addSuccess(f form, op history.Op) {
	switch {
	case f == creatingCAS && !op.Out.Swapped:
		b.addSample(refusedCreation, op.In)
	case op.In.F == history.CAS && !op.Out.Swapped && op.Out.Value != history.Absent:
		b.addSample(mismatchedCAS, op.In)
	case op.In.F == history.Delete && op.Out.Revision > 0:
		b.hasDeleteRevisions = true
	case op.In.F == history.Delete && b.hasDeleteRevisions:
		b.addSample(emptyDelete, op.In)
	case f == pastRange && !b.hasPastRows && op.Out.Value.IsList() && op.Out.Value != history.List():
		b.samples[f], b.hasPastRows = nil, true
	case f == wideTxn, f == wideRead: // the probe also sends their steps on a single key
		b.addSample(form{function: f.function}, op.In)
	}
	if hadEffect(op) {
		b.addSample(f, op.In)
	}
}

// transfersMax bounds the samples of transfers. Several are kept, because a balance may forbid any single one.
const transfersMax = 32

// addSample considers a request that has worked as the model for the probe's requests of its form.
func (b *Baseline) addSample(f form, in history.Input) {
	switch known := b.samples[f]; {
	case len(known) == 0, in.F == history.Transfer && len(known) < transfersMax:
		b.samples[f] = append(known, in)
	case f != pastRange && len(in.Value) > len(known[0].Value): // long values take other paths through a store
		known[0] = in
	}
}

func (b *Baseline) addFollow(op history.Op) {
	from := op.In.Value.Cursor()
	w := &watch{node: op.Node, prefix: op.In.Key, cursor: cursorAfter(op), hasFailed: op.Outcome != history.OK}
	if before := b.watches[from.Watch]; before != nil {
		w.abandoned = before.abandoned
		if before.hasFailed && from.After > before.cursor.After {
			w.abandoned = min(before.cursor.After, cmp.Or(w.abandoned, before.cursor.After))
		}
	}
	b.watches[from.Watch] = w
}

func (b *Baseline) addBatch(op history.Op) {
	for _, u := range changes.ParseBatch(op.In.Value) {
		b.valueNumbers.note(string(u.Value))
	}
	if hadEffect(op) && !slices.Contains(b.groups, groupOf(op.In)) {
		b.groups = append(b.groups, groupOf(op.In))
	}
}

// addPart records what op, the attempt a, did to the key of one of its parts.
func (b *Baseline) addPart(part history.Input, a attempt, op history.Op) {
	key := b.keys[part.Key]
	if key == nil {
		type nodeSet = map[history.NodeID]bool
		key = &keyRecord{servers: nodeSet{}, earlyServers: nodeSet{}, earlyRefusers: nodeSet{}}
		b.keys[part.Key], b.order = key, append(b.order, part.Key)
		b.keyNumbers.note(part.Key)
	}
	stores := formOf(part).stores()
	if stores {
		b.valueNumbers.note(string(part.Value))
	}
	key.countHolders(op)
	key.failures = slices.DeleteFunc(key.failures, func(failed attempt) bool { return failed == a })

	if op.Outcome != history.OK {
		key.failures = append(key.failures, a)
		key.failedReads++
		key.lastFailure = op
		key.isRead = key.isRead || op.IsGone() // that is an answer too, which the check of durability judges
		hasStarted := b.lastServed > 0         // until then, a refusal says nothing about the key
		if hasStarted && !b.hasFaults && !isRoutineRefusal(op) {
			// A lost answer says nothing about the key's place. Nor does the refused release of a lock, which may be free.
			if !b.clients.timedOut(op) && op.In.F != history.Release {
				key.earlyRefusers[op.Node] = true
			}
			if stores && key.earlyServers[op.Node] && b.updates.earlyServers[op.Node] && b.lastServed >= key.earlyFailedAt {
				key.earlyFailedUpdates++
				key.earlyFailedAt = op.End
			}
		}
		return
	}

	key.servers[op.Node], b.lastServed = true, op.Start
	if !b.hasFaults {
		key.earlyServers[op.Node] = true
	}
	if stores && hadEffect(op) {
		key.updates++
		key.earlyFailedUpdates = 0
	}

	isWhole := true
	switch op.In.F {
	case history.Read:
		b.readsEmptyKeys = b.readsEmptyKeys || op.Out.Value == history.Absent
	case history.Append:
		offset, _ := strconv.ParseInt(string(op.Out.Value), 10, 64) // not every store returns one
		key.length = max(key.length, key.updates, offset+1)
	case history.Poll:
		isWhole = nextPage(op, key.length) == 0
	case history.Dequeue:
		isWhole = op.Out.Value == history.Absent
	}
	key.isRead = key.isRead || isWhole
}

func (k *keyRecord) countHolders(op history.Op) {
	switch {
	case op.In.F == history.Acquire && op.Outcome != history.Failed:
		k.holders++
	case op.In.F == history.Release && op.Outcome == history.OK:
		k.holders = max(0, k.holders-1)
	}
}

// BeginFaults says that a fault has begun. It must be called for each fault.
func (b *Baseline) BeginFaults() {
	b.hasFaults = true

	// The fault may move the lead. On a key that is seldom used, successive leaders would otherwise make a streak.
	clear(b.reads.streaks)
	clear(b.updates.streaks)
}

// Retire says that the given nodes are gone for good. They owe nothing, and their watches have ended with them. No
// operation may be open.
func (b *Baseline) Retire(nodes []history.NodeID) {
	isRetired := func(n history.NodeID) bool { return slices.Contains(nodes, n) }
	b.clients.Nodes = slices.DeleteFunc(slices.Clone(b.clients.Nodes), isRetired)
	maps.DeleteFunc(b.watches, func(_ uint64, w *watch) bool { return isRetired(w.node) })
	maps.DeleteFunc(b.isServed, func(a attempt, _ bool) bool { return isRetired(a.node) })
}

// BeginFinalReads says that the faults are over, and that the operations from now on are the workload's final reads.
func (b *Baseline) BeginFinalReads() {
	for _, key := range b.keys {
		key.isRead, key.failedReads = false, 0
	}
}

// Unread returns the keys with an acknowledged update that no final read has returned whole yet, oldest first.
func (b *Baseline) Unread() (keys []string) {
	for _, key := range b.order {
		if b.keys[key].updates > 0 && !b.keys[key].isRead {
			keys = append(keys, key)
		}
	}
	return keys
}

// UnreadGaps describes the unread keys on which a final read has failed. until is when the run stopped trying.
func (b *Baseline) UnreadGaps(until time.Duration) (gaps recovery.Gaps) {
	for _, name := range b.Unread() {
		if key := b.keys[name]; key.failedReads > 0 {
			gap := newGap(recovery.Unreadable, key.lastFailure, key.failedReads, until)
			gap.Keys, gap.KeyCount = []string{name}, 1
			gap.Conclusive = b.clients.Count >= len(b.clients.Nodes) // the final reads ask only the nodes that have a client
			gaps = gaps.With(gap)
		}
	}
	return gaps
}

// HasStored reports whether any operation has stored something.
func (b *Baseline) HasStored() bool { return b.lastUpdate > 0 }

// served reports whether a request of the given function has succeeded through node n. Any transaction counts for
// a read-only one, which some workloads send only at the end.
func (b *Baseline) served(f history.Func, n history.NodeID) bool {
	return b.isServed[attempt{form{function: f}, n}] || f == readOnlyTxn && b.served(history.Txn, n)
}
