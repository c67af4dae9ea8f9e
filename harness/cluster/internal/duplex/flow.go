package duplex

import (
	"sync"
	"time"
)

const (
	// streamTime is how long data must keep coming to count as a stream, and not as the parts of one answer.
	streamTime = 100 * time.Millisecond
	// idleTime is how long a stream must be silent to count as idle.
	idleTime = 10 * time.Second
)

// Flow tracks when data passes through a connection. The zero value has seen none. It is safe for concurrent use.
type Flow struct {
	mu          sync.Mutex
	first, last time.Time // of the data since the latest reset or idle time; zero if there is none
}

// Note records that data has passed at the time now.
func (f *Flow) Note(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.last) >= idleTime {
		f.first = now
	}
	f.last = now
}

// Reset forgets the data so far. Call it at the end of a request, which must not form a stream with its answer.
func (f *Flow) Reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.first, f.last = time.Time{}, time.Time{}
}

// IsBusy reports whether the connection carries a stream at the time now.
func (f *Flow) IsBusy(now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.last.Sub(f.first) >= streamTime && now.Sub(f.last) < idleTime
}

// lastData returns the time at which data last passed, or zero.
func (f *Flow) lastData() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.last
}
