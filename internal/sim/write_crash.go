package sim

import (
	"fmt"
	"slices"
	"time"

	"senkei/node/raft"
	"senkei/node/replica"
)

// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// maybeCrashDuringSync may crash the server in the middle of a sync. It is called when a sync begins, and takes
// is how long that sync will last.
//
// Only a sync that stores a vote or a snapshot is affected, because randomly timed crashes seldom hit those. The
// option Disk.Fatal sets the probability of a crash.
//
// Half of the crashes are power cuts. The server restarts within an election timeout.
func (d *disk) maybeCrashDuringSync(takes time.Duration) {
	w, s := d.w, d.server
	if w.opts.Disk.Fatal == 0 || w.availability.settled || !slices.ContainsFunc(d.writing, writesVoteOrSnapshot) {
		return
	}
	dice := rng(draw(w.seed, drawWriteCrash, uint64(s.number), 0, d.syncs))
	if !dice.chance(w.opts.Disk.Fatal) {
		return
	}
	life, power := s.epoch, dice.chance(5000)
	w.Call(w.now+dice.between(0, takes), func() {
		if s.epoch != life || w.availability.settled {
			return
		}
		w.trace.recordMoment(w.now, s, "crash", "dies while it writes")
		s.slot.touchedAt = w.now
		w.crash(s, power)
		text := fmt.Sprintf("%s crashed during a write", s.slot.node)
		if power {
			text = fmt.Sprintf("%s lost power during a write", s.slot.node)
		}
		s.slot.endCrash = w.beginLastingFault(kindCrash, text, s.slot.node)
		down := s.epoch
		w.Call(w.now+dice.between(0, w.opts.Replica.ElectionTimeout), func() {
			if s.epoch != down || s.wiped {
				return // already restarted, or replaced
			}
			s.slot.touchedAt = w.now
			if err := w.start(s); err != nil && !s.disk.corrupt {
				w.fail("disk protocol", s.id, fmt.Sprintf("%s cannot restart: %v", s.id, err))
			}
		})
	})
}

// writesVoteOrSnapshot reports whether a write records a vote or installs a snapshot.
func writesVoteOrSnapshot(write any) bool {
	p, is := write.(replica.Persist)
	if !is {
		return false
	}
	hasVote := p.Hard != nil && p.Hard.Vote != raft.None
	return hasVote || p.Install != nil
}
