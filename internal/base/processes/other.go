//go:build !linux || portable

package processes

import (
	"errors"
	"os"
	"runtime"
	"slices"

	"github.com/shirou/gopsutil/v4/process"
)

// This file inspects and signals processes through gopsutil, on systems other than Linux. It is the
// counterpart of linux.go, and also defines the Socket type that sockets.go defines for Linux.

// The constant windows reports whether this is a build for Windows. There, this package cannot pause a
// process, because Windows does not report whether a process is suspended. Nor can it terminate a process
// gracefully, because Windows has no SIGTERM.
const windows = runtime.GOOS == "windows"

// CanStop returns nil if this platform supports pausing processes, and otherwise the reason.
func CanStop() error {
	if windows {
		return errors.New("Windows does not show whether a process is paused: choose --runtime docker")
	}
	return nil
}

// CanTerminate returns nil if this platform supports graceful termination, and otherwise the reason.
func CanTerminate() error {
	if windows {
		return errors.New("Windows can kill a process but not ask it to end: choose --runtime docker")
	}
	return nil
}

func listPIDs() ([]int, error) {
	all, err := process.Pids()
	ids := make([]int, len(all))
	for i, id := range all {
		ids[i] = int(id)
	}
	return ids, err
}

func find(id int) (p Process, parent int, lives bool) {
	found, err := process.NewProcess(int32(id))
	if err != nil {
		return Process{}, 0, false
	}
	began, err := found.CreateTime()
	if err != nil || state(found) == process.Zombie {
		return Process{}, 0, false
	}
	of, _ := found.Ppid() // 0 on error, which matches no parent
	return Process{ID: id, Began: uint64(began)}, int(of), true
}

// Ended reports whether the process has certainly ended.
func (p Process) Ended() bool {
	if now, lives := Find(p.ID); lives {
		return !sameProcess(now, p)
	}
	found, err := process.NewProcess(int32(p.ID))
	if err != nil {
		return errors.Is(err, process.ErrorProcessNotRunning)
	}
	return state(found) == process.Zombie
}

// startTimeTolerance is the tolerance, in milliseconds, for comparing start times. Some systems derive a start time
// from the boot time, and two readings for the same process can then differ.
const startTimeTolerance = 2000

func sameProcess(a, b Process) bool {
	return a.ID == b.ID && !startedBefore(a, b) && !startedBefore(b, a)
}
func startedBefore(a, b Process) bool { return a.Began+startTimeTolerance < b.Began }

func (p Process) send(s Signal) error {
	found, err := process.NewProcess(int32(p.ID))
	if errors.Is(err, process.ErrorProcessNotRunning) {
		return nil
	}
	if err != nil {
		return err
	}
	do := map[Signal]func() error{
		Stop:      found.Suspend,
		Continue:  found.Resume,
		Terminate: found.Terminate,
		Kill:      found.Kill,
	}[s]
	if err := do(); !errors.Is(err, os.ErrProcessDone) && p.Lives() {
		return err
	}
	return nil
}

// IsStopped reports whether the process is stopped, as by SIGSTOP.
func (p Process) IsStopped() bool {
	found, err := process.NewProcess(int32(p.ID))
	return err == nil && state(found) == process.Stop
}

// Threads returns how many of the process's threads are stopped, and how many threads it has in total. On this
// platform, a live process counts as one thread, and an exited process as none.
func (p Process) Threads() (stopped, all int, err error) {
	switch {
	case !p.Lives():
		return 0, 0, nil
	case p.IsStopped():
		return 1, 1, nil
	}
	return 0, 1, nil
}

// Environ returns the environment of a process, or nil if it has exited or belongs to another user.
func Environ(id int) []string {
	found, err := process.NewProcess(int32(id))
	if err != nil {
		return nil
	}
	environ, _ := found.Environ()
	return environ
}

// Program returns the path of a process's executable, or "" if it is unknown.
func Program(id int) string {
	found, err := process.NewProcess(int32(id))
	if err != nil {
		return ""
	}
	path, _ := found.Exe()
	return path
}

// Socket is one end of a TCP connection, represented by the IDs of the processes that have it open. The zero value
// stands for a socket that has been closed.
type Socket struct{ holders []int }

// Closed reports whether no process has the socket open.
func (s Socket) Closed() bool { return len(s.holders) == 0 }

// HeldBy reports whether a process has the socket open.
func (s Socket) HeldBy(id int) bool { return slices.Contains(s.holders, id) }
