// Package procenv reads the environment of another process from the /proc of Linux.
package procenv

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// execWaitMax limits how long Read waits for a process to finish an exec.
const execWaitMax = 2 * time.Second

// Read returns the environment of a process, or nil if it has exited or belongs to another user.
//
// The kernel reads the environment from the process's memory, which an exec replaces. A read that overlaps an exec
// comes back empty or cut short, without an error. Read repeats such a read.
func Read(id int) []string {
	deadline := time.Now().Add(execWaitMax)
	for {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", id))
		if err != nil {
			return nil
		}

		size, known := environSize(id)
		isWhole := known && len(text) == size
		if isWhole || !kernelReportsEnvironSize() || time.Now().After(deadline) {
			return splitEnviron(string(text))
		}
		time.Sleep(time.Millisecond)
	}
}

// splitEnviron splits entries that each end with a zero byte.
func splitEnviron(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(text, "\x00"), "\x00")
}

// kernelReportsEnvironSize is false where an emulated /proc leaves the addresses out, so that every process would seem
// to be in the middle of an exec.
var kernelReportsEnvironSize = sync.OnceValue(func() bool {
	_, known := environSize(os.Getpid())
	return known
})

// Fields of /proc/PID/stat, numbered as in proc(5). Package procfs does not parse the last two.
const (
	statState    = 3
	statVsize    = 23
	statEndCode  = 27
	statEnvStart = 50
	statEnvEnd   = 51
)

// environSize returns the size of a process's environment in bytes. The size is unknown in the middle of an exec.
func environSize(id int) (size int, known bool) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", id))
	if err != nil {
		return 0, false
	}

	// The state follows the program's name, which may itself hold spaces and parentheses.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= statEnvEnd-statState {
		return 0, false
	}
	field := func(number int) uint64 {
		value, _ := strconv.ParseUint(string(fields[number-statState]), 10, 64) // the kernel prints a number
		return value
	}

	// An exec sets the address of the code only after those of the environment. Zombies and kernel threads lack that
	// address too, but they have no memory at all.
	if field(statEndCode) == 0 && field(statVsize) > 0 {
		return 0, false
	}
	return int(field(statEnvEnd) - field(statEnvStart)), true
}
