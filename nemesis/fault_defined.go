package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file implements user-defined faults, called "defined faults" in this package. The user supplies a
// command that injects the fault, and optionally commands that heal it and confirm its effect. Each command
// runs once per target node.

// Effect says what a user-defined fault does to its targets. The user declares it, because Senkei infers
// nothing from the fault's name. Senkei relies on the Effect when it checks a run.
//
// Unless the Effect is [Silences] or [Crashes], Senkei assumes that the targets may keep working, at least in
// part.
type Effect string

const (
	// Silences means that the targets answer nothing while the fault is in force. The targets keep the state in their
	// memory.
	Silences Effect = "silence"
	// Crashes is like Silences, but the targets' processes also end. The targets may lose any data that the store does
	// not promise to keep across a crash.
	Crashes Effect = "crash"
)

// Definition holds the name and the behavior of a user-defined fault, which is enough to check a run.
//
// The commands that inject and heal the fault are deliberately kept elsewhere. That way, reading a stored run
// can never execute them.
//
// Definitions are stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type Definition struct {
	Name      string `json:"name"`
	Effect    Effect `json:"effect,omitempty"`
	Momentary bool   `json:"momentary,omitempty"` // the fault has no heal command
	Confirmed bool   `json:"confirmed,omitempty"` // a command can confirm that the fault is in force
	// Targets selects the nodes that the fault hits by default. The default applies to generated plans, and
	// to steps of a handwritten schedule that name no targets.
	//
	// If the field is empty, a generated plan picks random targets for each step. A handwritten step that
	// names no targets then hits one random node.
	Targets Spec `json:"targets,omitempty"`
	// Maintenance is set if the fault is a request to the store, and not a command; see [Maintenance].
	Maintenance bool `json:"maintenance,omitempty"`
	// BuiltIn is set if the requests carry out the built-in kind of this name, which is [Member] or [Transfer]. The faults
	// are then those of that kind, so no run stores the definition.
	BuiltIn bool `json:"-"`
}

// Defined is a user-defined fault, which runs the user's commands on its targets. Its name and its effect
// come from a [Definition].
type Defined struct {
	Targets Targets `yaml:"targets" json:"targets"`

	definition Definition
}

// With returns t extended by one kind for each definition. If t already has a kind with the same name, the new kind
// replaces it.
func (t Table) With(defined ...Definition) Table {
	all := slices.Clone(t)
	for _, d := range defined {
		all = slices.DeleteFunc(all, func(k Kind) bool { return k.Name() == d.Name })
		all = append(all, d.kind())
	}
	return all
}

// kind returns the metadata and the parser for the user-defined fault d, so that schedules can use it like a
// built-in fault.
func (d Definition) kind() Kind {
	if d.BuiltIn {
		return d.builtInKind()
	}

	usual := Targets{Spec: cmp.Or(d.Targets, One)}
	lasts := "for: 2s, "
	if d.Momentary {
		lasts = ""
	}
	// Built-in faults are registered with Describe, which takes a fault's name from its Go type. That would not
	// work here, because all user-defined faults share one type. Instead, every fault value that we create
	// below carries a copy of d, which gives it its name and effect.
	k := Kind{
		Summary:    "the commands that the store's description gives",
		Example:    fmt.Sprintf("{at: 3s, %sfault: %s, targets: %s}", lasts, d.Name, usual),
		Parameters: []Parameter{TargetsParameter(AnySpec...)},
		NodesMin:   1,
		Draw: func(draws *Draws) Fault {
			if d.Targets != "" {
				return d.fault(usual)
			}
			return d.fault(draws.FewTargets())
		},
		isRequest: d.Maintenance,
		zero:      d.fault(Targets{}),
		read: func(n ast.Node) (Step, error) {
			step, err := readCompletedFault(n, func(f *Defined) {
				f.definition = d
				if f.Targets.IsZero() {
					f.Targets = usual
				}
			})
			if f, ok := step.Fault.(Defined); ok {
				step.Fault = d.fault(f.Targets)
			}
			return step, err
		},
	}
	if d.Maintenance {
		k.Summary = "a maintenance request of the store's description"
	}
	if d.Maintenance && (d.Name == memberKind.Name() || d.Targets == Follower || d.Targets == Followers) {
		k.NodesMin = 2
		k.TooFew = d.Name + " needs a second node"
	}
	return k
}

// builtInKind returns the built-in kind that the requests of d carry out.
func (d Definition) builtInKind() Kind {
	k := transferKind
	if d.Name == memberKind.Name() {
		k = memberKind
		if d.Targets != "" {
			k.Draw = func(*Draws) Fault { return Member{Targets{Spec: d.Targets}} }
		}
	}
	k.isRequest = true
	return k
}

// IsRequest reports whether the kind consists of maintenance requests. Its faults are of the type [Maintenance],
// [Member] or [Transfer].
func (k Kind) IsRequest() bool { return k.isRequest }

// fault returns the fault that d defines, with the given targets.
func (d Definition) fault(t Targets) Fault {
	if d.Maintenance {
		return Maintenance{t, d}
	}
	return Defined{t, d}
}

// DefinitionOf returns the Definition that f comes from, if any. It sees through a fault that wraps another, as those of
// a replay do.
func DefinitionOf(f Fault) (Definition, bool) {
	switch f := f.(type) {
	case Defined:
		return f.definition, true
	case Maintenance:
		return f.definition, true
	case interface{ Unwrap() Fault }:
		return DefinitionOf(f.Unwrap())
	}
	return Definition{}, false
}

// IsDefined reports whether the kind comes from a Definition.
func (k Kind) IsDefined() bool {
	_, ok := DefinitionOf(k.zero)
	return ok
}

// Definitions returns the distinct definitions of the user-defined faults in s, in order of first appearance.
func (s Schedule) Definitions() []Definition {
	var all []Definition
	for _, step := range s {
		if d, ok := DefinitionOf(step.Fault); ok && !slices.Contains(all, d) {
			all = append(all, d)
		}
	}
	return all
}

// Kind returns the name that the user gave the fault.
func (f Defined) Kind() string { return f.definition.Name }

// String returns for instance "compact n1, n4".
func (f Defined) String() string { return f.Kind() + " " + f.Targets.String() }

func (f Defined) Check() error { return f.Targets.Check() }

func (f Defined) Needs() []cluster.Capability { return []cluster.Capability{cluster.CanRun(f.Kind())} }

func (f Defined) Bind(v View) (Fault, error) { return bindTargets(&f, &f.Targets, Targets.Bind, v) }

// Inject runs the inject command for each target.
func (f Defined) Inject(ctx context.Context, c cluster.Cluster) error {
	if len(f.Targets.Names) == 0 {
		return fmt.Errorf("%s: %w", f, ErrUnbound)
	}
	return With(c, f.String(), func(commander cluster.Commander) error {
		return commander.InjectDefined(ctx, f.Kind(), f.Targets.Names)
	})
}

// Heal runs the heal command, if there is one, for each target.
func (f Defined) Heal(ctx context.Context, c cluster.Cluster) error {
	return With(c, "heal "+f.String(), func(commander cluster.Commander) error {
		return commander.HealDefined(ctx, f.Kind(), f.Targets.Names)
	})
}

// Probe checks whether the fault is in force on each target, by running the command that the user supplied for
// that purpose. It returns a description of the results. The command is optional: if there is none, Probe
// returns "" and no error.
func (f Defined) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	if !f.definition.Confirmed {
		return "", nil
	}
	commander, err := cluster.As[cluster.Commander](c)
	if err != nil {
		return "", err
	}
	return probeAll(f.Targets.Names, want.choose("in force", "healed"), func(n history.NodeID) (string, bool, error) {
		inForce, err := commander.ConfirmDefined(ctx, f.Kind(), n, bool(want))
		saw := fmt.Sprintf("confirm finds it %s on %s", FaultState(inForce).choose("in force", "not in force"), n)
		return saw, inForce == bool(want), err
	})
}

// Damage implements [Fault]. It reports that the fault affects the target nodes.
func (f Defined) Damage() Damage {
	d := f.definition
	// The targets answer nothing if the user declared that the fault silences or crashes them. But a momentary
	// fault is over when Inject returns, so it never counts as a total outage (Damage.Whole).
	silent := d.Effect == Silences || d.Effect == Crashes
	return Damage{Nodes: f.Targets.Names, Whole: silent && !d.Momentary, Momentary: d.Momentary}
}
