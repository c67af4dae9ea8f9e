package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Restart kills its targets and restarts them immediately. The fault is over once all targets serve again, so
// there is nothing to heal and the step's duration is 0.
type Restart struct {
	Targets Targets `yaml:"targets" json:"targets"`
	Order   Order   `yaml:"order,omitempty" json:"order,omitempty"`
	// Version selects the binary to restart with; empty keeps the current one.
	Version   cluster.Version `yaml:"version,omitempty" json:"version,omitempty"`
	Addresses Addresses       `yaml:"addresses,omitempty" json:"addresses,omitempty"`
}

// Addresses says at which IP addresses the targets of a [Restart] return.
type Addresses string

const (
	// KeepAddresses is the default.
	KeepAddresses Addresses = "keep"
	// SwapAddresses gives each target the address of another, as Docker does if containers start in another order.
	SwapAddresses Addresses = "swap"
)

// Order says whether a [Restart] with several targets restarts them one after another or all at once.
type Order string

const (
	// Rolling restarts each node once the previous one serves again.
	Rolling Order = "rolling"
	// Together stops all nodes before restarting any. It is the default.
	Together Order = "together"
)

// The valid values of the fields Order, Version and Addresses of a [Restart].
var (
	RestartOrders   = []Order{Rolling, Together}
	RestartVersions = []cluster.Version{cluster.New, cluster.Old}
	AddressModes    = []Addresses{KeepAddresses, SwapAddresses}
)

var errLoneSwap = errors.New("only nodes that are down together can swap their addresses: restart two or more at once")

var restartKind = Describe[Restart](Kind{
	Summary: "targets killed and started again, one after the other or all at once",
	Example: "{at: 3s, for: 0s, fault: restart, targets: all, order: rolling}",
	More: []string{
		"{at: 3s, for: 0s, fault: restart, targets: all, order: together}",
		"{at: 3s, for: 0s, fault: restart, targets: all, order: rolling, version: new}",
	},
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"order", "each after the previous one serves again, or all down before any comes back (the default)",
			textfmt.JoinCommas(RestartOrders)},
		{"version", "start them from the binary that --upgrade names, or from the first one again",
			textfmt.JoinCommas(RestartVersions)},
		{"addresses", "whether the nodes of a compose file return at their own IP addresses (the default), or at each other's",
			textfmt.JoinCommas(AddressModes)},
	},
	Draw: func(d *Draws) Fault {
		return Restart{Targets: d.Targets(), Order: RestartOrders[d.Rand.IntN(len(RestartOrders))]}
	},
})

func (Restart) Kind() string { return "restart" }

// String returns for instance "restart n1, n4 (rolling)".
func (f Restart) String() string {
	text := "restart " + f.Targets.String()
	if f.Order != "" {
		text += fmt.Sprintf(" (%s)", f.Order)
	}
	if f.Version != "" {
		text += fmt.Sprintf(" in the %s version", f.Version)
	}
	if f.Addresses == SwapAddresses {
		text += " at swapped addresses"
	}
	return text
}

func (f Restart) Bind(v View) (Fault, error) {
	bound, err := bindTargets(&f, &f.Targets, Targets.Bind, v)
	if err == nil && f.Addresses == SwapAddresses && len(HitBy(bound)) < 2 {
		return Bound(f, errLoneSwap)
	}
	return bound, err
}

// Needs implements [Fault]. The cluster must be able to kill nodes and to inspect their processes. Another version
// and swapped addresses each need a further capability.
func (f Restart) Needs() []cluster.Capability {
	needs := []cluster.Capability{cluster.CanKill, cluster.CanInspect}
	if f.Version != "" {
		needs = append(needs, cluster.CanUpgrade)
	}
	if f.Addresses == SwapAddresses {
		needs = append(needs, cluster.CanSwapAddresses)
	}
	return needs
}

// Inject restarts the targets. It verifies that each target really restarted, by checking that it has a new
// incarnation.
func (f Restart) Inject(ctx context.Context, c cluster.Cluster) error {
	var killed, killing []history.NodeID
	restart := func(k cluster.Killer, ctx context.Context, nodes ...history.NodeID) error {
		before, err := incarnations(ctx, c, nodes)
		if err != nil {
			return err
		}

		killing = nodes
		if err := k.Kill(ctx, nodes...); err != nil {
			return err
		}
		if _, err := probeProcesses(ctx, c, cluster.Stopped, nodes); err != nil {
			return err
		}
		killed = append(killed, nodes...)

		if f.Version != "" {
			upgrade := func(u cluster.Upgrader) error { return u.Upgrade(ctx, f.Version, nodes...) }
			if err := With(c, f.String(), upgrade); err != nil {
				return err
			}
		}
		if f.Addresses == SwapAddresses {
			if err := Hit(ctx, c, f.String(), cluster.AddressSwapper.SwapAddresses, f.Targets); err != nil {
				return err
			}
		}
		if err := k.Restart(ctx, nodes...); err != nil {
			return err
		}
		after, err := incarnations(ctx, c, nodes)
		for i, n := range nodes {
			if err == nil && after[i] == before[i] {
				err = fmt.Errorf("%s runs as it did before", n)
			}
		}
		return err
	}
	restartInOrder := func(k cluster.Killer, ctx context.Context, nodes ...history.NodeID) error {
		if f.Order != Rolling {
			return restart(k, ctx, nodes...)
		}
		for _, n := range nodes {
			if err := restart(k, ctx, n); err != nil {
				return err
			}
		}
		return nil
	}

	if err := Hit(ctx, c, f.String(), restartInOrder, f.Targets); err != nil {
		return &incompleteRestart{error: err, killed: killed, killing: killing}
	}
	return nil
}

// incarnations returns an identifier of each node's current incarnation. An incarnation is one run of the node's
// process, from a start to the next stop.
func incarnations(ctx context.Context, c cluster.Cluster, nodes []history.NodeID) ([]string, error) {
	all := make([]string, len(nodes))
	for i, n := range nodes {
		is, err := inspect(ctx, c, n)
		if err != nil {
			return nil, err
		}
		all[i] = is.Lives
	}
	return all, nil
}

// Heal restarts any targets that a failed injection left down.
func (f Restart) Heal(ctx context.Context, c cluster.Cluster) error {
	return Kill{f.Targets}.Heal(ctx, c)
}

// Probe checks that the targets are running, in the requested version if there is one.
func (f Restart) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	if f.Version == "" {
		return probeProcesses(ctx, c, cluster.Running, f.Targets.Names)
	}
	return inspectAll(ctx, c, f.Targets.Names, func(is cluster.NodeState) (string, bool) {
		return fmt.Sprintf("is %s in the %s version", is.State, is.Version), is.State == cluster.Running &&
			is.Version == f.Version
	}, string(f.Version))
}

func (f Restart) Damage() Damage { return Damage{Nodes: f.Targets.Names, Momentary: true} }

func (f Restart) Check() error {
	if f.Addresses == SwapAddresses && f.Order == Rolling {
		return errLoneSwap
	}

	return cmp.Or(checkOneOf("order", f.Order, RestartOrders), checkOneOf("version", f.Version, RestartVersions),
		checkOneOf("addresses", f.Addresses, AddressModes), f.Targets.Check())
}
