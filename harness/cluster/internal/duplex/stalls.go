package duplex

import (
	"container/list"
	"sync"
	"time"

	"senkei/harness/internal/openfiles"
)

// This file bounds the connections that proxies keep for a store that does not accept, read or close them.
//
// A proxy cannot tell whether anybody still waits on such a connection. A sender that has hung up looks like one that has
// closed only its own half, and its end may be stuck behind unread data. Nor can the proxy use a timeout, because a paused
// node may go on at any time. So it keeps as many stalled connections as it can afford, and beyond that drops the one that
// has been idle for longest.
//
// A connection that carries a stream is in use, even if it is half-closed or its receiver is slow. Like any other open
// connection, it is neither counted nor dropped. If those use up the files, [openfiles.Admit] ends the run.

// stall is a connection that is half-closed, or waits for a dial or a write.
type stall struct {
	began time.Time
	flow  *Flow
	drop  func() // ends it
}

// idleSince returns the time of the stall's latest data, or of its beginning if that is later.
func (s stall) idleSince() time.Time {
	if last := s.flow.lastData(); last.After(s.began) {
		return last
	}
	return s.began
}

// stalls lists each stall, oldest first. Like the limit on files, it belongs to the process.
var stalls struct {
	sync.Mutex
	list.List
}

// addStall lists a stall until remove is called. If it becomes the idlest of too many, drop is called, which must end it.
func (f *Flow) addStall(drop func()) (remove func()) {
	stalls.Lock()
	defer stalls.Unlock()
	now := time.Now()
	entry := stalls.PushBack(stall{now, f, drop})

	// Several streams may have fallen idle since the last call.
	for stalls.Len() > openfiles.StalledMax() {
		idlest, count := findIdlest(now)
		if count <= openfiles.StalledMax() {
			break
		}
		openfiles.NoteDropped()
		stalls.Remove(idlest).(stall).drop()
	}

	return func() {
		stalls.Lock()
		defer stalls.Unlock()
		stalls.Remove(entry) // does nothing if it was dropped
	}
}

// findIdlest counts the stalls that are not busy, and returns the one that has been idle for longest. The caller holds
// the lock of stalls.
func findIdlest(now time.Time) (idlest *list.Element, count int) {
	var earliest time.Time
	for entry := stalls.Front(); entry != nil; entry = entry.Next() {
		s := entry.Value.(stall)
		if s.flow.IsBusy(now) {
			continue
		}

		count++
		if since := s.idleSince(); idlest == nil || since.Before(earliest) {
			idlest, earliest = entry, since
		}
	}
	return idlest, count
}

// stallDelay is how long a dial or a write must wait to count as a stall, so that a burst of healthy ones does not.
const stallDelay = 100 * time.Millisecond

// MayStall announces a write that the other side can hold up for ever. The caller must call done when it is over. If it
// becomes the idlest of too many stalls, drop is called, which must end it.
func (f *Flow) MayStall(drop func()) (done func()) {
	added := make(chan func(), 1)
	timer := time.AfterFunc(stallDelay, func() { added <- f.addStall(drop) })
	return func() {
		if !timer.Stop() {
			remove := <-added
			remove()
		}
	}
}

// MayStall is [Flow.MayStall] for a dial or a write that belongs to no flow.
func MayStall(drop func()) (done func()) { return new(Flow).MayStall(drop) }
