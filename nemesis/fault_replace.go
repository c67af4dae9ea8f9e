package nemesis

import (
	"context"

	"senkei/harness/cluster"
)

// Replace permanently destroys its targets and their disks. It replaces each target with a blank server,
// which keeps the target's history.NodeID but joins the cluster under a new member name. The fault is over
// once the new servers are voters, so there is nothing to heal and the step's duration is 0.
type Replace struct {
	// Targets must be a minority of the nodes, so that the rest retain all acknowledged data.
	Targets Targets `yaml:"targets" json:"targets"`
}

var replaceKind = Describe[Replace](Kind{
	Summary:    "a minority lost with their disks, blank servers in their place",
	Example:    "{at: 3s, for: 0s, fault: replace, targets: one}",
	Parameters: []Parameter{TargetsParameter(One, Minority, Leader)},
	NodesMin:   3,
	TooFew:     "replacing a node needs at least 3 nodes",
	LosesDisks: true,
	Draw:       func(d *Draws) Fault { return Replace{d.FewTargets()} },
})

func (Replace) Kind() string { return "replace" }

// String returns for instance "replace n3".
func (f Replace) String() string { return "replace " + f.Targets.String() }

// Bind resolves the targets. It fails if too many nodes would be without their disks at once; see budget.go.
func (f Replace) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.bindForDiskLoss, v)
}

// Needs implements [Fault]. The cluster must be able to replace nodes, inspect their processes and report
// their status.
func (Replace) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanReplace, cluster.CanInspect, cluster.CanTellStatus}
}

// Inject replaces the targets and returns once the new servers are voters. It fails if the cluster
// has no quorum.
func (f Replace) Inject(ctx context.Context, c cluster.Cluster) error {
	return Hit(ctx, c, f.String(), cluster.Replacer.Replace, f.Targets)
}

// Heal does nothing, because a destroyed disk cannot be restored. If Inject fails after destroying a node but
// before adding its replacement, the cluster may therefore stay one node short.
func (f Replace) Heal(context.Context, cluster.Cluster) error { return nil }

// Probe checks that the replacements are running and that the leader lists them as voters.
func (f Replace) Probe(ctx context.Context, c cluster.Cluster, _ FaultState) (string, error) {
	if saw, err := probeProcesses(ctx, c, cluster.Running, f.Targets.Names); err != nil {
		return saw, err
	}
	return probeVoters(ctx, c, f.Targets.Names, true)
}

// Damage implements [Fault]. It reports that the targets are out of service and have lost their disks, because
// they are being swapped for blank servers. The fault is over when Inject returns, since the blank servers have
// become voters by then.
func (f Replace) Damage() Damage {
	return Damage{Nodes: f.Targets.Names, Lost: f.Targets.Names, Momentary: true}
}

func (f Replace) Check() error { return f.Targets.checkForDiskLoss() }
