//go:build linux && !portable

package world

import (
	"math"
	"time"
)

// A Breakpoint holds the world before a turn of a process, so that a debugger can attach to it. It does not change the
// course of the run. The processes that share one reach it only once.
type Breakpoint struct {
	// At is a time of the world. The breakpoint precedes the first turn that begins no earlier, or in which its timers
	// may take the process that far.
	At time.Duration
	// Launcher is a command that executes its further arguments, a path and an argument vector, in its own process.
	Launcher []string
	// Hold is called with the real ID of the process, and its time. It runs in the coordinator, so it must neither
	// take a lock, nor read the clock, nor wait for a goroutine.
	Hold func(pid int, now time.Duration)

	reached bool
}

// checkBreakpoint must precede each hand-over to p.
func (p *Process) checkBreakpoint() {
	b := p.breakpoint
	if b == nil || b.reached {
		return
	}
	horizon := p.host.clock.when(p.port.Horizon)
	mayRunAhead := p.timer <= horizon && horizon >= b.At
	if p.now < b.At && !mayRunAhead {
		return
	}
	b.reached = true
	p.port.StuckAfter = math.MaxInt32 // stepping takes CPU time, but no virtual time
	b.Hold(p.pid, p.now)
}
