package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/processes"
	"senkei/harness/cluster/vdso"
	"senkei/history"
)

// Clocks gives the processes of nodes clocks of their own, and gives them again to those that take
// their place after a restart.
type Clocks struct {
	processes func(ctx context.Context, n history.NodeID) ([]processes.Process, error)

	mu  sync.Mutex
	set map[history.NodeID]vdso.Clock
}

// NewClocks returns clocks that are right. of returns all processes of a node on this machine.
func NewClocks(of func(ctx context.Context, n history.NodeID) ([]processes.Process, error)) *Clocks {
	return &Clocks{processes: of, set: map[history.NodeID]vdso.Clock{}}
}

// Jump moves clocks at once.
func (c *Clocks) Jump(ctx context.Context, by time.Duration, nodes ...history.NodeID) error {
	return c.change(ctx, nodes, func(clock vdso.Clock) vdso.Clock { return clock.Jump(by) })
}

// Rate sets the speed of clocks, as a percentage of the true speed.
func (c *Clocks) Rate(ctx context.Context, percent int, nodes ...history.NodeID) error {
	return c.change(ctx, nodes, func(clock vdso.Clock) vdso.Clock { return clock.Speed(vdso.TrueTime(), percent) })
}

// Strobe puts clocks ahead in every other period.
func (c *Clocks) Strobe(ctx context.Context, by, period time.Duration, nodes ...history.NodeID) error {
	return c.change(ctx, nodes, func(clock vdso.Clock) vdso.Clock { return clock.Strobe(by, period) })
}

func (c *Clocks) change(ctx context.Context, nodes []history.NodeID, change func(vdso.Clock) vdso.Clock) error {
	return SideBySide(nodes, func(n history.NodeID) error {
		c.mu.Lock()
		clock := change(c.set[n])
		c.set[n] = clock
		c.mu.Unlock()
		return c.put(ctx, n, clock)
	})
}

// Started gives a node that has just started the clock that it had before.
func (c *Clocks) Started(ctx context.Context, n history.NodeID) error {
	c.mu.Lock()
	clock, wrong := c.set[n]
	c.mu.Unlock()
	if !wrong {
		return nil
	}
	return c.put(ctx, n, clock)
}

// While gives a node that has just started its clock at once, and again when it serves: what is started may
// have become another program meanwhile, as a shell or a container's first process does, with the true time.
func (c *Clocks) While(ctx context.Context, n history.NodeID, serves func(ctx context.Context) error) error {
	if err := c.Started(ctx, n); err != nil {
		return err
	}
	if err := serves(ctx); err != nil {
		return err
	}
	return c.Started(ctx, n)
}

// A process that becomes another program has no clock for a moment.
const (
	clockWithin = time.Second
	clockEvery  = time.Millisecond
)

// put gives all processes of a node a clock, and reads it back.
func (c *Clocks) put(ctx context.Context, n history.NodeID, clock vdso.Clock) error {
	all, err := c.processes(ctx, n)
	if err != nil {
		return fmt.Errorf("the clock of %s: %w", n, err)
	}
	for _, p := range all {
		err := Poll(ctx, clockWithin, clockEvery, func(context.Context) error {
			if !p.Lives() {
				return nil // stores start some that do their work and end
			}
			err := vdso.Set(p.ID, clock)
			if err == nil {
				var held vdso.Clock
				if held, err = vdso.Get(p.ID); err == nil && held != clock {
					err = errors.New("it has another one than was asked for")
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

// ReadClock reads the clock back from the processes of a node, which must agree.
func (c *Clocks) ReadClock(ctx context.Context, n history.NodeID) (cluster.ClockReading, error) {
	all, err := c.processes(ctx, n)
	var clocks []vdso.Clock
	for _, p := range all {
		clock, e := vdso.Get(p.ID)
		switch {
		case e == nil:
			clocks = append(clocks, clock)
		case p.Lives():
			err = errors.Join(err, e)
		}
	}
	if len(clocks) == 0 {
		err = errors.Join(err, errNoProcess)
	} else if len(slices.Compact(clocks)) > 1 {
		err = errors.Join(err, errors.New("its processes have different ones"))
	}
	if err != nil {
		return cluster.ClockReading{}, fmt.Errorf("read the clock of %s: %w", n, err)
	}
	r := clocks[0].Read(vdso.TrueTime())
	return cluster.ClockReading{Ahead: r.Ahead, Rate: r.Percent, Strobe: r.Strobe}, nil
}

var errNoProcess = errors.New("none of its processes runs")
