//go:build linux && !portable

package main

import (
	"math"
	"strconv"
	"syscall"
	"time"

	"senkei/internal/gosim/job"
	"senkei/internal/gosim/world"
)

// addBreakpoint gives a breakpoint to the program that d names, unless d is nil. It returns the function that arms the
// breakpoint once the run's clock has started.
func (c *simulatedCluster) addBreakpoint(d *job.Debug) (arm func()) {
	if d == nil || c.nodes[d.Node] == nil {
		return func() {}
	}
	b := &world.Breakpoint{At: math.MaxInt64, Launcher: d.Launcher}
	b.Hold = func(pid int, now time.Duration) {
		line := strconv.Itoa(pid) + " " + strconv.Itoa(int(now-c.began)) + "\n"
		usePipe(d.Held, syscall.O_WRONLY, syscall.Write, []byte(line))
		usePipe(d.Release, syscall.O_RDONLY, syscall.Read, make([]byte, 1))
	}
	for _, p := range c.nodes[d.Node].programs {
		if p.Name == d.Process {
			p.breakpoint = b
		}
	}
	return func() { b.At = c.began + d.At }
}

// usePipe reads or writes a named pipe once, and blocks the whole driver meanwhile. Package os would take locks.
func usePipe(path string, mode int, transfer func(int, []byte) (int, error), data []byte) {
	fd, err := syscall.Open(path, mode|syscall.O_CLOEXEC, 0)
	if err != nil {
		panic(err)
	}
	defer syscall.Close(fd)
	for {
		if _, err := transfer(fd, data); err != syscall.EINTR {
			return // any other error means that senkei has given up
		}
	}
}
