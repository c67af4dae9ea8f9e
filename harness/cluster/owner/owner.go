// Package owner names the harness process to which the nodes, containers and
// directories of a run belong, so that a later `senkei heal` can tell what a dead run
// left behind from what a living one uses. Containers and processes carry their owner
// themselves, by labels and in their environment; for what cannot, there is the
// directory of the run (dir.go). Start at Self and Gone.
package owner

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"senkei/harness/cluster/processes"
)

// identity is a process among all that ever ran on any machine. As text it is
// PID@MACHINE.NAMESPACE:BEGAN, which can name a file on Linux. Versions that write only PID:BEGAN take that for
// a process that runs.
type identity struct {
	place
	pid   int
	began uint64 // when it started, in the units of its operating system: ids are reused
}

// place is where an id names one process and no other. One daemon may hold containers of several places.
type place struct {
	machine   string // on Linux one boot of it
	namespace string // of process ids, on Linux
}

// Self identifies this process. It panics where the operating system does not tell.
var Self = sync.OnceValue(func() string {
	at, err := here()
	if err != nil {
		panic(fmt.Sprintf("owner: %v", err))
	}
	self, _ := processes.Find(os.Getpid())
	return identity{at, self.ID, self.Began}.String()
})

func (i identity) String() string {
	return fmt.Sprintf("%d@%s.%s:%d", i.pid, i.machine, i.namespace, i.began)
}

func parse(text string) (i identity, ok bool) {
	name, began, _ := strings.Cut(text, ":")
	pid, at, _ := strings.Cut(name, "@")
	if dot := strings.LastIndex(at, "."); dot >= 0 {
		i.machine, i.namespace = at[:dot], at[dot+1:]
	}
	var err1, err2 error
	i.pid, err1 = strconv.Atoi(pid)
	i.began, err2 = strconv.ParseUint(began, 10, 64)
	return i, err1 == nil && err2 == nil && i.pid > 0
}

// ErrRuns says that a harness still runs.
var ErrRuns = errors.New("its senkei is still running")

// Gone returns nil if the process that Self identified by this text has certainly ended. Otherwise it
// says why not: ErrRuns, or what keeps one from knowing.
func Gone(text string) error {
	i, ok := parse(text)
	if !ok {
		return errors.New("another version of senkei started it")
	}
	at, err := here()
	if err != nil {
		return err
	}
	switch {
	case i.machine == "":
		return i.goneWithoutPlace()
	case i.machine != at.machine:
		return errors.New("its senkei ran on another machine, or before this one was restarted")
	case i.namespace == at.namespace:
		return i.goneHere()
	}
	return i.goneAnywhere()
}

// goneHere judges a process of this place.
func (i identity) goneHere() error {
	p := processes.Process{ID: i.pid, Began: i.began}
	switch {
	case p.Lives():
		return fmt.Errorf("%w: process %d", ErrRuns, i.pid)
	case !p.Ended():
		return fmt.Errorf("this user may not see process %d, which may be its senkei", i.pid)
	}
	return nil
}

// goneAnywhere judges a process of this machine that has its id in another namespace.
func (i identity) goneAnywhere() error {
	lives, err := inside(i.pid, i.began)
	if err != nil {
		return fmt.Errorf("its senkei ran in another container: %w", err)
	}
	if lives {
		return fmt.Errorf("%w, in a container", ErrRuns)
	}
	return nil
}

// goneWithoutPlace judges an identity of the form PID:BEGAN, which version 0ade458 writes. The identity belongs
// to this machine if its run left a directory here.
func (i identity) goneWithoutPlace() error {
	if err := i.goneHere(); err != nil {
		return err
	}
	dirs, err := Dirs()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(dirs, func(d Dir) bool { return d.Owner == fmt.Sprintf("%d:%d", i.pid, i.began) }) {
		return errors.New("an older senkei started it, perhaps on another machine")
	}
	return i.goneAnywhere()
}
