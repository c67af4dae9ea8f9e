package nemesis

import (
	"context"
	"fmt"

	"senkei/harness/cluster"
	"senkei/history"
)

// Stall is a fault that stops single goroutines of its targets, while their other goroutines go on. It stretches the
// races inside a node from microseconds to seconds. Only a simulation can inject it.
type Stall struct {
	Targets Targets `yaml:"targets" json:"targets"`
	// OneIn sets how many goroutines stop: whenever one wakes up, it stops with a chance of 1 in OneIn.
	OneIn int `yaml:"one-in" json:"one_in"`
	// Locks makes OneIn choose among functions instead. A goroutine stops before it takes a lock in one of those. Code
	// that seldom runs is then hit as often as a busy loop.
	Locks bool `yaml:"locks,omitempty" json:"locks,omitempty"`
}

const stallOneInMin, stallOneInMax = 2, 10_000

var stallKind = Describe[Stall](Kind{
	Summary: "single goroutines stopped, while the other goroutines of the targets go on",
	Example: "{at: 3s, for: 2s, fault: stall, targets: leader, one-in: 10}",
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"one-in", "a goroutine that wakes up stops with a chance of one in this number",
			fmt.Sprint(stallOneInMin, " to ", stallOneInMax)},
		{"locks", "choose among functions instead, and stop every goroutine that is about to take a lock in them", "true or false"},
	},
	Draw: func(d *Draws) Fault {
		f := Stall{Targets: leader, OneIn: stallOneInMin + d.Rand.IntN(4<<d.Rand.IntN(6))}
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
	if f.Locks {
		return fmt.Sprintf("stall: %s, at the locks of one function in %d", f.Targets, f.OneIn)
	}
	return fmt.Sprintf("stall: %s, one goroutine in %d", f.Targets, f.OneIn)
}

// Bind implements [Fault].
func (f Stall) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.Bind, v.excluding(func(d Damage) []history.NodeID { return d.Stalled }))
}

// Needs implements [Fault].
func (Stall) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanStall, cluster.CanInspect}
}

// Inject begins to stop goroutines.
func (f Stall) Inject(ctx context.Context, c cluster.Cluster) error {
	if !f.Locks {
		return f.apply(ctx, c, f.String(), f.OneIn)
	}
	return Hit(ctx, c, f.String(), func(staller cluster.LockStaller, ctx context.Context, nodes ...history.NodeID) error {
		return staller.StallAtLocks(ctx, f.OneIn, nodes...)
	}, f.Targets)
}

// Heal lets the stopped goroutines go on.
func (f Stall) Heal(ctx context.Context, c cluster.Cluster) error {
	return f.apply(ctx, c, "heal "+f.String(), 0)
}

func (f Stall) apply(ctx context.Context, c cluster.Cluster, what string, oneIn int) error {
	return Hit(ctx, c, what, func(staller cluster.Staller, ctx context.Context, nodes ...history.NodeID) error {
		return staller.Stall(ctx, oneIn, nodes...)
	}, f.Targets)
}

// Probe checks that the targets' goroutines are subject to stalls, or no longer are.
func (f Stall) Probe(ctx context.Context, c cluster.Cluster, want Wanted) (string, error) {
	return inspectAll(ctx, c, f.Targets.Names, func(state cluster.Condition) (string, bool) {
		if state.StallOneIn == 0 {
			return "stalls no goroutine", want == Healed
		}
		if f.Locks {
			return fmt.Sprintf("stalls one function in %d", state.StallOneIn), want == InForce
		}
		return fmt.Sprintf("stalls one goroutine in %d", state.StallOneIn), want == InForce
	}, want.choose("stalls", "none"))
}

// Damage implements [Fault]. Other faults may still hit the targets.
func (f Stall) Damage() Damage { return Damage{Stalled: f.Targets.Names} }

// Check implements [Fault].
func (f Stall) Check() error {
	if f.OneIn < stallOneInMin || f.OneIn > stallOneInMax {
		return fmt.Errorf("one-in: %d is not %d to %d", f.OneIn, stallOneInMin, stallOneInMax)
	}
	return f.Targets.Check()
}
