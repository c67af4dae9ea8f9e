package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Clients is a fault that cuts the clients off from the target nodes. The links between nodes stay intact.
type Clients struct {
	Targets Targets `yaml:"targets" json:"targets"`
	// Direction limits the fault to one direction. Out drops only the targets' replies, and In drops only the requests
	// to the targets. An empty Direction drops both.
	Direction Direction `yaml:"direction,omitempty" json:"direction,omitempty"`
}

var clientsKind = Describe[Clients](Kind{
	Summary: "clients cut off from the targets, which still hear each other",
	Example: "{at: 3s, for: 2s, fault: clients, targets: leader}",
	More:    []string{"{at: 3s, for: 2s, fault: clients, targets: leader, direction: out}"},
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"direction", "drop only the targets' responses (out) or requests (in); default both",
			textfmt.JoinCommas(Directions)},
	},
	Draw: func(d *Draws) Fault {
		return Clients{d.Targets(), []Direction{"", Out, In}[d.Rand.IntN(3)]}
	},
})

func (Clients) Kind() string { return "clients" }

// String returns for instance "clients cut off from n1, n4".
func (f Clients) String() string {
	switch f.Direction {
	case Out:
		return "clients without answers from " + f.Targets.String()
	case In:
		return "clients unheard by " + f.Targets.String()
	}
	return "clients cut off from " + f.Targets.String()
}

func (f Clients) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.Bind, v.excluding(func(d Damage) []history.NodeID { return d.Unreachable }))
}

// Needs implements [Fault]. The cluster must be able to cut clients off from nodes.
func (Clients) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanCutClients}
}

// Inject starts dropping the traffic between the clients and the targets.
func (f Clients) Inject(ctx context.Context, c cluster.Cluster) error {
	lost := cluster.ClientLoss{Requests: f.Direction != Out, Answers: f.Direction != In}
	return f.set(ctx, c, f.String(), lost)
}

// Heal lets clients reach the targets again.
func (f Clients) Heal(ctx context.Context, c cluster.Cluster) error {
	return f.set(ctx, c, "heal "+f.String(), cluster.ClientLoss{})
}

func (f Clients) set(ctx context.Context, c cluster.Cluster, what string, lost cluster.ClientLoss) error {
	return Hit(ctx, c, what, func(n cluster.ClientNetwork, ctx context.Context, nodes ...history.NodeID) error {
		return n.LoseClients(ctx, lost, nodes...)
	}, f.Targets)
}

// Probe checks whether the targets answer a client.
func (f Clients) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	network, err := cluster.As[cluster.ClientNetwork](c)
	if err != nil {
		return "", err
	}
	return probeAll(f.Targets.Names, strings.ReplaceAll(f.String(), "clients ", ""),
		func(n history.NodeID) (string, bool, error) {
			if network.Answers(ctx, n) != nil {
				return fmt.Sprintf("%s does not answer", n), want == Active, nil
			}
			return fmt.Sprintf("%s answers", n), want == Healed, nil
		})
}

// beside is [Stacked] for f.
func (f Clients) beside(others []Fault) Fault {
	var held []history.NodeID
	for _, other := range others {
		held = append(held, other.Damage().Nodes...)
	}
	return partlyHiddenClients{Clients: f, visible: OtherNodes(f.Targets.Names, held)}
}

// partlyHiddenClients is a Clients fault of which some targets may be silent for another reason.
type partlyHiddenClients struct {
	Clients
	visible []history.NodeID // the other targets
}

func (f partlyHiddenClients) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	if len(f.visible) == 0 {
		return hiddenByOthers, nil
	}
	return Clients{Targets{Names: f.visible}, f.Direction}.Probe(ctx, c, want)
}

// Damage implements [Fault]. It reports that clients cannot reach the target nodes.
func (f Clients) Damage() Damage { return Damage{Unreachable: f.Targets.Names} }

func (f Clients) Check() error {
	if f.Direction != "" && !slices.Contains(Directions, f.Direction) {
		return fmt.Errorf("direction %.40q is neither out nor in", f.Direction)
	}
	return f.Targets.Check()
}
