package duplex

import (
	"container/list"
	"sync"
	"time"

	"senkei/internal/harness/openfiles"
)

// This file bounds the connections that proxies keep for a store that does not accept, read or close them.
//
// A proxy cannot tell whether anybody still waits on such a connection. A sender that has hung up looks like one that has
// closed only its own half, and its end may be stuck behind unread data. Nor can the proxy use a timeout, because a paused
// node may go on at any time. So it keeps as many stalled connections as it can afford, and drops the oldest beyond that.

// stalls holds the drop function of each stall, oldest first. Like the limit on files, it belongs to the process.
var stalls struct {
	sync.Mutex
	list.List
}

// addStall lists a stall until remove is called. If it becomes the oldest of too many, drop is called, which must end it.
func addStall(drop func()) (remove func()) {
	stalls.Lock()
	defer stalls.Unlock()
	entry := stalls.PushBack(drop)
	if stalls.Len() > openfiles.StalledMax() {
		stalls.Remove(stalls.Front()).(func())()
	}

	return func() {
		stalls.Lock()
		defer stalls.Unlock()
		stalls.Remove(entry) // does nothing if it was dropped
	}
}

// stallDelay is how long a dial or a write must wait to count as a stall, so that a burst of healthy ones does not.
const stallDelay = 100 * time.Millisecond

// MayStall announces a dial or a write that the other side can hold up for ever. The caller must call done when it is
// over. If it becomes the oldest of too many stalls, drop is called, which must end it.
func MayStall(drop func()) (done func()) {
	added := make(chan func(), 1)
	timer := time.AfterFunc(stallDelay, func() { added <- addStall(drop) })
	return func() {
		if !timer.Stop() {
			remove := <-added
			remove()
		}
	}
}
