// Package owner identifies the harness process that owns a run's nodes, containers and directories. This lets "senkei
// heal" distinguish a dead run's leftovers from a live run's resources.
//
// Self returns this process's identity. Containers carry their owner's identity in a label, and processes carry it in
// their environment. Other resources, such as mounts, are recorded in the run's Dir. The function Gone checks whether
// an owner has exited, and a Reaper decides which runs to clean up.
package owner

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"senkei/internal/base/processes"
	"senkei/internal/base/testscope"
)

// An identity names one process uniquely, even across machines and after its PID has been reused. Its text
// form is PID@MACHINE.NAMESPACE:BEGAN, where BEGAN is the process's start time. The text is a valid file name
// on Linux. In Senkei's own tests, MACHINE has the prefix SCOPE+ (see package testscope).
//
// We also accept the old form, PID:BEGAN. An old Senkei cannot parse the new form, and assumes that the
// process is still running.
type identity struct {
	pidScope
	testScope string
	pid       int
	began     uint64 // start time in the operating system's units, since PIDs are reused
}

// pidScope says where a PID is valid: on which machine, and in which PID namespace. The same PID means
// different processes in different scopes. This matters because harnesses on several machines, or in several
// containers, may share one Docker daemon, and so see each other's runs.
type pidScope struct {
	machine   string // the boot ID on Linux; the host ID elsewhere
	namespace string // PID namespace; Linux only
}

// Self returns this process's identity. It panics if the machine or namespace cannot be identified.
var Self = func() string {
	i := thisProcess()
	i.testScope = testscope.Current()
	return i.String()
}

var thisProcess = sync.OnceValue(func() identity {
	at, err := currentScope()
	if err != nil {
		panic(fmt.Sprintf("owner: %v", err))
	}
	self, _ := processes.Find(os.Getpid())
	return identity{pidScope: at, pid: self.ID, began: self.Began}
})

func (i identity) String() string {
	machine := i.machine
	if i.testScope != "" {
		machine = i.testScope + "+" + machine
	}
	return fmt.Sprintf("%d@%s.%s:%d", i.pid, machine, i.namespace, i.began)
}

func parseIdentity(text string) (i identity, ok bool) {
	name, began, _ := strings.Cut(text, ":")
	pid, at, _ := strings.Cut(name, "@")
	if scope, rest, found := strings.Cut(at, "+"); found {
		i.testScope = scope
		at = rest
	}
	if dot := strings.LastIndex(at, "."); dot >= 0 {
		i.machine, i.namespace = at[:dot], at[dot+1:]
	}
	var err1, err2 error
	i.pid, err1 = strconv.Atoi(pid)
	i.began, err2 = strconv.ParseUint(began, 10, 64)
	return i, err1 == nil && err2 == nil && i.pid > 0
}

// isVisible reports whether the runs of an owner are in a test scope that this process sees.
func isVisible(owner string) bool {
	i, _ := parseIdentity(owner) // a malformed identity belongs to no test
	return testscope.Sees(i.testScope)
}

// ErrRuns is the error for a senkei process that has not exited yet. Its run must not be cleaned up.
var ErrRuns = errors.New("its senkei is still running")

// Gone checks whether a process has exited. text is the process's identity, as returned by Self. The result
// is one of:
//   - nil: the process has certainly exited.
//   - An error that wraps ErrRuns: the process is still running.
//   - Any other error: we cannot tell, and the error says why.
func Gone(text string) error {
	i, ok := parseIdentity(text)
	if !ok {
		return errors.New("another version of senkei started it")
	}
	at, err := currentScope()
	if err != nil {
		return err
	}
	switch {
	case i.machine == "":
		return i.confirmExitOnUnknownMachine()
	case i.machine != at.machine:
		return errors.New("its senkei ran on another machine, or before this one was restarted")
	case i.namespace == at.namespace:
		return i.confirmExitInOwnNamespace()
	}
	return i.confirmExitInAnyNamespace()
}

// confirmExitInOwnNamespace checks that the process has exited, by looking for it in the caller's own PID
// namespace. It returns ErrRuns if the process is still running, and another error if we are not allowed to see
// it.
func (i identity) confirmExitInOwnNamespace() error {
	p := processes.Process{ID: i.pid, Began: i.began}
	switch {
	case isExiting(i.pid):
		return nil
	case p.Lives():
		return fmt.Errorf("%w: process %d", ErrRuns, i.pid)
	case !p.Ended():
		return fmt.Errorf("this user may not see process %d, which may be its senkei", i.pid)
	}
	return nil
}

// confirmExitInAnyNamespace searches all PID namespaces on this machine for the process. It returns nil if the
// process has exited, ErrRuns if it is still running, and another error if the search fails.
func (i identity) confirmExitInAnyNamespace() error {
	lives, err := livesInAnyNamespace(i.pid, i.began)
	if err != nil {
		return fmt.Errorf("its senkei ran in another container: %w", err)
	}
	if lives {
		return fmt.Errorf("%w, in a container", ErrRuns)
	}
	return nil
}

// confirmExitOnUnknownMachine checks that a process has exited, when we know only its PID and start time, and not
// which machine it ran on. Senkei's first release (commit 0ade458) recorded no more than that.
//
// If the process may still be running, the error says why.
func (i identity) confirmExitOnUnknownMachine() error {
	if err := i.confirmExitInOwnNamespace(); err != nil {
		return err
	}
	// The process is not running here, but that proves nothing if it was started on another machine. So look for a
	// run directory that it created on this machine, which shows that it did run here.
	dirs, err := Dirs()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(dirs, func(d Dir) bool { return d.Owner == fmt.Sprintf("%d:%d", i.pid, i.began) }) {
		return errors.New("an older senkei started it, perhaps on another machine")
	}
	return i.confirmExitInAnyNamespace()
}
