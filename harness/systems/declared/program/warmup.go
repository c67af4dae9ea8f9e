package program

import (
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster/traits"
)

// warmingPrograms holds client programs of one node whose first answer is overdue. Its zero value is empty.
//
// A program's first answer is part of its start: it may have to load classes, or to connect. If it were killed for being
// late, its replacement would be just as late. So it gets [traits.ProgramStartTimeout] for that answer, and then
// replaces the next program that times out. The outcome of its first operation stays unknown.
//
// No client waits for such a program, because a fault may have swallowed its request. The client would then stay idle
// long after the fault, and a healthy store would seem to serve nobody.
type warmingPrograms struct {
	mu       sync.Mutex
	programs []*Instance
}

// add takes over a program whose first question has timed out. It reports false if it has limit programs already.
func (w *warmingPrograms) add(p *Instance, limit int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.programs) >= limit {
		return false
	}

	w.programs = append(w.programs, p)
	time.AfterFunc(traits.ProgramStartTimeout, func() { w.expire(p) })
	return true
}

// expire kills p, unless it has been taken.
func (w *warmingPrograms) expire(p *Instance) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.Index(w.programs, p); i >= 0 {
		w.programs = slices.Delete(w.programs, i, i+1)
		p.kill()
	}
}

// take removes and returns a program whose first answer has come, and discards that answer. It returns nil if there is
// no such program.
func (w *warmingPrograms) take() *Instance {
	w.mu.Lock()
	defer w.mu.Unlock()

	for i := len(w.programs) - 1; i >= 0; i-- {
		p := w.programs[i]
		select {
		case line := <-p.answers:
			w.programs = slices.Delete(w.programs, i, i+1)
			if answer, err := p.parseAnswer(line); err == nil && answer.fields["is"] != nil {
				return p
			}
			// It has exited, or its answer is still to come, and would pass for that of the next question.
			p.kill()
		default:
		}
	}
	return nil
}

func (w *warmingPrograms) killAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.programs {
		p.kill()
	}
	w.programs = nil
}
