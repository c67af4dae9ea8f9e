package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/machine"
	"senkei/node/replica"
)

// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// Disk configures the simulated disks.
//
// This struct is part of saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Disk struct {
	// A sync takes between SyncMin and SyncMax. Writes that need no sync take no time.
	SyncMin time.Duration `json:"sync_min"`
	SyncMax time.Duration `json:"sync_max"`
	// Fatal is the probability that a server crashes in the middle of syncing a vote or a snapshot. Other syncs
	// are not affected. The unit is 0.01%, so 100 means 1%.
	Fatal int `json:"fatal,omitempty"`
}

// slowDiskFactor is the factor by which a slow disk lengthens a sync.
const slowDiskFactor = 30

// delayPollInterval is how often a delayed sync checks whether the fault has been healed.
const delayPollInterval = 5 * time.Millisecond

// A disk is a server's simulated disk. As in the real server, writes are performed in the background, and a
// write that arrives during a sync waits for the next sync. The disk survives restarts of the server.
//
// This type models only timing and faults. The data itself is in a diskStorage, whose format depends on the
// kind of node that the server runs.
type disk struct {
	w           *World
	server      *server
	storage     diskStorage
	queue       []any // writes not yet started
	writing     []any // writes in progress
	busy        bool
	overdue     bool // the writes in progress would have finished, but the disk is stalled
	syncs       uint64
	crashes     uint64
	powerLosses int  // number of power losses
	corrupt     bool // an entry is corrupt, so the server refuses to start

	onDurable func(number uint64) // notifies the server that a write is durable

	faults map[cluster.DiskFaultKind]int // number of active faults of each kind

	delay        time.Duration // see cluster.DiskFault.Delay
	delayedUntil time.Duration // when the sync in progress ends, if delay lengthens it
	errorPercent int           // see cluster.DiskFault.Percent
}

func newDisk(w *World, s *server) *disk {
	d := &disk{w: w, server: s, storage: w.program.newStorage(), faults: map[cluster.DiskFaultKind]int{}}
	d.onDurable = func(number uint64) { w.enqueueInput(s, input{kind: inputDurable, number: number}) }
	return d
}

// startWrites starts the queued writes, unless the disk is busy or stalled, or the server is paused.
func (d *disk) startWrites() {
	if d.busy || len(d.queue) == 0 {
		return
	}
	if d.faults[cluster.DiskStalled] > 0 || d.server.paused {
		return
	}
	d.queue, d.writing = d.writing[:0], d.queue
	d.busy = true
	if !slices.ContainsFunc(d.writing, needsSync) {
		d.finishWrites()
		return
	}
	d.syncs++
	dice := rng(draw(d.w.seed, drawSync, uint64(d.server.number), 0, d.syncs))
	takes := dice.between(d.w.opts.Disk.SyncMin, d.w.opts.Disk.SyncMax)
	if d.delay > 0 {
		d.delayedUntil = d.w.now + takes + d.delay
	} else if d.faults[cluster.DiskSlow] > 0 {
		takes *= slowDiskFactor
	}
	d.w.queue.push(d.w.now+takes, event{kind: onDisk, server: d.server, epoch: d.server.epoch})
	d.maybeCrashDuringSync(takes)
}

// hasStalledSync reports whether a disk stall is holding up a write that needs a sync.
func (d *disk) hasStalledSync() bool {
	if d.faults[cluster.DiskStalled] <= 0 {
		return false
	}
	return slices.ContainsFunc(d.queue, needsSync) || slices.ContainsFunc(d.writing, needsSync)
}

// needsSync reports whether the write needs a sync.
func needsSync(write any) bool {
	switch write.(type) {
	case replica.Persist, machine.Write:
		return true
	default:
		return false
	}
}

var (
	errFailing = errors.New("input/output error")
	errFull    = errors.New("no space left on device")
)

// finishWrites completes the writes in progress. A disk error stops the server, as it would stop a real server.
func (d *disk) finishWrites() {
	if d.faults[cluster.DiskStalled] > 0 {
		d.overdue = true
		return
	}
	if left := d.delayedUntil - d.w.now; left > 0 {
		d.w.queue.push(d.w.now+min(left, delayPollInterval), event{kind: onDisk, server: d.server, epoch: d.server.epoch})
		return
	}
	var failure error
	switch {
	case d.escapesError():
	case d.faults[cluster.DiskFailing]+d.faults[cluster.DiskUnsyncable] > 0:
		failure = errFailing
	case d.faults[cluster.DiskFull] > 0:
		failure = errFull
	}
	if failure != nil {
		d.w.trace.recordMoment(d.w.now, d.server, "crash", fmt.Sprintf("stops: %v", failure))
		d.w.crash(d.server, true)
		return
	}
	d.busy = false
	written := d.writing
	err := d.storage.write(written, d.onDurable)
	if err != nil {
		d.failWrite(err)
	}
	clear(written)
	d.startWrites()
}

// escapesError reports whether the writes in progress succeed on a disk that fails only some.
func (d *disk) escapesError() bool {
	if d.errorPercent == 0 {
		return false
	}
	dice := rng(draw(d.w.seed, drawDiskError, uint64(d.server.number), 0, d.syncs))
	return dice.below(100) >= d.errorPercent
}

// setStrength applies the Delay or the Percent of a fault.
func (d *disk) setStrength(f cluster.DiskFault) {
	if f.Trouble == cluster.DiskSlow {
		d.delay = f.Delay
		d.delayedUntil = 0
	} else {
		d.errorPercent = f.Percent
	}
}

// clearFaults ends all faults.
func (d *disk) clearFaults() {
	clear(d.faults)
	d.delay, d.delayedUntil = 0, 0
	d.errorPercent = 0
}

// crash decides which writes survive a crash of the server. Writes that have not started are lost. Of the
// writes in progress, a random prefix reaches the storage.
//
// If power is true, the crash is a power cut. Writes that have reached the storage but are not yet synced
// are then at risk too: only a random prefix of them survives.
func (d *disk) crash(power bool) {
	d.crashes++
	dice := rng(draw(d.w.seed, drawCrash, uint64(d.server.number), 0, d.crashes))
	if d.busy {
		begun := d.writing[:dice.below(len(d.writing)+1)]
		if err := d.storage.write(begun, func(uint64) {}); err != nil {
			d.failWrite(err)
		}
	}
	if power {
		d.powerLosses++
		d.storage.powerLoss(dice.below(d.storage.unsynced() + 1))
	}
	d.delayedUntil = 0
	d.queue = nil
	d.writing = nil
	d.busy = false
	d.overdue = false
}

// resume lets the disk continue its writes after a stall has ended. It does nothing if another stall is still
// active.
func (d *disk) resume() {
	if d.faults[cluster.DiskStalled] > 0 {
		return
	}
	if d.overdue {
		d.overdue = false
		d.finishWrites()
	}
	d.startWrites()
}

// corruptEntry corrupts a random entry of the stored log, and reports whether it succeeded. It needs a log
// that is not empty, and that was written by Senkei's own Raft node.
func (d *disk) corruptEntry() bool {
	shelf, holdsLog := d.storage.(*referenceStorage)
	if !holdsLog {
		return false
	}
	found, err := shelf.Load()
	if err != nil || len(found.Entries) == 0 {
		return false
	}
	d.crashes++
	dice := rng(draw(d.w.seed, drawCorruption, uint64(d.server.number), 0, d.crashes))
	d.corrupt = shelf.Rot(found.Entries[dice.below(len(found.Entries))].Index)
	return d.corrupt
}

// failWrite records that the storage has refused a write of its server.
func (d *disk) failWrite(err error) {
	d.w.fail("disk protocol", d.server.id, fmt.Sprintf("%s made a write that contradicts the contents of its disk: %v", d.server.id, err))
}
