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

// Disk says how fast disks are.
type Disk struct {
	// A sync takes from SyncMin to SyncMax. Writes that nobody waits for take no time.
	SyncMin time.Duration `json:"sync_min"`
	SyncMax time.Duration `json:"sync_max"`
	// Fatal is the chance, in parts of 10,000, that a server dies while it writes a vote or installs a snapshot.
	Fatal int `json:"fatal,omitempty"`
}

// slowness is how many times longer everything takes on a slow disk.
const slowness = 30

// disk runs a server's writes in the background, like the real server's disk. Writes that
// arrive during a sync wait for the next one. The disk survives restarts of the server.
type disk struct {
	w       *World
	server  *server
	medium  medium
	queue   []any // writes that are not begun
	writing []any // under way
	busy    bool
	overdue bool // what is under way would be over, but the disk stalls
	syncs   uint64
	crashes uint64
	losses  int  // how many of them took the power
	rotten  bool // an entry was damaged; the server that finds it does not start

	durable func(number uint64) // tells the server that a write is

	trouble map[cluster.DiskTrouble]int // how many faults of each kind are in force
}

func newDisk(w *World, s *server) *disk {
	d := &disk{w: w, server: s, medium: w.program.medium(), trouble: map[cluster.DiskTrouble]int{}}
	d.durable = func(number uint64) { w.enter(s, input{kind: isDurable, number: number}) }
	return d
}

// proceed begins what is queued, unless something is under way.
func (d *disk) proceed() {
	if d.busy || len(d.queue) == 0 || d.trouble[cluster.DiskStalled] > 0 || d.server.paused {
		return
	}
	d.queue, d.writing = d.writing[:0], d.queue
	d.busy = true
	if !slices.ContainsFunc(d.writing, syncs) {
		d.finish()
		return
	}
	d.syncs++
	dice := dice(draw(d.w.seed, drawSync, uint64(d.server.number), 0, d.syncs))
	takes := dice.between(d.w.opts.Disk.SyncMin, d.w.opts.Disk.SyncMax)
	if d.trouble[cluster.DiskSlow] > 0 {
		takes *= slowness
	}
	d.w.queue.push(d.w.now+takes, event{kind: onDisk, server: d.server, life: d.server.life})
	d.dies(takes)
}

// syncs reports whether somebody waits for the write to be durable.
func syncs(write any) bool {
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

// finish ends what is under way. A disk that fails ends the server, as it ends the real one.
func (d *disk) finish() {
	if d.trouble[cluster.DiskStalled] > 0 {
		d.overdue = true
		return
	}
	var failure error
	switch {
	case d.trouble[cluster.DiskFailing]+d.trouble[cluster.DiskUnsyncable] > 0:
		failure = errFailing
	case d.trouble[cluster.DiskFull] > 0:
		failure = errFull
	}
	if failure != nil {
		d.w.trace.moment(d.w.now, d.server, "crash", fmt.Sprintf("stops: %v", failure))
		d.w.crash(d.server, true)
		return
	}
	d.busy = false
	written := d.writing
	err := d.medium.write(written, d.durable)
	if err != nil {
		d.w.fail("disk protocol", d.server.id, err.Error())
	}
	clear(written)
	d.proceed()
}

// crash decides what is left: of the writes under way a beginning, and, where the power
// goes, of everything that was not synced a beginning.
func (d *disk) crash(power bool) {
	d.crashes++
	dice := dice(draw(d.w.seed, drawCrash, uint64(d.server.number), 0, d.crashes))
	if d.busy {
		begun := d.writing[:dice.below(len(d.writing)+1)]
		if err := d.medium.write(begun, func(uint64) {}); err != nil {
			d.w.fail("disk protocol", d.server.id, err.Error())
		}
	}
	if power {
		d.losses++
		d.medium.powerLoss(dice.below(d.medium.unsynced() + 1))
	}
	d.queue, d.writing, d.busy, d.overdue = nil, nil, false, false
}

// goOn ends a stall.
func (d *disk) goOn() {
	if d.trouble[cluster.DiskStalled] > 0 {
		return
	}
	if d.overdue {
		d.overdue = false
		d.finish()
	}
	d.proceed()
}

// rot damages an entry of the stored log, if there is one.
func (d *disk) rot() bool {
	shelf, holdsLog := d.medium.(*shelf)
	if !holdsLog {
		return false
	}
	found, err := shelf.Load()
	if err != nil || len(found.Entries) == 0 {
		return false
	}
	d.crashes++
	dice := dice(draw(d.w.seed, drawRot, uint64(d.server.number), 0, d.crashes))
	d.rotten = shelf.Rot(found.Entries[dice.below(len(found.Entries))].Index)
	return d.rotten
}
