//go:build linux && !portable

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/logline"
	"senkei/internal/base/redact"
	"senkei/internal/gosim/world"
)

// node is a group of programs on one simulated host. They run, stop and fail together.
//
// Its fields need no lock. The driver runs one goroutine at a time, and switches only where one blocks or takes a lock.
type node struct {
	id         history.NodeID
	host       *world.Host
	ports      cluster.Ports
	endpoint   cluster.Endpoint // of its first start
	programs   []*nodeProgram
	awaitReady func(context.Context) error
	secrets    *redact.Redactor

	starting   sync.Mutex          // keeps two faults from starting one program twice
	starts     int                 // the number of processes that it has started
	stallOneIn int                 // see cluster.Staller
	stallLocks bool                // see cluster.LockStaller
	mayExit    bool                // see live.Machines.Excuse
	crashes    []cluster.ExitError // the exits that Senkei neither caused nor allowed

	isCutOffFromClients bool            // see cluster.ClientNetwork
	functionStalls      []functionStall // see cluster.Trapper
}

// nodeProgram is one program of a node.
type nodeProgram struct {
	cluster.Process
	current  *world.Process // nil before the first start
	stopping bool           // Senkei has told the current process to end

	breakpoint *world.Breakpoint // nil unless the program is debugged
}

func (p *nodeProgram) running() bool {
	if p.current == nil {
		return false
	}
	select {
	case <-p.current.Done():
		return false
	default:
		return true
	}
}

// exitStatus describes how the current process ended, as in "etcd exited: exit status 1".
func (p *nodeProgram) exitStatus(how string) string {
	status := "exit status 0"
	if p.current != nil && p.current.Err() != nil {
		status = p.current.Err().Error()
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s: %s", p.Name, how, status))
}

// start starts the programs that are not running, and waits until the node is ready.
func (n *node) start(ctx context.Context) error {
	// A starting process makes disk calls, which faultfs tracks in maps by inode. How many random numbers those maps draw
	// depends on which inodes the kernel reuses. So the start gets a goroutine, and thus a random stream, of its own.
	started := make(chan error)
	go func() { started <- n.startPrograms() }()
	if err := <-started; err != nil {
		return err
	}
	return n.awaitReady(ctx)
}

func (n *node) startPrograms() error {
	n.starting.Lock()
	defer n.starting.Unlock()
	n.host.PowerOn()
	for _, p := range n.programs {
		if p.running() {
			continue
		}
		process, err := n.host.Start(world.Command{
			Path: p.Binary, Args: append([]string{filepath.Base(p.Binary)}, p.Args...), Env: p.Env,
			Breakpoint: p.breakpoint,
		})
		if err != nil {
			return err
		}
		p.current, p.stopping = process, false
		n.starts++
		if n.stallOneIn > 0 {
			n.applyStall(process)
		}
		go n.watch(p, process)
	}
	return nil
}

// watch waits until a process of p ends, and records it as a crash if nothing explains that.
func (n *node) watch(p *nodeProgram, process *world.Process) {
	<-process.Done()
	if p.current == process && !p.stopping && !n.mayExit {
		clause, line := logline.QuoteFatal(n.lastLines)
		exit, hasFailed := errors.AsType[*world.ExitError](process.Err())
		n.crashes = append(n.crashes, cluster.ExitError{
			Text: p.exitStatus("exited on its own") + "; " + clause, Line: line,
			Killed: hasFailed && slices.Contains(live.OutsideSignals, exit.Signal),
		})
	}
}

// exitError returns nil if all programs run. Otherwise it describes the first that does not.
func (n *node) exitError(context.Context) error {
	for _, p := range n.programs {
		if !p.running() {
			log := live.FormatLogTail(n.lastLines(live.LogTailLines))
			return errmark.Mark(fmt.Errorf("%s; %s", p.exitStatus("exited"), log), cluster.ErrExited)
		}
	}
	return nil
}

// lastLines returns the end of the node's log, with secrets masked.
func (n *node) lastLines(count int) string {
	log := n.host.Log()
	var lines []string
	for _, line := range log[max(0, len(log)-count):] {
		lines = append(lines, line.Text)
	}
	return n.secrets.Text(strings.Join(lines, "\n"))
}

// whileRunning calls do for each program. It returns an error instead if one of them is not running.
func (n *node) whileRunning(do func(*nodeProgram)) error {
	if slices.ContainsFunc(n.programs, func(p *nodeProgram) bool { return !p.running() }) {
		return errors.New("not running")
	}
	for _, p := range n.programs {
		do(p)
	}
	return nil
}

// stop kills the programs that still run, and waits until they are gone.
func (n *node) stop() {
	running := slices.DeleteFunc(slices.Clone(n.programs), func(p *nodeProgram) bool { return !p.running() })
	for _, p := range running {
		p.stopping = true
		p.current.Kill()
	}
	for _, p := range running {
		<-p.current.Done()
	}
}

// terminate sends each program its stop signal, and kills those that still run after live.StopGrace.
func (n *node) terminate(ctx context.Context) error {
	err := n.whileRunning(func(p *nodeProgram) {
		p.stopping = true
		p.current.Signal(unix.SignalNum(cmp.Or(p.StopSignal, "SIGTERM")))
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, live.StopGrace)
	defer cancel()
	for _, p := range n.programs {
		select {
		case <-p.current.Done():
		case <-ctx.Done():
		}
	}
	n.stop()
	return nil
}

// stall implements cluster.Staller and cluster.LockStaller for the node.
func (n *node) stall(oneIn int, atLocks bool) {
	n.stallOneIn = oneIn
	n.stallLocks = atLocks
	for _, p := range n.programs {
		if p.running() {
			n.applyStall(p.current)
		}
	}
}

func (n *node) applyStall(p *world.Process) {
	if n.stallLocks {
		p.StallAtLocks(n.stallOneIn)
	} else {
		p.Stall(n.stallOneIn)
	}
}

// condition returns the state of the node's processes.
func (n *node) condition() cluster.NodeState {
	running, paused, exited := 0, 0, 0
	for _, p := range n.programs {
		switch {
		case !p.running():
			exited++
		case p.current.Paused():
			paused++
		default:
			running++
		}
	}
	return cluster.NodeState{
		State: live.CombinedState(running, paused, exited), StallOneIn: n.stallOneIn,
		Lives: fmt.Sprintf("%d started and %d gone", n.starts, exited),
	}
}
