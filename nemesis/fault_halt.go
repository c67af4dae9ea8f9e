package nemesis

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file implements the faults that stop a node. They share one generic type, Halt. To add such a fault,
// define an empty type that implements haltMethod. Then create its Kind with haltKind, and add that
// to Kinds.

// These faults stop their targets for a while.
type (
	// Kill stops its targets without warning. Healing starts them again with their data.
	Kill = Halt[killed]
	// Terminate shuts its targets down gracefully, as an operator would. Healing restarts them.
	Terminate = Halt[terminated]
	// The fault Power simulates a power failure on its targets, so their disks may also lose the tail of their
	// unsynced writes. Healing restarts them with the surviving data.
	Power = Halt[unpowered]
	// Pause freezes its targets, and their connections stay open. Healing thaws the targets, which go on as if no time
	// had passed.
	Pause = Halt[frozen]
)

// Halt is a fault that stops its targets. The type parameter H selects how they are stopped.
type Halt[H haltMethod] struct {
	Targets Targets `yaml:"targets" json:"targets"`
}

// A haltMethod is a way to stop a node, such as killing or freezing it. Each implementation is an empty struct
// type, whose only purpose is to be the type argument of Halt, as in Halt[killed].
type haltMethod interface{ facts() haltFacts }

// haltFacts describes one way to stop a node. It holds the names and functions that are specific to Kill,
// Terminate, Power or Pause.
type haltFacts struct {
	kind, summary string
	targets       string // targets in the example step
	// injectVerb and healVerb are the words that messages use for stopping the targets and for bringing them
	// back.
	injectVerb, healVerb string
	// The function inject stops the targets, and heal brings them back. Their string parameter is the
	// prefix for errors, such as "kill n2".
	inject, heal func(context.Context, cluster.Cluster, string, Targets) error
	needs        []cluster.Capability
	motion       cluster.ProcessState // process state while the fault is in force
}

type (
	killed     struct{}
	terminated struct{}
	unpowered  struct{}
	frozen     struct{}
)

func (killed) facts() haltFacts {
	return haltFacts{
		kind: "kill", summary: "SIGKILL to the targets, later a restart with their data", targets: "leader",
		injectVerb: "kill", inject: applyToTargets(cluster.Killer.Kill),
		healVerb: "restart", heal: applyToTargets(cluster.Killer.Restart),
		needs: []cluster.Capability{cluster.CanKill, cluster.CanInspect}, motion: cluster.Stopped,
	}
}

func (terminated) facts() haltFacts {
	is := killed{}.facts()
	is.kind, is.summary = "terminate", "SIGTERM to the targets, which may end in an orderly way, later a restart"
	is.injectVerb, is.inject = "terminate", applyToTargets(cluster.Terminator.Terminate)
	is.needs = append([]cluster.Capability{cluster.CanTerminate}, is.needs...)
	return is
}

func (unpowered) facts() haltFacts {
	is := killed{}.facts()
	is.kind = "power"
	is.summary = "power of the targets cut, which loses what is not synced, later a restart"
	is.targets = "all"
	is.injectVerb, is.inject = "cut the power of", applyToTargets(cluster.PowerCutter.CutPower)
	is.needs = []cluster.Capability{cluster.CanCutPower, cluster.CanKill, cluster.CanInspect, cluster.CanTestDisks}
	return is
}

func (frozen) facts() haltFacts {
	return haltFacts{
		kind: "pause", summary: "SIGSTOP to the targets, later SIGCONT", targets: "[n1, n2]",
		injectVerb: "pause", inject: applyToTargets(cluster.Pauser.Pause),
		healVerb: "resume", heal: applyToTargets(cluster.Pauser.Resume),
		needs: []cluster.Capability{cluster.CanPause, cluster.CanInspect}, motion: cluster.Frozen,
	}
}

// applyToTargets turns a method such as cluster.Killer.Kill into a function that takes any cluster and a
// fault's targets. That function looks up the interface C in the cluster, and calls the method on the target
// nodes. Methods of different interfaces thus get the same type, and fit in the fields of haltFacts.
func applyToTargets[C any](
	act func(C, context.Context, ...history.NodeID) error,
) func(context.Context, cluster.Cluster, string, Targets) error {
	return func(ctx context.Context, c cluster.Cluster, what string, t Targets) error {
		return Hit(ctx, c, what, act, t)
	}
}

func haltKind[H haltMethod]() Kind {
	is := Halt[H]{}.facts()
	return Describe[Halt[H]](Kind{
		Summary:    is.summary,
		Example:    fmt.Sprintf("{at: 3s, for: 2s, fault: %s, targets: %s}", is.kind, is.targets),
		Parameters: []Parameter{TargetsParameter(AnySpec...)},
		Draw:       func(d *Draws) Fault { return Halt[H]{d.Targets()} },
	})
}

func (Halt[H]) facts() haltFacts {
	var h H
	return h.facts()
}

// Kind returns the fault's name, such as "kill".
func (f Halt[H]) Kind() string { return f.facts().kind }

// String describes the fault, as in "kill n1, n4". Before Bind picks the nodes, it may say "kill leader".
func (f Halt[H]) String() string { return f.facts().injectVerb + " " + f.Targets.String() }

func (f Halt[H]) Bind(v View) (Fault, error) {
	if f.facts().motion == cluster.Stopped {
		return bindTargets(&f, &f.Targets, Targets.bindForCrash, v)
	}
	return bindTargets(&f, &f.Targets, Targets.Bind, v)
}

// bindForCrash is like [Targets.Bind], but accepts a node with a crashable disk if t leaves no choice about that node. It
// never draws one: a schedule that stalls a follower and kills a follower means two nodes.
func (t Targets) bindForCrash(v View) (Targets, error) {
	spec, _ := t.Spec.CutRole()
	_, repeatsStep := spec.ReferencedStep()

	var denoted []history.NodeID
	switch {
	case spec == "", spec == Trigger, repeatsStep, spec == Followers, spec.beforeBut() == All:
		denoted = v.Nodes
	case spec == Leader, spec == LeaderAndFollower, spec == LeaderInMinority:
		denoted = []history.NodeID{v.Leader}
	}

	v.Held = slices.Clone(v.Held)
	for i, d := range v.Held {
		if d.isCrashable {
			v.Held[i].Nodes = OtherNodes(d.Nodes, denoted)
		}
	}
	return t.Bind(v)
}

// Needs implements [Fault]. The cluster must be able to stop the targets, bring them back and inspect their
// processes.
func (f Halt[H]) Needs() []cluster.Capability { return f.facts().needs }

// Inject stops the targets.
func (f Halt[H]) Inject(ctx context.Context, c cluster.Cluster) error {
	return f.facts().inject(ctx, c, f.String(), f.Targets)
}

// Heal resumes or restarts the targets. Restarted nodes are serving when it returns.
func (f Halt[H]) Heal(ctx context.Context, c cluster.Cluster) error {
	return f.facts().heal(ctx, c, f.facts().healVerb+" "+f.Targets.String(), f.Targets)
}

// Probe checks that the targets' processes are stopped or running, as want requires.
func (f Halt[H]) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	motion := cluster.Running
	if want == Active {
		motion = f.facts().motion
	}
	saw, err := probeProcesses(ctx, c, motion, f.Targets.Names)
	if _, power := any(f).(Power); !power || err != nil || want == Healed {
		return saw, err
	}
	// This fault is a power cut, which affects the disks too. Check that they lost only data that was not
	// synced.
	lost, err := probeDisks(ctx, c, f.Targets.Names,
		func(disks cluster.DiskTester, n history.NodeID) (string, bool, error) {
			is, err := disks.ReadDisk(ctx, n)
			return is.Lost, is.LossErr == nil, err
		}, want)
	return saw + "; " + lost, err
}

func (f Halt[H]) Damage() Damage { return Damage{Nodes: f.Targets.Names, Whole: true} }

func (f Halt[H]) Check() error { return f.Targets.Check() }

// EndsProcesses reports whether f is a [Kill], a [Terminate] or a [Power]. These end the processes of their targets as they
// are injected, whereas a [Crash] waits for its crash point.
func EndsProcesses(f Fault) bool {
	switch f.(type) {
	case Kill, Terminate, Power:
		return true
	default:
		return false
	}
}
