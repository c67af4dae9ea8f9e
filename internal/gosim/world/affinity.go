//go:build linux && !portable

package world

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// affinity keeps all processes of a world on one CPU. Waking another CPU for each hand-over would take longer than the
// work in between.
//
// Several worlds must not end up on one CPU while another is idle. So now and then the driver is released for one
// hand-over, the kernel wakes it on the best CPU, and the nodes follow it there. Errors cost only speed.
type affinity struct {
	allowed   unix.CPUSet
	handOvers int
}

const releaseEvery = 4096 // hand-overs, which take about a tenth of a second

// beforeHandOver reports whether it has released the driver. If so, the caller must call pin afterwards.
func (a *affinity) beforeHandOver() (released bool) {
	if a.handOvers == 0 {
		_ = unix.SchedGetaffinity(0, &a.allowed)
	}
	a.handOvers++
	if a.handOvers%releaseEvery != 1 {
		return false
	}
	return unix.SchedSetaffinity(0, &a.allowed) == nil
}

// pin binds the processes to the driver's current CPU. Later ones inherit that.
func (a *affinity) pin(processes []*Process) {
	var cpu uint32
	if _, _, errno := unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&cpu)), 0, 0); errno != 0 {
		return
	}
	var only unix.CPUSet
	only.Set(int(cpu))
	for _, p := range processes {
		_ = unix.SchedSetaffinity(p.pid, &only) // the driver's pid is 0, which means the caller
	}
}
