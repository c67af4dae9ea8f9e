package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// Clock is a fault that skews the clocks of its targets. Exactly one of Jump and Rate is set.
type Clock struct {
	Targets Targets `yaml:"targets" json:"targets"`
	// Jump moves the clocks forward by up to 24 h. A negative value moves them back.
	//
	// Without Strobe, the jump is permanent. There is nothing to heal, so the schedule step has a duration of
	// 0.
	Jump Duration `yaml:"jump,omitempty" json:"jump,omitempty"`
	// Strobe, if set, makes the clocks jump back and forth by the amount in Jump. They jump once per Strobe
	// interval, until the fault is healed.
	Strobe Duration `yaml:"strobe,omitempty" json:"strobe,omitempty"`
	// Rate is the clocks' speed as a percentage of true speed, from 1 to 1000. Healing restores the true speed, but the
	// clocks keep the offset that they have accumulated.
	Rate int `yaml:"rate,omitempty" json:"rate,omitempty"`
}

// The highest clock rate, in percent, and the range of strobe periods that a schedule may ask for.
const (
	ClockRateMax = 1000
	strobeMin    = time.Millisecond
	strobeMax    = time.Minute
)

var clockKind = Describe[Clock](Kind{
	Summary: "clocks wrong: they jump, or run too fast or too slow",
	Example: "{at: 3s, for: 2s, fault: clock, targets: leader, rate: 80}",
	More: []string{
		"{at: 3s, for: 0s, fault: clock, targets: leader, jump: 1h}",
		"{at: 3s, for: 2s, fault: clock, targets: leader, jump: 1s, strobe: 200ms}",
	},
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"jump", "by how much the clocks jump ahead or, negative, back; the step holds for 0s",
			"-24h to 24h, without a rate"},
		{"strobe", "the time until each jump is undone, and until it is repeated", "1ms to 1m0s, with a jump"},
		{"rate", "the speed of the clocks, in percent of true speed", "1 to 1000 other than 100, without a jump"},
	},
	Draw: drawClock,
})

// drawClock draws either a jump or a rate change, with equal probability.
//
// The skew is far larger than the error of a well-maintained clock. A store that confirms each read with a
// round of messages must tolerate it all the same, because its correctness does not depend on clocks.
func drawClock(d *Draws) Fault {
	f := Clock{Targets: d.Targets()}
	if d.Rand.IntN(2) == 0 {
		rates := []int{20, 50, 80, 95, 105, 125, 200, 500}
		f.Rate = rates[d.Rand.IntN(len(rates))]
		return f
	}
	f.Jump = d.Milliseconds(50, 5000)
	if d.Rand.IntN(2) == 0 {
		f.Jump = -f.Jump
	}
	return f
}

func (Clock) Kind() string { return "clock" }

// String returns for instance "clock: n1, n4 at 80% of true speed".
func (f Clock) String() string {
	switch {
	case f.Strobe != 0:
		return fmt.Sprintf("clock: %s put ahead by %s and back every %s", f.Targets, f.Jump, f.Strobe)
	case f.Rate != 0:
		return fmt.Sprintf("clock: %s at %d%% of true speed", f.Targets, f.Rate)
	case f.Jump < 0:
		return fmt.Sprintf("clock: %s put back by %s", f.Targets, -time.Duration(f.Jump))
	default:
		return fmt.Sprintf("clock: %s put ahead by %s", f.Targets, time.Duration(f.Jump))
	}
}

func (f Clock) Bind(v View) (Fault, error) {
	return bindTargets(&f, &f.Targets, Targets.Bind, v.excluding(func(d Damage) []history.NodeID { return d.Clocks }))
}

// Needs implements [Fault]. The cluster must be able to set and read the nodes' clocks.
func (Clock) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanSetClocks, cluster.CanReadClocks}
}

// Inject skews the clocks.
//
// For a one-time jump, Inject also checks that each clock moved by the right amount, by reading the clock
// before and after the jump. [Clock.Probe] cannot make this check. It sees a clock only afterwards, and so
// cannot tell this jump apart from earlier ones.
func (f Clock) Inject(ctx context.Context, c cluster.Cluster) error {
	switch {
	case f.Strobe != 0:
		return f.strobe(ctx, c, f.String(), f.Strobe)
	case f.Rate != 0:
		return f.rate(ctx, c, f.String(), f.Rate)
	}
	return Hit(ctx, c, f.String(), func(clocks cluster.Clocks, ctx context.Context, nodes ...history.NodeID) error {
		// Jump even if a clock cannot be read, because this jump may be the one that restores it.
		before, readErr := readClocks(ctx, c, nodes)
		if ctx.Err() != nil {
			return cmp.Or(readErr, ctx.Err())
		}
		if err := cmp.Or(clocks.Jump(ctx, time.Duration(f.Jump), nodes...), readErr); err != nil {
			return err
		}

		after, err := readClocks(ctx, c, nodes)
		for i, n := range nodes {
			if err == nil && (after[i].Ahead-before[i].Ahead-time.Duration(f.Jump)).Abs() > time.Millisecond {
				err = fmt.Errorf("the clock of %s jumped by %s", n, after[i].Ahead-before[i].Ahead)
			}
		}
		return err
	}, f.Targets)
}

func readClocks(ctx context.Context, c cluster.Cluster, nodes []history.NodeID) ([]cluster.ClockReading, error) {
	reader, err := cluster.As[cluster.ClockReader](c)
	if err != nil {
		return nil, err
	}
	all := make([]cluster.ClockReading, len(nodes))
	for i, n := range nodes {
		all[i], err = reader.ReadClock(ctx, n)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Probe reads the targets' clocks to see whether the fault is in force. If the fault changes the clocks' speed
// (f.Rate), Probe checks that speed. If the fault makes the clocks jump back and forth (f.Strobe), Probe checks
// for those jumps. It does not check a one-time jump, which [Clock.Inject] has already verified.
func (f Clock) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	reader, err := cluster.As[cluster.ClockReader](c)
	if err != nil {
		return "", err
	}
	return probeAll(f.Targets.Names, f.String(), func(n history.NodeID) (string, bool, error) {
		r, err := reader.ReadClock(ctx, n)
		text := fmt.Sprintf("%s is %s ahead at %d%% of true speed", n, r.Ahead.Round(time.Millisecond), r.Rate)
		if r.Strobe != 0 {
			text += fmt.Sprintf(", again and again by another %s", r.Strobe)
		}
		switch {
		case f.Strobe != 0:
			return text, (r.Strobe == time.Duration(f.Jump)) == bool(want), err
		case f.Rate != 0:
			return text, (r.Rate == f.Rate) == bool(want), err
		default:
			return text, true, err
		}
	})
}

// Heal stops the repeated jumps (for Strobe), or returns the clocks to true speed (for Rate). It does not
// undo a one-time jump.
func (f Clock) Heal(ctx context.Context, c cluster.Cluster) error {
	switch {
	case f.Strobe != 0:
		return f.strobe(ctx, c, "heal "+f.String(), 0)
	case f.Rate == 0:
		return nil
	}
	return f.rate(ctx, c, "heal "+f.String(), 100)
}

func (f Clock) rate(ctx context.Context, c cluster.Cluster, what string, percent int) error {
	set := func(clocks cluster.Clocks, ctx context.Context, nodes ...history.NodeID) error {
		return clocks.Rate(ctx, percent, nodes...)
	}
	return Hit(ctx, c, what, set, f.Targets)
}

func (f Clock) strobe(ctx context.Context, c cluster.Cluster, what string, period Duration) error {
	set := func(clocks cluster.Clocks, ctx context.Context, nodes ...history.NodeID) error {
		return clocks.Strobe(ctx, time.Duration(f.Jump), time.Duration(period), nodes...)
	}
	return Hit(ctx, c, what, set, f.Targets)
}

// Damage implements [Fault]. It reports that the targets' clocks are skewed, so that a second clock fault will
// not choose the same nodes. Other kinds of fault may still choose them, because the nodes keep running.
func (f Clock) Damage() Damage {
	return Damage{Clocks: f.Targets.Names, Momentary: f.Jump != 0 && f.Strobe == 0}
}

func (f Clock) Check() error {
	validStrobe := f.Jump != 0 && f.Strobe >= Duration(strobeMin) && f.Strobe <= Duration(strobeMax)
	switch {
	case (f.Jump == 0) == (f.Rate == 0):
		return errors.New("clock takes either a jump, such as 500ms or -2s, or a rate in percent, such as 80")
	case f.Strobe != 0 && !validStrobe:
		return fmt.Errorf("strobe takes a jump, and a time from %s to %s", strobeMin, strobeMax)
	case f.Jump > Duration(TimeMax) || f.Jump < -Duration(TimeMax):
		return fmt.Errorf("jump: %s is not between -%s and %s", f.Jump, TimeMax, TimeMax)
	case f.Rate < 0 || f.Rate > ClockRateMax || f.Rate == 100:
		return fmt.Errorf("rate: %d is not a percentage from 1 to %d other than 100, the true speed", f.Rate, ClockRateMax)
	}
	return f.Targets.Check()
}
