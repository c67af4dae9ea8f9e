package server

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
	"senkei/node/storage"
)

// diskWriter carries out writes in the background, in the order in which they were queued. While one write is in
// progress, the server's loop keeps handling messages and queues further writes. The queued writes then become durable
// together (group commit).
//
// Apply effects are deferred, because the state on disk is read only after a restart, when the log can replay the rest.
// A session or a key that changes many times meanwhile is then written once. While the queue holds changes, later
// changes and compactions stay deferred, where they can be merged. So however slow the disk is, their memory is
// bounded by a few copies of the state.
type diskWriter struct {
	storage storage.Store
	writer  storage.Writer // storage, wrapped for metrics

	// The durable channel delivers the token of the latest Persist effect that has reached the disk. The
	// failed channel delivers the disk error that stopped the writer.
	durable chan uint64
	failed  chan error

	mu               sync.Mutex
	deferred         []replica.Effect // the Apply effects that are not yet in queue
	deferredCompact  replica.Effect   // the Compact effect that must follow them, or nil
	deferredBytes    int              // the size of their changes
	mergedBytes      int              // deferredBytes after the latest merge
	queue            []replica.Effect // Persist, Stage, Compact and Apply
	hasQueuedChanges bool             // whether queue holds an Apply effect

	ready  chan struct{} // wakes run() when effects have been queued
	closed chan struct{} // closed to tell run() to return
	ended  chan struct{} // closed when run() has returned
}

// applyInterval is how often the deferred Apply effects are written, at the least.
const applyInterval = 100 * time.Millisecond

func newDiskWriter(s storage.Store, m *metrics) *diskWriter {
	return &diskWriter{
		storage: s, writer: measuredStore{Store: s, metrics: m}, durable: make(chan uint64, 1),
		failed: make(chan error, 1),
		ready:  make(chan struct{}, 1), closed: make(chan struct{}), ended: make(chan struct{}),
	}
}

// write queues effects for the background writer, and returns without waiting for the disk.
func (d *diskWriter) write(effects ...replica.Effect) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range effects {
		d.add(e)
	}

	// Merging takes time for every key, so wait until the changes have doubled since the last merge.
	if d.deferredBytes > 2*d.mergedBytes+limits.GroupBytesMax {
		d.mergeDeferred()
	}
	if d.deferredBytes > limits.GroupBytesMax && !d.hasQueuedChanges {
		d.queueDeferred()
	}

	if len(d.queue) > 0 {
		select {
		case d.ready <- struct{}{}:
		default:
		}
	}
}

// add defers or queues one effect. The caller must hold d.mu.
func (d *diskWriter) add(e replica.Effect) {
	// Log entries may overtake changes of the state. A compaction or a snapshot may not.
	switch effect := e.(type) {
	case replica.Apply:
		d.deferred = append(d.deferred, e)
		d.deferredBytes += effect.Change.Bytes()
		return
	case replica.Compact:
		if d.hasQueuedChanges {
			d.deferredCompact = e // it includes any earlier compaction
			return
		}
		d.queueDeferred()
	case replica.Persist:
		if effect.Install != nil {
			d.queueDeferred()
		}
	default:
		d.queueDeferred()
	}
	d.queue = append(d.queue, e)
}

// mergeDeferred frees the values that later changes have overwritten. It moves all items and sessions to the last
// deferred change, and leaves only their indices to the others. No crash can reveal that, because storage.WriteAll
// writes consecutive changes atomically. The caller must hold d.mu.
func (d *diskWriter) mergeDeferred() {
	all := kv.Change{Items: map[string]*kv.Item{}, Sessions: map[string]*kv.Session{}}
	for i, e := range d.deferred {
		change := e.(replica.Apply).Change
		all.Applied = change.Applied
		if change.Items != nil || change.Sessions != nil {
			maps.Copy(all.Items, change.Items)
			maps.Copy(all.Sessions, change.Sessions)
			d.deferred[i] = replica.Apply{Change: kv.Change{Applied: change.Applied}}
		}
	}

	d.deferred[len(d.deferred)-1] = replica.Apply{Change: all}
	d.mergedBytes = all.Bytes()
	d.deferredBytes = d.mergedBytes
}

// queueDeferred moves the deferred effects to the queue. The caller must hold d.mu.
func (d *diskWriter) queueDeferred() {
	d.hasQueuedChanges = d.hasQueuedChanges || len(d.deferred) > 0
	d.queue = append(d.queue, d.deferred...)
	if d.deferredCompact != nil {
		d.queue = append(d.queue, d.deferredCompact)
	}
	d.deferred, d.deferredCompact, d.deferredBytes, d.mergedBytes = nil, nil, 0, 0
}

func (d *diskWriter) take(withDeferred bool) []replica.Effect {
	d.mu.Lock()
	defer d.mu.Unlock()
	if withDeferred {
		d.queueDeferred()
	}
	queue := d.queue
	d.queue, d.hasQueuedChanges = nil, false
	return queue
}

// run writes until the disk fails or close is called. On close, it first writes the remaining queue.
func (d *diskWriter) run() {
	defer close(d.ended)
	ticker := time.NewTicker(applyInterval)
	defer ticker.Stop()
	for closing := false; !closing; {
		ticked := false
		select {
		case <-ticker.C:
			ticked = true
		case <-d.ready:
		case <-d.closed:
			closing = true
		}
		if err := storage.WriteAll(d.writer, d.take(ticked || closing), limits.GroupBytesMax, d.announce); err != nil {
			d.failed <- err
			return
		}
	}
}

// closeTimeout limits how long diskWriter.close waits for the queued writes, in case the disk hangs.
const closeTimeout = 5 * time.Second

// close waits for run to finish the queue, and closes the storage. It must be called once, after the last write.
func (d *diskWriter) close() error {
	close(d.closed)
	hangs := time.NewTimer(closeTimeout)
	defer hangs.Stop()
	select {
	case <-d.ended:
	case <-hangs.C:
		// The pending writes were never acknowledged to anyone, so it is safe to exit without them.
		return fmt.Errorf("the disk did not finish its last write within %v", closeTimeout)
	}

	// Closing syncs the storage, so it can hang too.
	closed := make(chan error, 1)
	go func() { closed <- d.storage.Close() }()
	select {
	case err := <-closed:
		return err
	case <-hangs.C:
		return fmt.Errorf("the storage did not close within %v", closeTimeout)
	}
}

// announce tells the event loop that a write is now durable, by sending the write's Persist.Token. The new
// token replaces any older one that the loop has not read yet.
func (d *diskWriter) announce(token uint64) {
	select {
	case <-d.durable:
	default:
	}
	d.durable <- token
}
