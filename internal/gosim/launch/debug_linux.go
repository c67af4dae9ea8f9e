package launch

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"senkei/internal/gosim/job"
	"senkei/internal/run/experiment"
	"senkei/internal/run/usage"
)

// launcherFlag makes this executable the launcher of a node that will be debugged:
//
//	senkei --exec-traceable-by PID PATH ARGV...
//
// With Yama's ptrace_scope of 1, which is Ubuntu's default, only an ancestor may attach to a process, unless the process
// names another tracer. The launcher names the senkei process that starts the debugger, and then becomes the node.
const launcherFlag = "--exec-traceable-by"

func init() {
	if len(os.Args) < 5 || os.Args[1] != launcherFlag {
		return
	}
	tracer, err1 := strconv.Atoi(os.Args[2])
	environment, err2 := os.ReadFile("/proc/self/environ") // os.Environ drops repeated variables
	if err1 == nil && err2 == nil {
		_ = unix.Prctl(unix.PR_SET_PTRACER, uintptr(tracer), 0, 0, 0) // fails without Yama
		_ = syscall.Exec(os.Args[3], os.Args[4:], strings.Split(strings.TrimSuffix(string(environment), "\x00"), "\x00"))
	}
	syscall.Exit(127)
}

// Debug repeats a run, and hands a process to debug at the stop. Afterwards the run goes on to its end, and Debug
// returns its digest. The run is not kept, because the user may have tampered with it.
func (b *Build) Debug(ctx context.Context, spec experiment.Spec, stop Stop, debug Debugger) (string, error) {
	j, err1 := b.newJob(spec)
	dir, err2 := b.TempRun()
	self, err3 := os.Executable()
	if err := errors.Join(err1, err2, err3); err != nil {
		return "", err
	}
	held, err := b.openPipe()
	if err != nil {
		return "", err
	}
	defer held.Close()
	release, err := b.openPipe()
	if err != nil {
		return "", err
	}
	defer release.Close()
	j.Debug = &job.Debug{
		Node: stop.Node, Process: stop.Process, At: stop.At, Held: held.Name(), Release: release.Name(),
		Launcher: []string{self, launcherFlag, strconv.Itoa(os.Getpid())},
	}

	var driver sync.WaitGroup
	defer driver.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var outcome driven
	var driveErr error
	driver.Go(func() {
		outcome, driveErr = b.drive(ctx, j, dir, nil)
		if outcome.Err != "" {
			driveErr = errors.New(outcome.Err)
		}
		_ = held.Close() // ends the wait for a stop that never came
	})
	var pid int
	var at time.Duration
	if _, err := fmt.Fscan(held, &pid, &at); err != nil {
		driver.Wait()
		return "", cmp.Or(ctx.Err(), driveErr,
			usage.Errorf("--at %v: by then the run has ended, or %s has stopped for good", stop.At, stop.Node))
	}

	session, endSession := context.WithCancel(ctx)
	driver.Go(func() {
		awaitTracer(session, pid)
		_, _ = release.WriteString("\n") // we hold both ends, and the pipe is empty
	})
	err = debug(session, pid, at)
	endSession()
	if err != nil {
		return "", cmp.Or(ctx.Err(), err)
	}
	driver.Wait()
	if err := cmp.Or(ctx.Err(), driveErr); err != nil {
		return "", err
	}
	return digest(outcome.Digest, dir)
}

// openPipe makes a named pipe, and opens both its ends.
func (b *Build) openPipe() (*os.File, error) {
	path := b.tempPath()
	if err := unix.Mkfifo(path, 0o600); err != nil {
		return nil, fmt.Errorf("make the pipe %s: %w", path, err)
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}

// awaitTracer waits until a debugger has attached to a process, the process is gone, or ctx ends.
func awaitTracer(ctx context.Context, pid int) {
	for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if !bytes.Contains(status, []byte("TracerPid:\t0\n")) {
			return
		}
	}
}
