package program

import (
	"errors"
	"fmt"
	"hash/maphash"
	"time"

	"senkei/machine"
)

const (
	quoteMax = 300 // a failure message quotes at most this many bytes of an event or an answer
	// failGrace is how long a failed program may keep running before it is killed. This gives it time to write to
	// standard error.
	failGrace = 100 * time.Millisecond
)

var eventSeed = maphash.MakeSeed()

// A processLease gives one node exclusive use of a process from the Host's pool. It ends when the node is discarded
// or the process fails. If the process crashes or does not answer in time, its methods panic with a
// machine.Failure.
//
// A processLease implements programConn.
type processLease struct {
	host    *Host
	process *process     // nil after a failure or a release
	events  maphash.Hash // hash of all events sent so far
}

func newProcessLease(h *Host, p *process) *processLease {
	l := &processLease{host: h, process: p}
	l.events.SetSeed(eventSeed)
	return l
}

// ask sends one event to the node's process, and returns the process's answer. It panics with a machine.Failure
// if the process exits or does not answer in time.
func (l *processLease) ask(event []byte) []byte {
	h, p := l.host, l.process
	// If the program has hung on this same sequence of events before, fail at once instead of waiting for the
	// timeout again.
	_, _ = l.events.Write(event) // never fails
	h.mu.Lock()
	hang, known := h.hangs[l.events.Sum64()]
	h.mu.Unlock()
	if known {
		l.release()
		panic(hang)
	}

	slow := time.AfterFunc(slowAfter, func() { h.warnSlow(event) })
	overdue := time.AfterFunc(h.timeout, p.Kill)
	answer, err := p.exchange(event)
	slow.Stop()
	switch {
	case !overdue.Stop():
		hang = l.failure(event, fmt.Sprintf("did not answer within %v", h.timeout))
		h.mu.Lock()
		h.hangs[l.events.Sum64()] = hang
		h.mu.Unlock()
		panic(hang)
	case errors.Is(err, errLineTooLong), errors.Is(err, errAwaitsNextEvent):
		l.fail(event, err.Error())
	case err != nil:
		p.stop(failGrace)
		l.fail(event, p.exitReason())
	}
	return answer
}

func (h *Host) warnSlow(event []byte) {
	if h.Slow == nil {
		return
	}
	h.warnOnce.Do(func() {
		h.Slow(fmt.Sprintf(
			"%s has not answered %s for %v. Each event needs one line of output, flushed. Waiting up to %v.",
			h.name(), truncate(event, quoteMax), slowAfter, h.timeout))
	})
}

func (l *processLease) fail(event []byte, problem string) { panic(l.failure(event, problem)) }

// failure stops the process and returns a Failure for the user. The text states the problem, and quotes the event and
// the last lines of the program's standard error.
func (l *processLease) failure(event []byte, problem string) machine.Failure {
	h, p := l.host, l.process
	l.process = nil
	p.stop(failGrace)
	h.mu.Lock()
	delete(h.all, p)
	h.mu.Unlock()
	text := fmt.Sprintf("%s %s. The event was %s", h.name(), h.secrets.Text(problem), h.secrets.Text(truncate(event, quoteMax)))
	if stderr := p.stderr.String(); stderr != "" {
		text += "\nIt wrote to stderr:\n" + stderr
	}
	return machine.Failure(text)
}

func (l *processLease) release() {
	if l.process == nil {
		return
	}
	l.host.mu.Lock()
	defer l.host.mu.Unlock()
	l.host.idle = append(l.host.idle, l.process)
	l.process = nil
}
