package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Transfer moves the leadership to another node while the cluster is under load. The fault is over once that
// node leads, so there is nothing to heal and the step's duration is 0.
type Transfer struct {
	// To is the new leader. If it is empty, Bind picks a random node that could lead but currently does not.
	To history.NodeID `yaml:"to,omitempty" json:"to,omitempty"`
}

var transferKind = Describe[Transfer](Kind{
	Summary:    "another node made the leader, which takes no time",
	Example:    "{at: 3s, for: 0s, fault: transfer}",
	Parameters: []Parameter{{"to", "who leads afterwards", "a node such as n2; default any but the leader"}},
	NodesMin:   2,
	TooFew:     "a single node cannot hand over its leadership",
	Draw:       func(*Draws) Fault { return Transfer{} },
})

func (Transfer) Kind() string { return "transfer" }

// String returns for instance "transfer the leadership to n2".
func (f Transfer) String() string {
	if f.To == "" {
		return "transfer the leadership"
	}
	return "transfer the leadership to " + string(f.To)
}

// Bind chooses the new leader.
func (f Transfer) Bind(v View) (Fault, error) {
	to, err := f.successor(v)
	if err == nil {
		f.To = to
	}
	return Bound(f, err)
}

func (f Transfer) successor(v View) (history.NodeID, error) {
	if err := f.Check(); err != nil {
		return "", err
	}
	if v.Leader == "" {
		return "", ErrNoLeader
	}
	if f.To != "" {
		if _, err := requireFree(v, []history.NodeID{f.To}); err != nil {
			return "", err
		}
		if !slices.Contains(v.LeaderNodes(), f.To) {
			return "", fmt.Errorf("%s cannot lead; choose one of %s", f.To, textfmt.JoinCommas(v.LeaderNodes()))
		}
		return f.To, nil
	}
	able := slices.DeleteFunc(v.freeNodes(), func(n history.NodeID) bool {
		return n == v.Leader || !slices.Contains(v.LeaderNodes(), n)
	})
	if len(able) == 0 {
		return "", errors.New("no other node can lead")
	}
	return able[v.Rand.IntN(len(able))], nil
}

// Needs implements [Fault]. The cluster must be able to transfer the leadership and to report each node's
// status.
func (Transfer) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanTransfer, cluster.CanTellStatus}
}

// Inject hands the leadership over and returns once the other node leads.
func (f Transfer) Inject(ctx context.Context, c cluster.Cluster) error {
	if f.To == "" {
		return fmt.Errorf("%s: %w", f, ErrUnbound)
	}
	return With(c, f.String(), func(l cluster.Leadership) error { return l.Transfer(ctx, f.To) })
}

// Heal does nothing: the cluster is healthy no matter which node leads.
func (f Transfer) Heal(context.Context, cluster.Cluster) error { return nil }

// Probe asks the node f.To whether it is the leader. It must be called right after the transfer, because that
// node may soon lose the leadership again.
func (f Transfer) Probe(ctx context.Context, c cluster.Cluster, _ FaultState) (string, error) {
	if f.To == "" {
		return "", ErrUnbound
	}
	observer, err := cluster.As[cluster.Observer](c)
	if err != nil {
		return "", err
	}
	return probeAll([]history.NodeID{f.To}, "it leads", func(n history.NodeID) (string, bool, error) {
		s, err := observer.Status(ctx, n)
		return fmt.Sprintf("%s: it leads: %t", n, s.IsLeader), s.IsLeader, err
	})
}

// Damage implements [Fault]. A transfer harms no node or link, and is over as soon as Inject returns.
func (f Transfer) Damage() Damage { return Damage{Momentary: true} }

func (f Transfer) Check() error {
	if f.To == "" {
		return nil
	}
	return CheckNodeNames([]history.NodeID{f.To})
}
