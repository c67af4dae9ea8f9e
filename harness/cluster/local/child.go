package local

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/processes"
)

// Child is a running program together with all its descendants. It makes this package's process handling available to
// runtimes that do not talk to their nodes over TCP.
type Child struct{ process *process }

// StartChild starts cmd in a new session. It records the process in the run's directory, so that [Heal] can
// find and kill the process if the harness dies.
//
// Only cmd's Path, Args, Env, Dir and standard streams are used. The streams must be files.
func StartChild(cmd *exec.Cmd, run owner.Dir) (*Child, error) {
	cmd.Env = append(cmd.Environ(), envRun+"="+run.Run, envOwner+"="+run.Owner)
	p, err := spawn(cmd, nil, func(reaper int) error { return recordReaper(run.Path, reaper) })
	if err != nil {
		return nil, err
	}
	if err := recordProcess(run.Path, p.pid); err != nil {
		return nil, errors.Join(err, p.kill(context.Background()))
	}
	return &Child{p}, nil
}

// Wait waits until the child has ended, and returns a status such as "exit status 1". The boolean result is true if the
// child ended on its own, and false if it was killed through this package.
func (c *Child) Wait() (status string, crashed bool) {
	<-c.process.done
	return c.process.exitStatus()
}

// Pause pauses the child and its descendants, and waits until all their threads have stopped.
func (c *Child) Pause(ctx context.Context) error { return c.process.pause(ctx) }

// Resume undoes Pause, and waits until none of the threads is stopped any more.
func (c *Child) Resume(ctx context.Context) error { return c.process.resume(ctx) }

// Kill kills the child and waits until it is gone. It does nothing if the child has already ended.
func (c *Child) Kill(ctx context.Context) error {
	if err := c.process.kill(ctx); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// Inspect returns the child's condition. It uses the given process table to find the child's descendants.
func (c *Child) Inspect(table processes.Table) (cluster.NodeState, error) {
	return conditionOf(table, []*process{c.process})
}

// KillChildren kills many children at once. It is faster than calling [Child.Kill] on each, because they
// share one scan of the process table.
//
// Use it only at the end of a run. Unlike Child.Kill, it does not pause the processes first, so one process
// may notice another's death and react.
func KillChildren(ctx context.Context, children []*Child) error {
	table, err := processes.Look()
	if err != nil {
		return err
	}
	return live.SideBySide(children, func(c *Child) error {
		p := c.process
		if p.expectExit(true) != nil { // with true, process.wait skips its own scan of the process table
			return nil
		}
		members := p.members(table)
		if err := processes.SignalAll(members, processes.Kill); err != nil {
			return err
		}
		select {
		case <-p.done:
			return awaitEnd(ctx, members) // without a reaper, only the program itself has certainly ended
		case <-time.After(survivorDelay):
			return errors.Join(p.killMembers(ctx), p.awaitExit(ctx))
		}
	})
}

// survivorDelay is how long KillChildren gives a killed child to exit. After that, KillChildren looks for
// newly forked processes that its first scan missed.
const survivorDelay = 500 * time.Millisecond
