//go:build linux && !portable

package processes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"senkei/internal/base/procenv"
)

// This file inspects and signals processes on Linux, using /proc. Other systems get the same functions from
// other.go, so a function that the rest of the package calls must exist in both files.

// CanStop returns nil if this platform supports pausing processes, and otherwise the reason.
func CanStop() error { return nil }

// CanTerminate returns nil if this platform supports graceful termination, and otherwise the reason.
func CanTerminate() error { return nil }

func listPIDs() ([]int, error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, fmt.Errorf("list the processes of this machine: %w", err)
	}
	ids := make([]int, len(all))
	for i, proc := range all {
		ids[i] = proc.PID
	}
	return ids, nil
}

func statOf(id int) (procfs.ProcStat, error) {
	proc, err := procfs.NewProc(id)
	if err != nil {
		return procfs.ProcStat{}, err
	}
	return proc.Stat()
}

func find(id int) (p Process, parent int, lives bool) {
	stat, err := statOf(id)
	if err != nil || hasExited(stat) {
		return Process{}, 0, false
	}
	return Process{ID: id, Began: stat.Starttime}, stat.PPID, true
}

// hasExited reports whether all threads of a process have exited. The process's state alone does not show this: it is
// the state of the main thread, which may exit before the other threads.
func hasExited(stat procfs.ProcStat) bool { return isDead(stat) && stat.NumThreads <= 1 }

func isDead(thread procfs.ProcStat) bool { return thread.State == "Z" || thread.State == "X" }

// Ended reports whether the process has certainly ended. /proc may hide other users' processes, so a PID that
// is missing there is double-checked with signal 0.
func (p Process) Ended() bool {
	if stat, err := statOf(p.ID); err == nil {
		return hasExited(stat) || stat.Starttime != p.Began
	}
	return errors.Is(unix.Kill(p.ID, 0), unix.ESRCH)
}

func sameProcess(a, b Process) bool   { return a == b }
func startedBefore(a, b Process) bool { return a.Began < b.Began }

func (p Process) send(s Signal) error {
	signal := map[Signal]unix.Signal{
		Stop:      unix.SIGSTOP,
		Continue:  unix.SIGCONT,
		Terminate: unix.SIGTERM,
		Kill:      unix.SIGKILL,
	}[s]
	if err := unix.Kill(p.ID, signal); err != nil && !errors.Is(err, unix.ESRCH) {
		return os.NewSyscallError("kill", err)
	}
	return nil
}

// IsStopped reports whether the process is stopped, as by SIGSTOP.
func (p Process) IsStopped() bool {
	stat, err := statOf(p.ID)
	if err != nil {
		return false
	}

	// That is the state of the main thread. While a slow disk holds it, only the other threads show a stop.
	if stat.State == "t" {
		stopped, _, err := p.Threads()
		return err == nil && stopped > 0
	}
	return stat.State == "T"
}

// Threads returns how many of the process's threads are stopped, and how many threads it has in total. For a
// process that has just exited, it returns zero counts and no error. That case is common, because a database
// may run one process per connection.
func (p Process) Threads() (stopped, all int, err error) {
	threads, err := procfs.AllThreads(p.ID)
	if err != nil {
		return 0, 0, ignoreExited(err)
	}
	held := 0 // by a tracer or in the kernel, as by a slow disk
	for _, thread := range threads {
		stat, err := thread.Stat()
		if err != nil {
			if err = ignoreExited(err); err != nil {
				return 0, 0, err
			}
			continue
		}
		if isDead(stat) {
			continue
		}
		all++
		switch stat.State {
		case "T":
			stopped++
		case "t", "D":
			held++
		}
	}

	// A held thread joins a stop as soon as it is released. If all threads are held, the signal waits for them.
	if stopped > 0 || held > 0 && p.hasPendingStop() {
		stopped += held
	}
	return stopped, all, nil
}

// hasPendingStop reports whether the process has been sent a SIGSTOP that no thread has taken yet.
func (p Process) hasPendingStop() bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.ID)) // empty if it has exited
	for line := range strings.Lines(string(status)) {
		if pending, ok := strings.CutPrefix(line, "ShdPnd:"); ok {
			set, err := strconv.ParseUint(strings.TrimSpace(pending), 16, 64)
			return err == nil && set&(1<<(unix.SIGSTOP-1)) != 0
		}
	}
	return false
}

// ignoreExited returns nil if err means that the process no longer exists, and err otherwise.
func ignoreExited(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESRCH) {
		return nil
	}
	return err
}

// Environ returns the environment of a process, or nil if it has exited or belongs to another user.
func Environ(id int) []string { return procenv.Read(id) }

// Program returns a path to the executable of a process.
func Program(id int) string { return fmt.Sprintf("/proc/%d/exe", id) }
