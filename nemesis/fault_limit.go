package nemesis

import (
	"context"
	"fmt"

	"senkei/harness/cluster"
	"senkei/history"
)

// CPU is a fault that throttles its targets to a fraction of one processor.
type CPU struct {
	Targets Targets `yaml:"targets" json:"targets"`
	Percent int     `yaml:"percent" json:"percent"` // of one processor, 1 to 90
}

// Memory is a fault that limits the memory of its targets. The kernel kills a process that exceeds the limit. Healing
// restarts such a process.
type Memory struct {
	Targets Targets `yaml:"targets" json:"targets"`
	MiB     int     `yaml:"mib" json:"mib"` // 6 to 1,000,000
}

// The limits that a schedule may ask for, in percent of a processor and in MiB. memoryMin is the smallest limit that
// Docker accepts. memoryMax is just below 1 TiB, which the Docker runtime uses to mean no limit.
const (
	CPUPercentMax = 90
	memoryMin     = 6
	memoryMax     = 1_000_000
)

var cpuKind = Describe[CPU](Kind{
	Summary: "the targets slow, with a share of one processor",
	Example: "{at: 3s, for: 2s, fault: cpu, targets: leader, percent: 20}",
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"percent", "the share of one processor that each process has", "1 to 90"},
	},
	Draw: func(d *Draws) Fault { return CPU{d.Targets(), []int{5, 10, 20, 50}[d.Rand.IntN(4)]} },
})

var memoryKind = Describe[Memory](Kind{
	Summary: "the targets with little memory, killed by the kernel if they want more, later a restart",
	Example: "{at: 3s, for: 2s, fault: memory, targets: leader, mib: 16}",
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"mib", "the memory that each process has, in MiB", "6 to 1000000"},
	},
	Draw: func(d *Draws) Fault { return Memory{d.Targets(), []int{8, 16, 32, 64}[d.Rand.IntN(4)]} },
})

func (CPU) Kind() string { return "cpu" }

func (Memory) Kind() string { return "memory" }

// String returns for instance "cpu: n1, n4 with 20% of a processor".
func (f CPU) String() string {
	return fmt.Sprintf("cpu: %s with %d%% of a processor", f.Targets, f.Percent)
}

// String returns for instance "memory: n1, n4 with 16 MiB".
func (f Memory) String() string { return fmt.Sprintf("memory: %s with %d MiB", f.Targets, f.MiB) }

func (f CPU) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.Bind, v)
}

func (f Memory) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.Bind, v)
}

// Needs implements [Fault]. The cluster must be able to limit the nodes' CPU and to inspect their processes.
func (CPU) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanSlow, cluster.CanInspect}
}

// Needs implements [Fault]. The cluster must be able to limit the nodes' memory and to inspect their
// processes.
func (Memory) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanLimitMemory, cluster.CanInspect}
}

// Inject limits each target to f.Percent of one processor.
func (f CPU) Inject(ctx context.Context, c cluster.Cluster) error {
	return applyLimits(ctx, c, f.String(), cluster.Limits{CPU: f.Percent}, f.Targets)
}

// Inject limits each target's memory to f.MiB.
func (f Memory) Inject(ctx context.Context, c cluster.Cluster) error {
	return applyLimits(ctx, c, f.String(), cluster.Limits{Memory: f.MiB}, f.Targets)
}

// Heal lifts the limits.
func (f CPU) Heal(ctx context.Context, c cluster.Cluster) error {
	return applyLimits(ctx, c, "heal "+f.String(), cluster.Limits{}, f.Targets)
}

// Heal lifts the memory limits. It restarts any target that the kernel killed, and waits until that target is
// serving again.
func (f Memory) Heal(ctx context.Context, c cluster.Cluster) error {
	return applyLimits(ctx, c, "heal "+f.String(), cluster.Limits{}, f.Targets)
}

func applyLimits(ctx context.Context, c cluster.Cluster, what string, l cluster.Limits, t Targets) error {
	return Hit(ctx, c, what, func(limiter cluster.Limiter, ctx context.Context, nodes ...history.NodeID) error {
		return limiter.Limit(ctx, l, nodes...)
	}, t)
}

// Probe asks the operating system how much of a processor each target may use.
func (f CPU) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	return inspectAll(ctx, c, f.Targets.Names, func(state cluster.NodeState) (string, bool) {
		// The reported CPU limit may be a rough measurement rather than the configured value, so allow a
		// margin.
		limited := state.Limits.CPU > 0 && state.Limits.CPU <= f.Percent+f.Percent/2+5
		text := fmt.Sprintf("is %s with %d%% of a processor", state.State, state.Limits.CPU)
		if state.Limits.CPU == 0 {
			text = fmt.Sprintf("is %s without a limit", state.State)
		}

		// A runtime may throttle a node by freezing it. With a small share, it is then hardly ever seen running.
		isThrottled := limited && state.State == cluster.Frozen
		return text, (state.State == cluster.Running || isThrottled) && limited == bool(want)
	}, fmt.Sprintf("%d%%: %t", f.Percent, want))
}

// Probe asks the operating system for the targets' memory limit, and whether they are alive.
func (f Memory) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	return inspectAll(ctx, c, f.Targets.Names, func(state cluster.NodeState) (string, bool) {
		if state.State == cluster.Stopped {
			return "was killed", want == Active
		}
		limited := state.Limits.Memory == f.MiB
		return fmt.Sprintf("is %s with a limit of %d MiB", state.State, state.Limits.Memory), limited == bool(want)
	}, fmt.Sprintf("%d MiB: %t", f.MiB, want))
}

func (f CPU) Damage() Damage { return Damage{Nodes: f.Targets.Names} }

func (f Memory) Damage() Damage { return Damage{Nodes: f.Targets.Names} }

func (f CPU) Check() error {
	if f.Percent < 1 || f.Percent > CPUPercentMax {
		return fmt.Errorf("percent: %d is not a share of a processor from 1 to %d", f.Percent, CPUPercentMax)
	}
	return f.Targets.Check()
}

func (f Memory) Check() error {
	if f.MiB < memoryMin || f.MiB > memoryMax {
		return fmt.Errorf("mib: %d is not between %d and %d", f.MiB, memoryMin, memoryMax)
	}
	return f.Targets.Check()
}
