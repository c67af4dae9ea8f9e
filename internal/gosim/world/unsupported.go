//go:build linux && !portable

package world

import (
	"fmt"
	"strings"

	"senkei/internal/base/gostack"
	"senkei/internal/gosim/abi"
)

// Unsupported reports that a program did something that cannot be simulated.
type Unsupported struct {
	Host  string
	What  string // such as "a child process"
	Place string // the innermost function outside the standard library, with its file and line
	Stack string
}

func (u *Unsupported) Error() string {
	return fmt.Sprintf("the simulation does not support %s, on %s in %s", u.What, u.Host, u.Place)
}

func (p *Process) reportUnsupported(text string) {
	what, stack, _ := strings.Cut(text, "\n")
	p.host.world.fail(p.unsupported(what, stack))
}

func (p *Process) unsupported(what, stack string) *Unsupported {
	host := p.host.name
	if p.client != nil {
		host = "a client program"
	}
	return &Unsupported{Host: host, What: what, Place: placeIn(stack), Stack: stack}
}

// reportStuck reports a process that the watchdog has ended. It keeps the stacks that the runtime then printed out of
// the log, where they would look like a crash.
func (p *Process) reportStuck() {
	var stacks strings.Builder
	for offset := p.port.StuckAt; offset < p.port.Out.Len; {
		m, data, next := p.port.Out.Get(offset)
		if m.Op == abi.Log {
			stacks.Write(data)
		}
		offset = next
	}
	p.port.Out.Len = min(p.port.Out.Len, p.port.StuckAt)
	what := "a loop that never blocks"
	if p.port.OutOfMemory {
		what = fmt.Sprintf("a process that uses more than %d MiB of memory", p.host.world.config.MemoryMiB)
	}

	if p.client != nil {
		p.client.reportSpin(p.unsupported(what, stacks.String()))
		return
	}
	p.host.world.fail(p.unsupported(what, stacks.String()))
}

// placeIn returns the first frame of a traceback that is not in the standard library.
func placeIn(traceback string) string {
	for _, g := range gostack.Parse(traceback) {
		for _, f := range append(g.Stack, g.Creator) {
			if f.Function != "" && !f.IsStandard() {
				return f.DescribeInFull()
			}
		}
	}
	return "the standard library"
}
