//go:build linux && !portable

package child

import (
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file starts a program so that all of its descendants can be found and paused, including daemons that overwrite
// their environment.
//
// A daemon forks and lets its parent exit, after which the kernel makes it a child of init. [StartTree] therefore puts
// a small process, the reaper, between the caller and the program. The reaper marks itself as a child subreaper (see
// PR_SET_CHILD_SUBREAPER in prctl(2)), so the kernel hands orphans to it instead of to init:
//
//	senkei ── senkei-reaper ─┬─ sh -c 'setsid -f server; sleep 1000'
//	                         └─ server
//
// The reaper exits only when its last descendant has exited. If the caller dies first, "senkei heal" can therefore
// still find all the descendants.
//
// This needs no privilege and no extra binary. StartTree executes the caller's own binary again, with processName as
// argv[0]. In the new process, this package's init function sees that name and calls reap, so the binary's main
// function never runs. The two processes exchange gob messages over two pipes.

// processName is the reaper's argv[0].
const processName = "senkei-reaper"

// The reaper reads one command from commandFD, and writes events to eventsFD.
const (
	commandFD = 3
	eventsFD  = 4
)

// command is the program to start. Without a Path, the reaper only tries the isolation.
type command struct {
	Path, Dir string
	Args, Env []string
	Isolated  bool // gob might send a pointer to an empty Isolation as nil
	Isolation Isolation
}

// event is a message from the reaper. The first event holds the program's PID, or the error that kept the program from
// starting. Each later event reports the exit of one of the reaper's children.
type event struct {
	PID    int
	Status syscall.WaitStatus
	Err    *startError

	IsolationErr string // why the program could not be isolated, and so was not started
}

// startError is an os.PathError that gob can encode.
type startError struct {
	Op, Path string
	Errno    syscall.Errno
}

// Tree is a running program and its descendants.
type Tree struct {
	PID    int // of the program
	Reaper int // the PID of the ancestor of all processes in the tree; 0 if there is none

	cmd    *exec.Cmd // the reaper
	pipe   *os.File
	events *gob.Decoder
}

// StartTree starts cmd in a new session, as the child of a new reaper process. Only cmd's Path, Args, Env, Dir
// and standard streams are used.
//
// Before the program starts, StartTree passes the reaper's PID to the callback record. If the callback saves
// that PID, the program can be found later, even if the caller crashes.
func StartTree(cmd *exec.Cmd, record func(reaper int) error) (*Tree, error) {
	return StartIsolatedTree(cmd, nil, record)
}

// StartIsolatedTree is like [StartTree], but puts the program into isolation, unless that is nil. If the isolation
// fails, the program does not start.
func StartIsolatedTree(cmd *exec.Cmd, isolation *Isolation, record func(reaper int) error) (*Tree, error) {
	if cmd.Err != nil {
		return nil, cmd.Err
	}
	t, commands, err := startReaper(cmd, isolation != nil)
	if err != nil && isolation != nil {
		return nil, fmt.Errorf("start a process in a new mount namespace: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("start the reaper of %s: %w", cmd.Path, err)
	}
	err = record(t.Reaper)
	if err == nil {
		c := command{Path: cmd.Path, Dir: cmd.Dir, Args: cmd.Args, Env: cmd.Environ()}
		if isolation != nil {
			c.Isolated, c.Isolation = true, *isolation
		}
		err = t.run(commands, c)
	}
	_ = commands.Close() // makes the reaper exit if it has not received a command
	if err != nil {
		_ = t.pipe.Close()
		_ = t.cmd.Wait()
		return nil, err
	}
	return t, nil
}

// startReaper starts a reaper with the standard streams of cmd. It also returns the pipe from which the reaper reads
// its command.
func startReaper(cmd *exec.Cmd, isolated bool) (*Tree, *os.File, error) {
	commandsIn, commandsOut, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer commandsIn.Close()
	eventsIn, eventsOut, err := os.Pipe()
	if err != nil {
		return nil, nil, errors.Join(err, commandsOut.Close())
	}
	defer eventsOut.Close()
	reaper := &exec.Cmd{
		Path:        "/proc/self/exe", // valid even if the executable was replaced or deleted
		Args:        []string{processName},
		Env:         append(os.Environ(), "GOMAXPROCS=1"),
		Stdin:       cmd.Stdin,
		Stdout:      cmd.Stdout,
		Stderr:      cmd.Stderr,
		ExtraFiles:  []*os.File{commandsIn, eventsOut},
		SysProcAttr: ownSession(),
	}
	if isolated {
		requestNamespaces(reaper.SysProcAttr)
	}
	if err := reaper.Start(); err != nil {
		return nil, nil, errors.Join(err, commandsOut.Close(), eventsIn.Close())
	}
	t := &Tree{Reaper: reaper.Process.Pid, cmd: reaper, pipe: eventsIn, events: gob.NewDecoder(eventsIn)}
	return t, commandsOut, nil
}

// run sends the command c to the reaper, and waits until the reaper has started it. It stores the new
// process's PID in t.PID.
func (t *Tree) run(commands *os.File, c command) error {
	var started event
	err := gob.NewEncoder(commands).Encode(c)
	if err == nil {
		err = t.events.Decode(&started)
	}
	if err != nil {
		return fmt.Errorf("the reaper of %s does not answer: %w", c.Path, err)
	}
	if started.IsolationErr != "" {
		return errors.New(started.IsolationErr)
	}
	if e := started.Err; e != nil {
		return &os.PathError{Op: e.Op, Path: e.Path, Err: e.Errno}
	}
	t.PID = started.PID
	return nil
}

// Wait blocks until the program and all its descendants have exited. It returns a status such as "exit status
// 1". This is the program's own status if that is nonzero, and otherwise the status of the last process to
// exit. So a script that starts a daemon and exits with 0 yields the daemon's status.
//
// Wait calls failed as soon as the program exits with an error, even if its descendants are still running. It
// also calls failed if someone kills the helper process that the program runs under.
func (t *Tree) Wait(failed func()) (status string) {
	defer t.pipe.Close()
	programExited, programFailed := false, false
	for {
		var e event
		if t.events.Decode(&e) != nil {
			break
		}
		if !programFailed {
			status = describe(e.Status)
		}
		if e.PID != t.PID || programExited {
			continue
		}
		programExited = true
		programFailed = e.Status != 0
		if programFailed {
			failed()
		}
	}
	if err := t.cmd.Wait(); err != nil {
		failed()
		return fmt.Sprintf("its parent process %s ended: %v", processName, err)
	}
	return status
}

// describe formats a status as os.ProcessState does.
func describe(s syscall.WaitStatus) string {
	text := fmt.Sprintf("exit status %d", s.ExitStatus())
	if s.Signaled() {
		text = "signal: " + s.Signal().String()
	}
	if s.CoreDump() {
		text += " (core dumped)"
	}
	return text
}

func init() {
	if len(os.Args) != 1 || os.Args[0] != processName {
		return
	}
	code := 0
	if err := reap(); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", processName, err)
		code = 1
	}
	syscall.Exit(code) // os.Exit sleeps for a second under the race detector
}

// reap is the main function of the helper process. It starts the program, adopts the program's orphans, and
// reports each exit to the harness. It returns when no children are left.
func reap() error {
	// The reaper must survive these signals. Catch them rather than ignore them, because the program would
	// inherit SIG_IGN.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	syscall.CloseOnExec(commandFD)
	syscall.CloseOnExec(eventsFD)
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		// User-mode emulators do not support subreapers. Carry on without one: daemons then escape, as they
		// do outside Linux. If an escaped daemon keeps a port open after its node is killed, the harness
		// still notices.
		fmt.Fprintf(os.Stderr, "%s: cannot adopt daemons: %v\n", processName, err)
	}
	var c command
	if err := gob.NewDecoder(os.NewFile(commandFD, "command")).Decode(&c); err != nil {
		return fmt.Errorf("read the command: %w", err)
	}

	// Ignore errors in sending events. The harness may be dead, and the reaper must keep running so that "senkei heal"
	// can find its descendants.
	events := gob.NewEncoder(os.NewFile(eventsFD, "events"))
	if c.Isolated {
		// An init function runs locked to the main thread, as enter requires.
		if err := c.Isolation.enter(); err != nil {
			_ = events.Encode(event{IsolationErr: err.Error()})
			return nil
		}
		if c.Path == "" {
			_ = events.Encode(event{})
			return nil
		}
	}

	program, err := os.StartProcess(c.Path, c.Args, &os.ProcAttr{
		Dir: c.Dir, Env: c.Env, Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}, Sys: ownSession(),
	})
	if failure, ok := errors.AsType[*os.PathError](err); ok {
		errno, _ := errors.AsType[syscall.Errno](failure)
		_ = events.Encode(event{Err: &startError{Op: failure.Op, Path: failure.Path, Errno: errno}})
		return nil
	}
	if err != nil {
		return err
	}
	_ = events.Encode(event{PID: program.Pid})
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WALL, nil)
		switch {
		case err == nil:
			_ = events.Encode(event{PID: pid, Status: status})
		case errors.Is(err, syscall.ECHILD):
			return nil
		case !errors.Is(err, syscall.EINTR):
			return os.NewSyscallError("wait4", err)
		}
	}
}
