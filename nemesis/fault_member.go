package nemesis

import (
	"context"
	"fmt"

	"senkei/harness/cluster"
)

// Member is a fault that removes its targets from the cluster's membership, one at a time. The targets' processes keep
// running. Healing adds the targets back and waits until they are voters. If the store requires it, they return as new
// servers with empty disks; see [cluster.JoinOrder].
type Member struct {
	// The nodes to remove. They may be at most half of the cluster, so that enough members remain to run it.
	Targets Targets `yaml:"targets" json:"targets"`
}

var memberKind = Describe[Member](Kind{
	Summary:    "targets removed while they run, later added to the cluster again",
	Example:    "{at: 3s, for: 2s, fault: member, targets: one}",
	Parameters: []Parameter{TargetsParameter(One, Minority, Leader)},
	NodesMin:   2,
	TooFew:     "a single node cannot be removed from its cluster",
	Draw:       func(d *Draws) Fault { return Member{d.FewTargets()} },
})

func (Member) Kind() string { return "member" }

// String describes the fault, as in "remove n1, n4". Before Bind picks the nodes, it may say "remove leader".
func (f Member) String() string { return "remove " + f.Targets.String() }

func (f Member) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.bindForRemoval, v)
}

// Needs implements [Fault]. The cluster must be able to change its membership and to report each node's
// status.
func (Member) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanChangeMembers, cluster.CanTellStatus}
}

// Inject removes the target nodes from the cluster's membership. It fails if the cluster has no quorum.
func (f Member) Inject(ctx context.Context, c cluster.Cluster) error {
	return Hit(ctx, c, f.String(), cluster.Members.Remove, f.Targets)
}

// Heal adds the targets back to the cluster, and waits until they are voting members.
func (f Member) Heal(ctx context.Context, c cluster.Cluster) error {
	return Hit(ctx, c, "add "+f.Targets.String(), cluster.Members.Add, f.Targets)
}

// Probe asks the leader whether the targets are voters.
func (f Member) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	return probeVoters(ctx, c, f.Targets.Names, !bool(want))
}

// Damage implements [Fault]. It reports that the targets are out of the cluster, so that no other fault picks
// them. The cluster does not depend on a removed node, so a fault on that node would test nothing.
func (f Member) Damage() Damage {
	return Damage{Nodes: f.Targets.Names, Removed: f.Targets.Names}
}

func (f Member) Check() error {
	if f.Targets.Spec.exceedsHalf() {
		return fmt.Errorf("targets %s are more than half of the nodes: remove fewer", f.Targets)
	}
	return f.Targets.Check()
}
