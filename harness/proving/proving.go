package proving

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// Row is what came of one fault.
type Row struct {
	Kind  string
	Fault string // what was tried, by name
	// Unsupported says why it was not tried. Failed says what went wrong; then it does not pass.
	Unsupported, Failed error
	// How long it took: to inject the fault, to see it in force, to heal it, to see that. A
	// momentary fault has nothing to heal.
	Inject, See, Heal, SeeHealed time.Duration
	Momentary                    bool
	Saw, SawHealed               string
}

// Passes reports whether the fault was seen in force and seen healed, or is unsupported.
func (r Row) Passes() bool { return r.Failed == nil }

const (
	// stepWithin bounds one step of a trial.
	stepWithin = time.Minute
	// wholeWithin is how long the nodes may take to serve again after a fault.
	wholeWithin = 30 * time.Second
	wholeEvery  = 50 * time.Millisecond
)

var errNoProbe = errors.New("nothing looks for it but what injects it")

// Faults tries each example step of the kinds that the offers allow, and reports each row as soon as it is
// known. Earlier faults on the cluster must be healed first.
func Faults(ctx context.Context, c cluster.Cluster, offers cluster.Offers, kinds nemesis.Table, told func(Row)) {
	for _, kind := range kinds {
		steps, err := kind.Steps()
		if err != nil {
			told(Row{Kind: kind.Name(), Failed: err})
			continue
		}
		for _, step := range steps {
			if ctx.Err() != nil {
				return
			}
			told(try(ctx, c, offers, kind, step.Fault))
		}
	}
}

// Unsupported tells why none of the kinds can be had, in place of Faults.
func Unsupported(kinds nemesis.Table, why error, told func(Row)) {
	for _, kind := range kinds {
		told(Row{Kind: kind.Name(), Fault: kind.Name(), Unsupported: why})
	}
}

func try(ctx context.Context, c cluster.Cluster, offers cluster.Offers, kind nemesis.Kind, fault nemesis.Fault) Row {
	row := Row{Kind: kind.Name(), Fault: fault.String(), Momentary: fault.Damage().Momentary}
	if err := offers.Lacks(fault.Needs()...); err != nil {
		row.Unsupported = err
		return row
	}
	if err := kind.Takes(len(c.Nodes())); err != nil {
		row.Unsupported = err
		return row
	}
	if err := whole(ctx, c); err != nil {
		row.Failed = fmt.Errorf("before it, %w", err)
		return row
	}
	bound, err := fault.Bind(view(ctx, c))
	if err != nil {
		row.Failed = err
		return row
	}
	row.Fault = bound.String()
	row.Failed = row.run(ctx, c, bound)
	return row
}

// run injects the fault and heals it, and whatever happens it heals it.
func (r *Row) run(ctx context.Context, c cluster.Cluster, bound nemesis.Fault) error {
	if _, probed := bound.(nemesis.Probed); !probed {
		return errNoProbe
	}
	confirm := func(want nemesis.Wanted, saw *string) func(context.Context) error {
		return func(ctx context.Context) (err error) {
			*saw, err = nemesis.Confirm(ctx, c, bound, want)
			return err
		}
	}
	err := timed(ctx, c, &r.Inject, func(ctx context.Context) error { return bound.Inject(ctx, c) })
	if err == nil {
		err = timed(ctx, c, &r.See, confirm(nemesis.InForce, &r.Saw))
	}
	heal := timed(context.WithoutCancel(ctx), c, &r.Heal, func(ctx context.Context) error { return bound.Heal(ctx, c) })
	if err == nil && heal == nil && !r.Momentary {
		err = timed(ctx, c, &r.SeeHealed, confirm(nemesis.Healed, &r.SawHealed))
	}
	return errors.Join(err, heal)
}

// timed lets the cluster carry out an action, by whose clock it tells how long that took.
func timed(ctx context.Context, c cluster.Cluster, took *time.Duration, do func(context.Context) error) error {
	began := c.Now()
	action := &cluster.Action{Name: "try", Timeout: stepWithin, Do: do}
	c.Act(action)
	for {
		done, ok := c.Await(ctx, began+2*stepWithin)
		*took = c.Now() - began
		if !ok {
			return fmt.Errorf("it did not end within %v: %w", 2*stepWithin, context.DeadlineExceeded)
		}
		if done.Action == action {
			return done.Err
		}
	}
}

// view is what a fault is bound to. A cluster that knows no leader has its first node for one.
func view(ctx context.Context, c cluster.Cluster) nemesis.View {
	v := nemesis.View{Nodes: c.Nodes(), Leader: c.Nodes()[0], Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))}
	observer, err := cluster.As[cluster.Observer](c)
	if err != nil {
		return v
	}
	for _, n := range v.Nodes {
		if s, err := observer.Status(ctx, n); err == nil && s.Leads {
			v.Leader = n
		}
	}
	return v
}

// whole waits until all nodes serve and, where they can tell, follow a leader.
func whole(ctx context.Context, c cluster.Cluster) error {
	for end := c.Now() + wholeWithin; ; {
		err := serves(ctx, c)
		if err == nil {
			return nil
		}
		// A completion that nobody asked for cannot come: so this is how time passes, on any clock.
		c.Await(ctx, c.Now()+wholeEvery)
		if ctx.Err() != nil || c.Now() >= end {
			return fmt.Errorf("the nodes do not serve: %w", err)
		}
	}
}

func serves(ctx context.Context, c cluster.Cluster) error {
	if prober, err := cluster.As[cluster.Prober](c); err == nil {
		for _, n := range c.Nodes() {
			if err := prober.Ready(ctx, n); err != nil {
				return err
			}
		}
	}
	observer, err := cluster.As[cluster.Observer](c)
	if err != nil {
		return nil
	}
	var failed []error // all are asked: some stores know their leader by a name that only that node tells
	for _, n := range c.Nodes() {
		s, err := observer.Status(ctx, n)
		if err == nil && s.Leader == "" {
			err = fmt.Errorf("%s follows no leader", n)
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}
