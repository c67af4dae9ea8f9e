//go:build linux && !portable

package world

import (
	"fmt"
	"slices"
	"strings"

	"senkei/internal/virtual/abi"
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
	p.host.world.fail(&Unsupported{Host: p.host.name, What: what, Place: placeIn(stack), Stack: stack})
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
	p.reportUnsupported(what + "\n" + stacks.String())
}

// libraryRoots are the first elements of the standard library's import paths.
var libraryRoots = strings.Fields(`archive bufio bytes cmp compress container context crypto database debug embed
	encoding errors expvar flag fmt go hash html image index internal io iter log maps math mime net os path plugin
	reflect regexp runtime slices sort strconv strings structs sync syscall testing text time unicode unique uuid
	vendor weak`)

// placeIn returns the first frame of a stack trace that is in neither the standard library nor golang.org/x/sys. A
// frame is two lines, and programs are built with -trimpath:
//
//	main.(*store).compact(0xc000012345)
//		example.com/store/compact.go:41 +0x1d
func placeIn(stack string) string {
	function := ""
	for line := range strings.Lines(stack) {
		file, isFile := strings.CutPrefix(line, "\t")
		if !isFile {
			function = strings.TrimSpace(line)
			continue
		}
		root, _, inPackage := strings.Cut(file, "/")
		if !inPackage || slices.Contains(libraryRoots, root) || strings.HasPrefix(file, "golang.org/x/sys") {
			continue
		}
		if arguments := strings.LastIndex(function, "("); arguments > 0 && strings.HasSuffix(function, ")") {
			function = function[:arguments]
		}
		return fmt.Sprintf("%s (%s)", function, strings.Fields(file)[0])
	}
	return "the standard library"
}
