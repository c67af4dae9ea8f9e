package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster/live"
	"senkei/internal/base/child"
	"senkei/internal/base/processes"
)

// This file kills, pauses and resumes a program together with all its descendants. These processes are called
// the program's members. On Linux they all descend from a reaper, a helper process that adopts daemons (see
// child.StartTree).
//
// A member may fork at any time, and the new process may miss a signal. Each operation therefore repeats its
// signal until it has verified the effect on all members.

// A signal must take effect within verifyTimeout. Its effect is polled every verifyInterval.
const (
	verifyTimeout  = 10 * time.Second
	verifyInterval = time.Millisecond
)

// terminateInterval is how often process.terminate looks for newly orphaned processes, which need a stop
// signal of their own.
const terminateInterval = 20 * time.Millisecond

// A process is one incarnation of a program: it lasts from one start to the following exit. It covers the
// initial operating-system process and all its descendants.
//
// On Linux the incarnation counts as running until the last descendant has exited, so the program may
// daemonize. If the initial process fails, its descendants are killed, as they would be in a container.
type process struct {
	pid    int               // the initial process, which may exit before its descendants
	reaper processes.Process // adopts the program's daemons; zero on systems without reapers
	done   chan struct{}     // closed when the incarnation has ended and was reaped

	mu       sync.Mutex
	exited   bool
	killed   bool   // an exit is expected, because of a kill or a disk fault
	stopping bool   // a graceful stop is under way
	failed   bool   // the program failed before any fault killed it
	status   string // the exit status; set before done is closed
}

// spawn starts cmd in a session of its own. Before the program starts, it calls record with the PID of the reaper, the
// helper process under which the program will run. isolation may be nil.
func spawn(cmd *exec.Cmd, isolation *child.Isolation, record func(reaper int) error) (*process, error) {
	p := &process{done: make(chan struct{})}
	tree, err := child.StartIsolatedTree(cmd, isolation, func(pid int) error {
		p.reaper, _ = processes.Find(pid)
		return record(pid)
	})
	if err != nil {
		return nil, err
	}
	p.pid = tree.PID
	program, _ := processes.Find(tree.PID)
	go p.wait(tree, program) // ends with the process, which Cluster.Close kills and waits for
	return p, nil
}

// wait blocks until the program and its descendants have exited. It then records the exit status and closes p.done.
//
// The program runs under a helper process (see child.StartTree). If the program fails or the helper is killed, wait
// kills all remaining processes. The exception is a graceful stop, during which the processes get time to exit by
// themselves.
func (p *process) wait(tree *child.Tree, program processes.Process) {
	status := tree.Wait(func() {
		p.mu.Lock()
		p.failed = p.failed || !p.killed
		stopping := p.stopping
		p.mu.Unlock()
		if stopping {
			return // the other members get their grace period
		}
		// The program has failed, or its reaper (the helper process) has died. Kill whatever is left.
		//
		// killMembers kills the reaper's descendants, so it finds nothing once the reaper is dead. The program may
		// then still be alive, and killFamily kills it and its descendants directly.
		//
		// Errors are ignored, because node.checkSurvivors reports any process that still listens on the node's
		// ports.
		if program.Lives() {
			_ = killFamily(context.Background(), program.ID)
		}
		_ = p.killMembers(context.Background())
	})
	p.mu.Lock()
	p.exited = true
	p.status = status
	p.mu.Unlock()
	close(p.done)
}

func (p *process) running() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.exited
}

// allowExit sets whether the process may exit on its own. It has no effect if the process has already exited.
func (p *process) allowExit(may bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.exited {
		p.killed = may
	}
}

// exitStatus returns the exit status, and whether the process crashed. An exit counts as a crash unless
// expectExit or allowExit(true) was called beforehand.
func (p *process) exitStatus() (status string, crashed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	unexpected := p.failed || !p.killed
	return p.status, p.exited && unexpected
}

// members returns the program and its descendants, parents first.
func (p *process) members(table processes.Table) []processes.Process {
	if p.reaper.ID == 0 {
		return table.Family(p.pid)
	}
	return descendants(table, p.reaper)
}

// descendants returns the descendants of a process, or nil if that process has exited.
func descendants(table processes.Table, ancestor processes.Process) []processes.Process {
	family := table.Family(ancestor.ID)
	if len(family) == 0 || family[0] != ancestor {
		return nil
	}
	return family[1:]
}

// currentMembers is like p.members, but reads a fresh process table.
func (p *process) currentMembers() ([]processes.Process, error) {
	table, err := processes.Look()
	return p.members(table), err
}

// send sends a signal to the program and all its descendants, and returns those processes.
func (p *process) send(sig processes.Signal) ([]processes.Process, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exited {
		return nil, os.ErrProcessDone
	}
	all, err := p.currentMembers()
	if err != nil {
		return nil, err
	}
	return all, processes.SignalAll(all, sig)
}

// kill kills the program and all its descendants, and waits until they are gone.
func (p *process) kill(ctx context.Context) error {
	all, err := p.stopAll(ctx)
	if err == nil {
		err = p.expectExit(false)
	}
	if err == nil {
		err = processes.SignalAll(all, processes.Kill)
	}
	if err != nil {
		_, _ = p.send(processes.Continue) // do not leave the members stopped
		return err
	}
	if err := errors.Join(awaitEnd(ctx, all), p.killMembers(ctx)); err != nil {
		return err
	}
	return p.awaitExit(ctx)
}

// stopAll pauses the program and all its descendants with SIGSTOP, and returns them. Call it before a kill,
// so that no process can react to another's death. On systems that cannot pause processes, it only returns
// them.
func (p *process) stopAll(ctx context.Context) ([]processes.Process, error) {
	if processes.CanStop() != nil {
		return p.currentMembers()
	}
	stopCtx, cancel := context.WithTimeout(ctx, stopBeforeKillTimeout)
	defer cancel()
	all, err := p.signalUntil(stopCtx, processes.Stop, allStopped)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return p.currentMembers()
	}
	return all, err
}

// stopBeforeKillTimeout bounds the wait in stopAll. A thread that is blocked on a stalled disk never stops. But with the
// signal pending, it cannot run the program's code either.
const stopBeforeKillTimeout = 250 * time.Millisecond

// expectExit records that the caller is about to end the program, so that the exit does not count as a crash.
// It returns os.ErrProcessDone if the program has already exited.
//
// Normally, when the program exits with an error, its descendants are killed automatically. Setting
// graceful turns that off, and leaves them for the caller to stop.
func (p *process) expectExit(graceful bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exited {
		return os.ErrProcessDone
	}
	p.killed = true
	p.stopping = graceful
	return nil
}

// killMembers kills the program and all its descendants. It finds them through the reaper, the helper process
// that they all descend from, so it does nothing on a system without reapers.
func (p *process) killMembers(ctx context.Context) error {
	if p.reaper.ID == 0 {
		return nil
	}
	return killDescendants(ctx, p.reaper)
}

// killDescendants kills all descendants of reaper, the helper process that a program runs under. The helper
// adopts orphaned descendants, and exits when none are left.
//
// killDescendants keeps killing until the helper exits. A single pass would not be enough, because a scan of the
// process table misses processes that fork or change their parent during the scan.
func killDescendants(ctx context.Context, reaper processes.Process) error {
	return live.Poll(ctx, verifyTimeout, verifyInterval, func(context.Context) error {
		if !reaper.Lives() {
			return nil
		}
		table, err := processes.Look()
		if err != nil {
			return err
		}
		left := descendants(table, reaper)
		if err := processes.SignalAll(left, processes.Kill); err != nil {
			return err
		}
		return fmt.Errorf("processes %v outlive SIGKILL", processes.IDs(left))
	})
}

// killFamily kills a process and its descendants, and waits until they are gone.
func killFamily(ctx context.Context, pid int) error {
	all, err := processes.Family(pid)
	if err != nil {
		return err
	}
	if err := processes.SignalAll(all, processes.Kill); err != nil {
		return err
	}
	return awaitEnd(ctx, all)
}

// awaitExit waits until the process has exited and its exit status is available. It fails after
// verifyTimeout.
func (p *process) awaitExit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()
	select {
	case <-p.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("process %d outlives SIGKILL: %w", p.pid, ctx.Err())
	}
}

// terminate stops the program and its descendants. It sends the named signal, waits for the grace period, and
// kills any survivors. It returns once all are gone, and reports whether it had to kill any.
//
// A descendant does not get the signal while its parent is still running. This lets a server stop its own children
// in the order that it prefers. A descendant whose parent has exited, such as a daemon, does get it.
func (p *process) terminate(ctx context.Context, signal string, grace time.Duration) (forced bool, err error) {
	if err := p.expectExit(true); err != nil {
		return false, err
	}
	var left, signalled []processes.Process
	err = live.Poll(ctx, grace, terminateInterval, func(context.Context) error {
		table, err := processes.Look()
		if err != nil {
			return live.Final{Err: err}
		}
		// Update the list of surviving processes, instead of replacing it with the result of this scan. Outside
		// Linux, a scan cannot find a process whose parent has exited, so we must remember such processes from
		// earlier scans.
		left = slices.DeleteFunc(left, func(m processes.Process) bool { return !m.Lives() })
		for _, m := range p.members(table) {
			if !slices.Contains(left, m) {
				left = append(left, m)
			}
		}
		for _, m := range roots(table, left) {
			if slices.Contains(signalled, m) {
				continue
			}
			signalled = append(signalled, m)
			if err := signalByName(m, signal); err != nil {
				return live.Final{Err: err}
			}
		}
		if len(left) > 0 || p.running() {
			return fmt.Errorf("processes %v outlive %s", processes.IDs(left), signal)
		}
		return nil
	})
	if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
		return false, err
	}
	if err := p.kill(ctx); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return true, err
	}
	return true, errors.Join(processes.SignalAll(left, processes.Kill), awaitEnd(ctx, left))
}

// roots returns the topmost processes of the given set: those that do not descend from any other process in the set.
func roots(table processes.Table, all []processes.Process) []processes.Process {
	hasAncestor := map[int]bool{}
	for _, m := range all {
		for _, descendant := range table.Family(m.ID) {
			hasAncestor[descendant.ID] = hasAncestor[descendant.ID] || descendant.ID != m.ID
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(m processes.Process) bool { return hasAncestor[m.ID] })
}

// pause pauses the program and its descendants, and waits until all their threads have stopped.
func (p *process) pause(ctx context.Context) error {
	_, err := p.signalUntil(ctx, processes.Stop, allStopped)
	return err
}

// resume lets the paused program and its descendants continue, and waits until none of their threads is
// stopped any more.
func (p *process) resume(ctx context.Context) error {
	_, err := p.signalUntil(ctx, processes.Continue, func(stopped, _ int) bool { return stopped == 0 })
	return err
}

func allStopped(stopped, threads int) bool { return stopped == threads }

// signalUntil sends sig repeatedly to the program and all its descendants, until done returns true for each
// of them. It returns these processes.
//
// The arguments of done are one process's number of stopped threads and its total number of threads.
func (p *process) signalUntil(
	ctx context.Context, sig processes.Signal, done func(stopped, threads int) bool,
) ([]processes.Process, error) {
	var all []processes.Process
	err := live.Poll(ctx, verifyTimeout, verifyInterval, func(context.Context) error {
		var err error
		all, err = p.send(sig)
		if errors.Is(err, os.ErrProcessDone) {
			return live.Final{Err: err}
		}
		if err == nil && len(all) == 0 { // all members have exited, but p.wait has not noticed yet
			err = os.ErrProcessDone
		}
		for _, m := range all {
			stopped, threads, e := m.Threads()
			if e == nil && !done(stopped, threads) {
				e = fmt.Errorf("%d of %d threads of process %d are stopped", stopped, threads, m.ID)
			}
			err = errors.Join(err, e)
		}
		// A newly forked process may have missed the signal. If one has appeared, go round again.
		if err == nil && sig == processes.Stop {
			err = p.checkMembers(all)
		}
		if err != nil && !p.running() {
			return live.Final{Err: os.ErrProcessDone}
		}
		return err
	})
	return all, err
}

// checkMembers returns an error unless the program and its descendants are exactly the processes in want.
func (p *process) checkMembers(want []processes.Process) error {
	now, err := p.currentMembers()
	if err == nil && !slices.Equal(now, want) {
		err = fmt.Errorf("process %d had %d descendants, and now has %d", p.pid, len(want)-1, len(now)-1)
	}
	return err
}

// awaitEnd returns when all the processes have exited.
func awaitEnd(ctx context.Context, all []processes.Process) error {
	return live.Poll(ctx, verifyTimeout, verifyInterval, func(context.Context) error {
		for _, m := range all {
			if m.Lives() {
				return fmt.Errorf("process %d outlives SIGKILL", m.ID)
			}
		}
		return nil
	})
}
