package storage

import (
	"fmt"

	"senkei/node/kv"
	"senkei/node/replica"
)

// EmptyState returns a state at index 0 whose maps can be written to.
func EmptyState() kv.State {
	return kv.State{Items: map[string]kv.Item{}, Sessions: map[string]kv.Session{}}
}

// Recover validates a loaded disk. It fails if the log has a gap or a decreasing term, or if the applied index
// lies outside the log.
//
// If the server crashed partway through receiving a snapshot, Recover adds the chunks received so far to the
// result, so that the transfer can resume.
//
// If the server had received every chunk but had not yet installed the snapshot, Recover ignores the chunks, and
// the transfer starts over. Resuming would leave the server stuck, because it installs a snapshot only when the
// last chunk arrives, and it would never ask for that chunk again.
func Recover(disk replica.Disk, staging *Staging, staged kv.State) (replica.Disk, error) {
	if staging != nil && !staging.Complete {
		disk.Staged = &replica.Staged{Meta: staging.Meta, Next: staging.Next, State: staged}
	}
	return disk, validate(disk)
}

// validate checks that a loaded disk is consistent.
func validate(d replica.Disk) error {
	last, term := d.Base.Index, d.Base.Term
	for _, entry := range d.Entries {
		if entry.Index != last+1 {
			return fmt.Errorf("log entry %d is missing: entry %d follows entry %d", last+1, entry.Index, last)
		}
		if entry.Term < term {
			return fmt.Errorf("log entry %d: its term %d is below term %d of the entry before", entry.Index,
				entry.Term, term)
		}
		last, term = entry.Index, entry.Term
	}
	if d.State.Applied > last {
		return fmt.Errorf("the state reaches entry %d, but the log ends at entry %d", d.State.Applied, last)
	}
	if d.State.Applied < d.Base.Index {
		return fmt.Errorf("the state reaches entry %d, but the log begins after entry %d", d.State.Applied,
			d.Base.Index)
	}
	return nil
}
