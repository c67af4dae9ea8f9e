package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// Fault is a failure that can be injected into a cluster. Implementations are plain structs that can be
// written to a schedule file as YAML. Each implementation is defined in its own file, together with its Kind.
type Fault interface {
	// Kind is the fault's name, such as "kill"; see Kinds.
	Kind() string
	// Check rejects a fault that no cluster could accept, such as a loss of 200%. It is called when a
	// schedule is read.
	Check() error
	// Needs lists the cluster capabilities that the fault requires.
	Needs() []cluster.Capability
	// Bind resolves symbolic targets ("leader", "one") to node names, and returns the result, which is called
	// the bound fault. The harness injects the bound fault, records it and writes it to the run's schedule.
	//
	// Bind fails if the fault is not possible now: for example, if the leader is unknown, if a target is
	// already down, or if the fault would lose more data than any store can survive.
	Bind(v View) (Fault, error)
	// String describes the fault. Once Bind has chosen the target nodes, the text names them, as in "kill n2".
	String() string
	// Inject applies the bound fault. It returns nil only if the whole fault is in force. If Inject fails
	// halfway, calling Heal undoes the part that was applied.
	Inject(ctx context.Context, c cluster.Cluster) error
	// Heal undoes Inject. It may be called again after an error.
	Heal(ctx context.Context, c cluster.Cluster) error
	// Damage lists the nodes, clocks, disks and links that the fault affects. The lists are meaningful only
	// after Bind has chosen the targets. The flag Damage.Momentary is valid even before that.
	Damage() Damage
}

// Damage lists the nodes, clocks, disks and links that one fault affects. When a new fault chooses its targets,
// it looks at the Damage of the faults in force, so that concurrent faults do not interfere.
type Damage struct {
	// Nodes lists the nodes that are stopped, frozen, throttled or removed, or about to stop. No other fault may
	// target them, except for a partition that reuses the targets of an earlier step (see [SameAs]).
	Nodes []history.NodeID

	// The entries in the following lists are off limits only to similar faults. For example, a node in Clocks
	// cannot have its clock skewed again, but it can be killed.
	Clocks      []history.NodeID // with skewed clocks
	Disks       []history.NodeID // with disk faults that the node survives
	Stalled     []history.NodeID // with goroutines that stall
	Unreachable []history.NodeID // cut off from the clients
	Links       []cluster.Link   // cut, possibly only for some kinds of messages
	Shaped      []cluster.Link   // slow, lossy or reordering

	// If Whole is true, the outage is total: the listed Nodes answer nothing, and the listed Links carry
	// nothing. If it is false, they may still work in part.
	Whole bool

	// Removed lists the nodes that are no longer members of the cluster, and Lost lists the nodes that have
	// lost the contents of their disks. Both are subsets of Nodes.
	//
	// Senkei uses these lists to avoid faults that no store could survive. Only a minority of the nodes may be
	// without their disks, and no disk may be lost while a member is removed; see budget.go.
	Removed, Lost []history.NodeID

	// Momentary is set if the fault is over when Inject returns, as a restart is. There is then nothing to
	// heal, and the step's duration is 0.
	Momentary bool

	// stalledFunction is the function to which the stall in Stalled is confined, if there is one.
	stalledFunction string
	// isCrashable is set if the faults that end processes may still target Nodes; see [Disk].
	isCrashable bool
}

// isEmpty reports whether d lists no nodes, clocks, disks or links at all.
func (d Damage) isEmpty() bool {
	return len(d.Nodes)+len(d.Clocks)+len(d.Disks)+len(d.Stalled)+len(d.Unreachable)+len(d.Links)+len(d.Shaped) == 0
}

// View is the state of the cluster that Bind uses to resolve a fault's targets.
type View struct {
	Nodes  []history.NodeID
	Roles  cluster.Roles  // nil if all nodes have the same role
	Leader history.NodeID // empty if unknown
	Held   []Damage       // the Damage of each fault in force
	Rand   *rand.Rand     // picks the nodes for a Spec such as One
	// Crashed lists the nodes that have stopped for good, which no fault may target; see [BindCrashStop].
	Crashed []history.NodeID
	// An optional function that returns the nodes targeted by the given step of the schedule, or nothing if
	// that step has not begun. Steps are numbered from 1 in list order. Bind uses it to resolve [SameAs].
	Hit func(step int) []history.NodeID
	// Trigger is the node for the Spec [Trigger]. It is empty if the step has none.
	Trigger history.NodeID
	// VotersMin is the fewest voters that removals may leave, or 0 if the store sets no limit.
	VotersMin int
}

// excluding returns a copy of v in which more nodes are off limits as targets. For example, a clock fault must
// not pick a node whose clock is already skewed, so it uses:
//
//	v.excluding(func(d Damage) []history.NodeID { return d.Clocks })
//
// The callback is called once for each fault in force, and returns the nodes to avoid because of that fault.
func (v View) excluding(nodesToAvoid func(Damage) []history.NodeID) View {
	held := make([]Damage, 0, 2*len(v.Held))
	for _, d := range v.Held {
		held = append(held, d, Damage{Nodes: nodesToAvoid(d)})
	}
	v.Held = held
	return v
}

// ErrUnbound means that a fault was used before Bind had resolved its targets to node names.
var ErrUnbound = errors.New("it is not bound to nodes")

// The With function looks up the cluster's implementation of the interface C, such as cluster.Network, and
// passes it to act. It fails if the cluster does not provide that interface.
//
// Any error is prefixed with the string "what", which describes the action, as in "kill n2".
func With[C any](c cluster.Cluster, what string, act func(C) error) error {
	capable, err := cluster.As[C](c)
	if err == nil {
		err = act(capable)
	}
	if err != nil && !strings.HasPrefix(err.Error(), what+": ") {
		return fmt.Errorf("%s: %w", what, err)
	}
	return err
}

// Hit calls a method of the capability interface C on the nodes in t. For example, this call kills them:
//
//	Hit(ctx, c, "kill n2", cluster.Killer.Kill, t)
//
// The string "what" describes the action, and becomes the prefix of any error. Hit fails with ErrUnbound if t
// has not been bound to node names.
func Hit[C any](
	ctx context.Context, c cluster.Cluster, what string, act func(C, context.Context, ...history.NodeID) error,
	t Targets,
) error {
	if len(t.Names) == 0 {
		return fmt.Errorf("%s: %w", what, ErrUnbound)
	}
	return With(c, what, func(capable C) error { return act(capable, ctx, t.Names...) })
}

// Bound is a helper for the return statement of a Bind method. It returns f if err is nil. Otherwise it
// returns err, prefixed with the description of f.
func Bound(f Fault, err error) (Fault, error) {
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	return f, nil
}
