//go:build linux && !portable

package world

import (
	"time"

	"golang.org/x/sys/unix"
)

// driverSlice is the longest time slice that Linux grants. Before version 6.12, it ignores the request.
const driverSlice = 100 * time.Millisecond

// preferNode asks the kernel to let a new node preempt the driver, and never the reverse. Their shares of the CPU stay
// the same, and errors cost only speed.
//
// A node that preempts the driver hands back before the driver waits, which saves two system calls; see abi.Port.Turn.
// A driver that preempts a node costs a switch, because the node must later run again only to block.
func preferNode(pid int) {
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil || attr.Policy != unix.SCHED_NORMAL && attr.Policy != unix.SCHED_BATCH {
		return // the user has chosen a policy
	}
	_ = unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_BATCH, Nice: attr.Nice, Runtime: uint64(driverSlice)}, 0)
	_ = unix.SchedSetAttr(pid, &unix.SchedAttr{Policy: unix.SCHED_NORMAL, Nice: attr.Nice}, 0)
}

// yieldToNode gives up the CPU after a node has failed to preempt the driver. That is cheaper than waiting, and it usually
// lets the next nodes preempt again.
func yieldToNode() { _, _, _ = unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0) }
