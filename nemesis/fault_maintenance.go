package nemesis

import (
	"context"

	"senkei/harness/cluster"
	"senkei/history"
)

// Maintenance sends one of the store's maintenance requests, such as a compaction, for each of its targets. Its name
// comes from a [Definition]. Healing sends the request's undo, if it has one.
type Maintenance struct {
	Targets Targets `yaml:"targets" json:"targets"`

	definition Definition
}

// Kind returns the name of the request.
func (f Maintenance) Kind() string { return f.definition.Name }

// String returns for instance "compact n1".
func (f Maintenance) String() string { return Defined(f).String() }

// Check implements [Fault].
func (f Maintenance) Check() error { return f.Targets.Check() }

// Needs implements [Fault]. Every runtime can send the requests of a store.
func (Maintenance) Needs() []cluster.Capability { return nil }

// Bind implements [Fault]. If it has no other choice, a request without an undo goes to nodes that another fault
// occupies. That is how it meets a crash point, or a node that is still starting.
func (f Maintenance) Bind(v View) (Fault, error) {
	bound, err := bindTargets(&f, &f.Targets, Targets.Bind, v)
	if err == nil || !f.definition.Momentary {
		return bound, err
	}
	v.Held = nil
	return bindTargets(&f, &f.Targets, Targets.Bind, v)
}

// Inject sends the request, and waits for the answers.
func (f Maintenance) Inject(ctx context.Context, c cluster.Cluster) error {
	return f.send(ctx, c, f.String(), false)
}

// Heal sends the undo.
func (f Maintenance) Heal(ctx context.Context, c cluster.Cluster) error {
	if f.definition.Momentary {
		return nil
	}
	return f.send(ctx, c, "undo "+f.String(), true)
}

func (f Maintenance) send(ctx context.Context, c cluster.Cluster, what string, undo bool) error {
	return Hit(ctx, c, what, func(m cluster.Maintainer, ctx context.Context, targets ...history.NodeID) error {
		var requests []cluster.MaintenanceRequest
		for _, n := range targets {
			requests = append(requests, cluster.MaintenanceRequest{Name: f.Kind(), Target: n, Undo: undo})
		}
		return m.Maintain(ctx, requests...)
	}, f.Targets)
}

// Probe has nothing to look at: the store's answer is the confirmation.
func (Maintenance) Probe(context.Context, cluster.Cluster, FaultState) (string, error) {
	return "", nil
}

// Damage implements [Fault]. A request without an undo harms nothing. One with an undo may have taken its targets out of
// the cluster.
func (f Maintenance) Damage() Damage {
	if f.definition.Momentary {
		return Damage{Momentary: true}
	}
	return Damage{Nodes: f.Targets.Names, Removed: f.Targets.Names}
}
