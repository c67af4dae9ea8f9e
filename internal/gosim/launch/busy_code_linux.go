//go:build amd64 || arm64

package launch

import (
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"senkei/internal/base/gostack"
)

// This file finds the code in which a node spends its time, as a sampling profiler would. It needs no help from the node
// or the driver, because neither answers while the node is busy in its turn. Nor may it make the node print its stacks,
// which the verdict would take for a crash.

const (
	stackSamples        = 25
	stackSampleInterval = 10 * time.Millisecond
	sampleFramesMax     = 64
)

// busyFunction returns the function of the store's own code in which a process is found most often, with its place. It
// returns "" if it finds none, or if this machine does not let a process trace its descendants.
func busyFunction(pid int) string {
	symbols, err := readSymbols(fmt.Sprintf("/proc/%d/exe", pid))
	if err != nil {
		return ""
	}

	// The kernel takes requests for a traced thread only from the thread that attached to it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	counts := map[string]int{}
	var busiest gostack.Frame
	for range stackSamples {
		time.Sleep(stackSampleInterval)
		for _, thread := range runningThreads(pid) {
			own := symbolize(symbols, sampleStack(thread)).Own()
			if len(own) == 0 {
				continue
			}
			counts[own[0].Function]++
			if counts[own[0].Function] > counts[busiest.Function] {
				busiest = own[0]
			}
		}
	}

	if busiest.Function == "" {
		return ""
	}
	return busiest.Describe()
}

// readSymbols reads the table of functions and lines that every Go executable has.
func readSymbols(executable string) (*gosym.Table, error) {
	file, err := elf.Open(executable)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	lines, text := file.Section(".gopclntab"), file.Section(".text")
	if lines == nil || text == nil {
		return nil, errors.New("it is no Go executable")
	}
	data, err := lines.Data()
	if err != nil {
		return nil, err
	}
	return gosym.NewTable(nil, gosym.NewLineTable(data, text.Addr))
}

// runningThreads returns the threads of a process that are not waiting.
func runningThreads(pid int) (running []int) {
	threads, _ := procfs.AllThreads(pid) // the process may have ended
	for _, thread := range threads {
		if stat, err := thread.Stat(); err == nil && stat.State == "R" {
			running = append(running, thread.PID)
		}
	}
	return running
}

// sampleStack stops a thread for a moment, and returns an address in each of its calls, the innermost first.
func sampleStack(thread int) (addresses []uint64) {
	if unix.PtraceSeize(thread) != nil {
		return nil
	}
	_ = unix.PtraceInterrupt(thread) // if it has ended, the wait says so

	var status unix.WaitStatus
	_, err := unix.Wait4(thread, &status, unix.WALL, nil)
	for errors.Is(err, unix.EINTR) {
		_, err = unix.Wait4(thread, &status, unix.WALL, nil)
	}
	if err != nil || !status.Stopped() {
		return nil
	}

	// The thread may have stopped for a signal of its own, such as the one that traps a system call. It must still get it.
	var pending unix.Signal
	if event := status >> 16; event == 0 {
		pending = status.StopSignal()
	}
	defer unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(thread), 0, uintptr(pending), 0, 0)

	var registers unix.PtraceRegs
	if unix.PtraceGetRegs(thread, &registers) != nil {
		return nil
	}

	// Go keeps frame pointers: each points to the previous one, which the return address follows.
	addresses = append(addresses, registers.PC())
	for frame := framePointer(&registers); frame != 0 && len(addresses) < sampleFramesMax; {
		var words [16]byte
		if _, err := unix.PtracePeekData(thread, uintptr(frame), words[:]); err != nil {
			break
		}
		frame = binary.LittleEndian.Uint64(words[:8])
		addresses = append(addresses, binary.LittleEndian.Uint64(words[8:])-1)
	}
	return addresses
}

func symbolize(symbols *gosym.Table, addresses []uint64) (stack gostack.Stack) {
	for _, address := range addresses {
		if file, line, function := symbols.PCToLine(address); function != nil {
			stack = append(stack, gostack.Frame{Function: function.Name, File: file, Line: line})
		}
	}
	return stack
}
