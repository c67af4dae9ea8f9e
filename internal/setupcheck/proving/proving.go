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

// Row is the result of trying one fault: injecting it, healing it, and confirming both with probes. A probe
// inspects the cluster to see whether the fault is really in force.
type Row struct {
	Kind  string
	Fault string // description of the fault
	// At most one of these errors is set. The [Unsupported] error says why the fault was skipped. The
	// Failed error says what went wrong when the fault was tried.
	Unsupported, Failed error
	// The duration of each phase:
	//   - Inject: injecting the fault.
	//   - See: confirming that it is in force.
	//   - Heal: healing it.
	//   - SeeHealed: confirming that it is gone. A momentary fault ends by itself, and skips this phase.
	Inject, See, Heal, SeeHealed time.Duration
	Momentary                    bool
	Saw, SawHealed               string
}

// Passes reports whether the fault was injected, confirmed and healed without an error. A fault that was
// skipped as unsupported also passes.
func (r Row) Passes() bool { return r.Failed == nil }

const (
	// stepTimeout bounds one injection, healing or probe.
	stepTimeout = time.Minute
	// recoveryTimeout is how long the nodes may take to serve again after a fault.
	recoveryTimeout      = 30 * time.Second
	recoveryPollInterval = 50 * time.Millisecond
)

var errNoProbe = errors.New("the fault cannot be confirmed, because its type has no Probe method: implement nemesis.Probed")

// The function Faults tries out the examples of each fault kind (see nemesis.Kind.Steps), one at a time, and
// passes each result to report right away. An example that needs a capability the cluster lacks is reported
// as unsupported. The cluster must be fully healed before the call.
func Faults(ctx context.Context, c cluster.Cluster, offers cluster.Offers, kinds nemesis.Table, report func(Row)) {
	for _, kind := range kinds {
		steps, err := kind.Steps()
		if err != nil {
			report(Row{Kind: kind.Name(), Failed: err})
			continue
		}
		for _, step := range steps {
			if ctx.Err() != nil {
				return
			}
			report(tryFault(ctx, c, offers, kind, step.Fault))
		}
	}
}

// Unsupported calls report with one Row per fault kind, each marked as unsupported with the given error.
// Call it instead of [Faults] if no fault can be tried at all.
func Unsupported(kinds nemesis.Table, why error, report func(Row)) {
	for _, kind := range kinds {
		report(Row{Kind: kind.Name(), Fault: kind.Name(), Unsupported: why})
	}
}

// tryFault waits until the cluster is healthy, and then tries one fault.
func tryFault(
	ctx context.Context, c cluster.Cluster, offers cluster.Offers, kind nemesis.Kind, fault nemesis.Fault,
) Row {
	row := Row{Kind: kind.Name(), Fault: fault.String(), Momentary: fault.Damage().Momentary}
	if err := offers.Lacks(fault.Needs()...); err != nil {
		row.Unsupported = err
		return row
	}
	if err := kind.CheckNodeCount(len(c.Nodes())); err != nil {
		row.Unsupported = err
		return row
	}
	if err := awaitHealthy(ctx, c); err != nil {
		row.Failed = fmt.Errorf("before it, %w", err)
		return row
	}
	bound, err := fault.Bind(currentView(ctx, c))
	if err != nil {
		row.Failed = err
		return row
	}
	row.Fault = bound.String()
	row.Failed = row.run(ctx, c, bound)
	return row
}

// run injects the fault, confirms that it is in force, heals it, and confirms that it is gone. It attempts
// the healing even if an earlier step failed or ctx has ended.
func (r *Row) run(ctx context.Context, c cluster.Cluster, bound nemesis.Fault) error {
	if _, probed := bound.(nemesis.Probed); !probed {
		return errNoProbe
	}
	confirm := func(want nemesis.FaultState, saw *string) func(context.Context) error {
		return func(ctx context.Context) (err error) {
			*saw, err = nemesis.Confirm(ctx, c, bound, want)
			return err
		}
	}
	err := runTimed(ctx, c, &r.Inject, func(ctx context.Context) error { return bound.Inject(ctx, c) })
	if err == nil {
		err = runTimed(ctx, c, &r.See, confirm(nemesis.Active, &r.Saw))
	}
	heal := runTimed(context.WithoutCancel(ctx), c, &r.Heal, func(ctx context.Context) error {
		return bound.Heal(ctx, c)
	})
	if err == nil && heal == nil && !r.Momentary {
		err = runTimed(ctx, c, &r.SeeHealed, confirm(nemesis.Healed, &r.SawHealed))
	}
	return errors.Join(err, heal)
}

// runTimed runs the callback as a cluster action, and stores the action's duration in *took. The duration is measured
// on the cluster's clock.
func runTimed(ctx context.Context, c cluster.Cluster, took *time.Duration, do func(context.Context) error) error {
	began := c.Now()
	action := &cluster.Action{Name: "try", Timeout: stepTimeout, Do: do}
	c.Act(action)
	for {
		done, ok := c.Await(ctx, began+2*stepTimeout)
		*took = c.Now() - began
		if !ok {
			return fmt.Errorf("it did not end within %v: %w", 2*stepTimeout, context.DeadlineExceeded)
		}
		if done.Action == action {
			return done.Err
		}
	}
}

// currentView returns the state of the cluster that is used to choose a fault's targets. If no node claims to lead, the
// first node is treated as the leader.
func currentView(ctx context.Context, c cluster.Cluster) nemesis.View {
	roles := cluster.RolesOf(c)
	v := nemesis.View{
		Nodes: c.Nodes(), Roles: roles, Leader: append(roles.LeaderNodes(), roles.ClientNodes()...)[0],
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	}
	observer, err := cluster.As[cluster.Observer](c)
	if err != nil {
		return v
	}
	for _, n := range roles.LeaderNodes() {
		if s, err := observer.Status(ctx, n); err == nil && s.IsLeader {
			v.Leader = n
		}
	}
	return v
}

// awaitHealthy waits until checkHealth succeeds, for at most recoveryTimeout.
func awaitHealthy(ctx context.Context, c cluster.Cluster) error {
	for end := c.Now() + recoveryTimeout; ; {
		err := checkHealth(ctx, c)
		if err == nil {
			return nil
		}
		// Nothing is in flight, so Await only sleeps. Unlike time.Sleep, it works on a virtual clock.
		c.Await(ctx, c.Now()+recoveryPollInterval)
		if ctx.Err() != nil || c.Now() >= end {
			return fmt.Errorf("the nodes do not serve: %w", err)
		}
	}
}

// checkHealth returns an error unless all nodes serve. If the system reports leaders, each node that can lead
// must also name a leader.
func checkHealth(ctx context.Context, c cluster.Cluster) error {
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
	var failed []error // ask every node: some stores name the leader by an ID that only the leader reveals
	for _, n := range cluster.RolesOf(c).LeaderNodes() {
		s, err := observer.Status(ctx, n)
		if err == nil && s.Leader == "" {
			err = fmt.Errorf("%s follows no leader", n)
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}
