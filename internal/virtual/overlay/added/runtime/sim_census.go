//go:build ignore

package runtime

import (
	"internal/goarch"
	"internal/sim/abi"
	"unsafe"
)

// This file tells the coordinator which functions a node runs, until they turn out to be common; see world.World.RareCalls.

// simCensus is a hash table of the call sites that have been on the stack at an operation.
var simCensus [1 << 15]struct {
	pc         uint32
	period     uint32 // the latest in which it was seen
	periods    uint32 // in how many it was seen
	operations uint32 // in the latest period
}

var (
	simCensusSites int
	simTakesCensus bool // set in a node, once its packages are initialized
)

// simCountCallers counts one operation for each function on the stack.
//
//go:noinline
func simCountCallers() {
	if !simIsProgram() {
		return
	}

	period := uint32(faketime / abi.CensusPeriod)
	for frame := unsafe.Pointer(getfp()); frame != nil; frame = *(*unsafe.Pointer)(frame) {
		pc := *(*uintptr)(add(frame, goarch.PtrSize))
		i := pc / 16 % uintptr(len(simCensus))
		for simCensus[i].pc != uint32(pc) && simCensus[i].pc != 0 {
			i = (i + 1) % uintptr(len(simCensus))
		}

		site := &simCensus[i]
		if site.periods > abi.CensusPeriodsMax {
			continue
		}
		if site.pc == 0 {
			if simCensusSites == len(simCensus)/2 {
				continue
			}
			simCensusSites++
			site.pc = uint32(pc)
		}
		if site.period != period {
			site.period, site.operations = period, 0
			site.periods++
		}

		// Powers of four are enough to tell an early operation from a late one.
		site.operations++
		if n := site.operations; n&(n-1) == 0 && n&0x55555555 != 0 {
			name := funcname(findfunc(pc))
			m := abi.Message{Op: abi.Census, Args: [3]int64{int64(n), int64(site.periods)}}
			SimPost(m, unsafe.Slice(unsafe.StringData(name), len(name)))
		}
	}
}
