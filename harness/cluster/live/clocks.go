package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/internal/vdso"
	"senkei/history"
	"senkei/internal/base/processes"
)

// Clocks injects clock faults into real processes, by means of package vdso. It implements cluster.Clocks and
// cluster.ClockReader.
//
// A new process starts with the true time, so a restart would undo a clock fault. Clocks therefore remembers
// each node's fault. After it restarts a node, a runtime must reapply the fault by calling [Clocks.Started]
// or [Clocks.While].
type Clocks struct {
	processes func(ctx context.Context, n history.NodeID) ([]processes.Process, error)

	mu     sync.Mutex
	clocks map[history.NodeID]vdso.Clock
}

// NewClocks returns a Clocks with no faults. The callback must return all processes of node n on this
// machine.
func NewClocks(of func(ctx context.Context, n history.NodeID) ([]processes.Process, error)) *Clocks {
	return &Clocks{processes: of, clocks: map[history.NodeID]vdso.Clock{}}
}

// Jump shifts the nodes' clocks by the given amount.
func (c *Clocks) Jump(ctx context.Context, by time.Duration, nodes ...history.NodeID) error {
	return c.change(ctx, nodes, func(clock vdso.Clock) vdso.Clock { return clock.Jump(by) })
}

// Rate sets the speed of clocks, as a percentage of the true speed.
func (c *Clocks) Rate(ctx context.Context, percent int, nodes ...history.NodeID) error {
	return c.change(ctx, nodes, func(clock vdso.Clock) vdso.Clock { return clock.Speed(vdso.TrueTime(), percent) })
}

// Strobe makes each node's clock jump back and forth between its normal reading and a reading that is offset
// by the given amount. The clock jumps once per period.
func (c *Clocks) Strobe(ctx context.Context, by, period time.Duration, nodes ...history.NodeID) error {
	return c.change(ctx, nodes, func(clock vdso.Clock) vdso.Clock { return clock.Strobe(by, period) })
}

func (c *Clocks) change(ctx context.Context, nodes []history.NodeID, change func(vdso.Clock) vdso.Clock) error {
	return SideBySide(nodes, func(n history.NodeID) error {
		c.mu.Lock()
		clock := change(c.clocks[n])
		c.clocks[n] = clock
		c.mu.Unlock()

		// A child that was forked during the first pass may have inherited the old clock. After that pass, every
		// parent has the new one.
		if err := c.install(ctx, n, clock); err != nil {
			return err
		}
		return c.install(ctx, n, clock)
	})
}

// Started reapplies a node's clock fault, if there is one. It must be called after the node has restarted.
func (c *Clocks) Started(ctx context.Context, n history.NodeID) error {
	c.mu.Lock()
	clock, skewed := c.clocks[n]
	c.mu.Unlock()
	if !skewed {
		return nil
	}
	return c.install(ctx, n, clock)
}

// While runs awaitReady, which waits for node n to start up, and makes sure that n's clock fault survives the startup.
//
// It applies the fault both before and after the wait. Once would not be enough, because shells and container
// entry points often exec the real program, and exec undoes the fault.
func (c *Clocks) While(ctx context.Context, n history.NodeID, awaitReady func(ctx context.Context) error) error {
	if err := c.Started(ctx, n); err != nil {
		return err
	}
	if err := awaitReady(ctx); err != nil {
		return err
	}
	return c.Started(ctx, n)
}

// Setting or reading a process's clock can fail while the process is in the middle of an exec. It is therefore retried
// every clockRetryInterval, for up to clockTimeout.
const (
	clockTimeout       = time.Second
	clockRetryInterval = time.Millisecond
)

// install sets the clock of all of a node's processes, and verifies it by reading it back.
func (c *Clocks) install(ctx context.Context, n history.NodeID, clock vdso.Clock) error {
	all, err := c.processes(ctx, n)
	if err != nil {
		return fmt.Errorf("the clock of %s: %w", n, err)
	}
	for _, p := range all {
		err := Poll(ctx, clockTimeout, clockRetryInterval, func(context.Context) error {
			if !p.Lives() {
				return nil // the process has exited; servers often start short-lived helpers
			}
			err := vdso.Set(p.ID, clock)
			if err == nil {
				var held vdso.Clock
				held, err = vdso.Get(p.ID)
				if err == nil && held != clock {
					err = errors.New("its clock differs from the requested one")
				}
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("the clock of %s: %w", n, err)
		}
	}
	return nil
}

// ReadClock reads the clock back from the processes of a node. It fails if two of them have different skewed clocks.
//
// A program that the node has started since its clock was set has the true time. Such programs are ignored, unless no
// process has a skewed clock.
func (c *Clocks) ReadClock(ctx context.Context, n history.NodeID) (cluster.ClockReading, error) {
	clock, err := c.readClock(ctx, n)
	if err != nil {
		return cluster.ClockReading{}, fmt.Errorf("read the clock of %s: %w", n, err)
	}
	r := clock.Read(vdso.TrueTime())
	return cluster.ClockReading{Ahead: r.Ahead, Rate: r.Percent, Strobe: r.Strobe}, nil
}

func (c *Clocks) readClock(ctx context.Context, n history.NodeID) (vdso.Clock, error) {
	all, err := c.processes(ctx, n)
	if err != nil {
		return vdso.Clock{}, err
	}

	var clocks []vdso.Clock
	for _, p := range all {
		err := Poll(ctx, clockTimeout, clockRetryInterval, func(context.Context) error {
			clock, err := vdso.Get(p.ID)
			if err == nil {
				clocks = append(clocks, clock)
			} else if p.Lives() {
				return err
			}
			return nil
		})
		if err != nil {
			return vdso.Clock{}, err
		}
	}
	if len(clocks) == 0 {
		return vdso.Clock{}, errNoProcess
	}

	skewed := slices.Compact(slices.DeleteFunc(clocks, func(clock vdso.Clock) bool { return clock == vdso.Clock{} }))
	switch len(skewed) {
	case 0:
		return vdso.Clock{}, nil
	case 1:
		return skewed[0], nil
	default:
		return vdso.Clock{}, errors.New("its processes have different ones")
	}
}

var errNoProcess = errors.New("none of its processes runs")
