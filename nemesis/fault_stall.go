package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"senkei/harness/cluster"
	"senkei/history"
)

// Stall is a fault that stops single goroutines of its targets, while their other goroutines go on. It stretches the
// races inside a node from microseconds to seconds. Only a simulation can inject it.
type Stall struct {
	Targets Targets `yaml:"targets" json:"targets"`
	// OneIn sets how many goroutines stop: whenever one wakes up, it stops with a chance of 1 in OneIn.
	OneIn int `yaml:"one-in,omitempty" json:"one_in,omitempty"`
	// Locks makes OneIn choose among functions instead. A goroutine stops before it takes a lock in one of those. Code
	// that seldom runs is then hit as often as a busy loop.
	Locks bool `yaml:"locks,omitempty" json:"locks,omitempty"`
	// Function, in place of OneIn, stops every goroutine that makes an operation in the named function; see
	// [cluster.Trapper].
	Function string `yaml:"function,omitempty" json:"function,omitempty"`
}

// The range of Stall.OneIn.
const StallOneInMin, stallOneInMax = 2, 10_000

var stallKind = Describe[Stall](Kind{
	Summary: "single goroutines stopped, while the other goroutines of the targets go on",
	Example: "{at: 3s, for: 2s, fault: stall, targets: leader, one-in: 10}",
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"one-in", "a goroutine that wakes up stops with a chance of one in this number",
			fmt.Sprint(StallOneInMin, " to ", stallOneInMax)},
		{"locks", "choose among functions instead, and stop every goroutine that is about to take a lock in them", "true or false"},
		{"function", "in place of one-in: stop every goroutine at its next lock, channel, go statement or system call " +
			"in this function", "a name such as applySnapshot or store.Compact"},
	},
	Draw: func(d *Draws) Fault {
		f := Stall{Targets: Targets{Spec: Leader}, OneIn: StallOneInMin + d.Rand.IntN(4<<d.Rand.IntN(6))}
		if d.Rand.IntN(3) == 0 { // a leader does the most things at once, so it gets the other two thirds
			f.Targets = d.Targets()
		}
		return f
	},
})

// Kind returns "stall".
func (Stall) Kind() string { return "stall" }

// String returns for instance "stall: n1, one goroutine in 10".
func (f Stall) String() string {
	if f.Function != "" {
		return fmt.Sprintf("stall: %s, in %s", f.Targets, f.Function)
	}
	if f.Locks {
		return fmt.Sprintf("stall: %s, at the locks of one function in %d", f.Targets, f.OneIn)
	}
	return fmt.Sprintf("stall: %s, one goroutine in %d", f.Targets, f.OneIn)
}

// Bind implements [Fault]. A node can have one random stall at a time, and one in each function.
func (f Stall) Bind(v View) (Fault, error) {
	stalledAlike := func(d Damage) []history.NodeID {
		if d.stalledFunction != f.Function {
			return nil
		}
		return d.Stalled
	}
	return bindTargets(&f, &f.Targets, Targets.Bind, v.excluding(stalledAlike))
}

// Needs implements [Fault].
func (f Stall) Needs() []cluster.Capability {
	if f.Function != "" {
		return []cluster.Capability{cluster.CanTrap}
	}
	return []cluster.Capability{cluster.CanStall, cluster.CanInspect}
}

// Inject begins to stop goroutines.
func (f Stall) Inject(ctx context.Context, c cluster.Cluster) error {
	if f.Function != "" {
		return f.applyToFunction(ctx, c, f.String(), cluster.Trapper.StallFunction)
	}
	if !f.Locks {
		return f.apply(ctx, c, f.String(), f.OneIn)
	}
	return Hit(ctx, c, f.String(), func(staller cluster.LockStaller, ctx context.Context, nodes ...history.NodeID) error {
		return staller.StallAtLocks(ctx, f.OneIn, nodes...)
	}, f.Targets)
}

// Heal lets the stopped goroutines go on.
func (f Stall) Heal(ctx context.Context, c cluster.Cluster) error {
	if f.Function != "" {
		return f.applyToFunction(ctx, c, "heal "+f.String(), cluster.Trapper.ResumeFunction)
	}
	return f.apply(ctx, c, "heal "+f.String(), 0)
}

func (f Stall) applyToFunction(
	ctx context.Context, c cluster.Cluster, what string,
	act func(cluster.Trapper, context.Context, string, ...history.NodeID) error,
) error {
	return Hit(ctx, c, what, func(trapper cluster.Trapper, ctx context.Context, nodes ...history.NodeID) error {
		return act(trapper, ctx, f.Function, nodes...)
	}, f.Targets)
}

func (f Stall) apply(ctx context.Context, c cluster.Cluster, what string, oneIn int) error {
	return Hit(ctx, c, what, func(staller cluster.Staller, ctx context.Context, nodes ...history.NodeID) error {
		return staller.Stall(ctx, oneIn, nodes...)
	}, f.Targets)
}

// Probe checks that the targets' goroutines are subject to stalls, or no longer are.
func (f Stall) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	if f.Function != "" {
		return f.probeFunction(c, want)
	}
	return inspectAll(ctx, c, f.Targets.Names, func(state cluster.NodeState) (string, bool) {
		if state.StallOneIn == 0 {
			return "stalls no goroutine", want == Healed
		}
		if f.Locks {
			return fmt.Sprintf("stalls one function in %d", state.StallOneIn), want == Active
		}
		return fmt.Sprintf("stalls one goroutine in %d", state.StallOneIn), want == Active
	}, want.choose("stalls", "none"))
}

func (f Stall) probeFunction(c cluster.Cluster, want FaultState) (string, error) {
	trapper, err := cluster.As[cluster.Trapper](c)
	if err != nil {
		return "", err
	}
	return probeAll(f.Targets.Names, want.choose("stalls", "none"), func(n history.NodeID) (string, bool, error) {
		if inForce, _ := trapper.FunctionStall(n, f.Function); inForce {
			return fmt.Sprintf("%s stalls goroutines in %s", n, f.Function), want == Active, nil
		}
		return fmt.Sprintf("%s stalls no goroutine in %s", n, f.Function), want == Healed, nil
	})
}

// Damage implements [Fault]. Other faults may still hit the targets.
func (f Stall) Damage() Damage { return Damage{Stalled: f.Targets.Names, stalledFunction: f.Function} }

// Check implements [Fault].
func (f Stall) Check() error {
	if f.Function != "" && (f.OneIn != 0 || f.Locks) {
		return errors.New("function: it stops every goroutine in that function: omit `one-in` and `locks`")
	}
	if f.Function != "" {
		return cmp.Or(checkFunctionName(f.Function), f.Targets.Check())
	}
	if f.OneIn < StallOneInMin || f.OneIn > stallOneInMax {
		return fmt.Errorf("one-in: %d is not %d to %d", f.OneIn, StallOneInMin, stallOneInMax)
	}
	return f.Targets.Check()
}
