package nemesis

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// This file draws the schedules of the profile "mixed", which is meant for hundreds of simulated runs. Each schedule has
// only a few kinds of fault, or only scenes (swarm testing). A schedule with everything at once would keep the store
// down, and would seldom repeat the two faults that a bug needs.

// MixedProfile is the name of the mix that a Go store gets on virtual time if the user chooses no faults.
const MixedProfile = "mixed"

// mixedKinds lists the kinds that are shuffled for each schedule. Only [Survivable] faults are then drawn from them, so
// never a wrong clock. Changing the list changes the schedule of every seed.
var mixedKinds = []string{
	"kill", "pause", "partition", "delay", "reset", "clock", "disk", "power", "terminate", "member", "transfer", "stall",
}

// crashPointScene is played as often as crashPointWeight other scenes, because it has many variants.
var crashPointScene = scene{
	id: "crash point", kinds: []string{"crash"},
	steps: func(d *Draws, startDelay Event, _ int) Schedule {
		f := Crash{Targets: everyNode, When: crashSides[d.Rand.IntN(2)], Power: d.Rand.IntN(2) == 0}
		f.Count = 1 + d.Rand.IntN(20)
		if d.Rand.IntN(3) == 0 {
			f.Down = d.Milliseconds(50, 200)
		}
		return Schedule{{After: Events{startDelay, Write}, For: d.drawShortHold(), Fault: f}}
	},
}

// A single node has no protocol to attack, only its disk, so it gets more crash points.
const crashPointWeight, singleNodeCrashPointWeight = 3, 12

// planMixed draws a schedule of scenes, or one of random faults, with equal probability. In half of the schedules, half
// of the faults meet a burst of load.
func planMixed(rng *rand.Rand, p Profile) (Schedule, error) {
	s, err := drawScenesOrFaults(rng, p)
	if rng.IntN(2) == 0 {
		for i, step := range s {
			if step.Load == "" && step.For > 0 && rng.IntN(2) == 0 {
				s[i].Load = Burst
			}
		}
	}
	return s, err
}

func drawScenesOrFaults(rng *rand.Rand, p Profile) (Schedule, error) {
	if rng.IntN(2) == 0 {
		weight := crashPointWeight
		if len(p.Nodes) == 1 {
			weight = singleNodeCrashPointWeight
		}
		all := slices.Concat(scenes, slices.Repeat([]scene{crashPointScene}, weight))
		if s, err := (Mix{Name: MixedProfile, scenes: all}).planScenes(rng, p); err == nil {
			return s, nil
		}
	}
	kinds := drawKinds(rng, p)
	if len(kinds) == 0 {
		return nil, errors.New("none of the faults of profile mixed is available")
	}
	return drawWaves(rng, p, kinds), nil
}

// drawWaves draws faults that overlap at random. They come in waves, with a lull after each. Without lulls, a dense
// schedule keeps a correct store down from its first fault on, and the later ones find no new writes to harm.
func drawWaves(rng *rand.Rand, p Profile, kinds Table) Schedule {
	d := p.sceneDraws(rng)
	hold := max(p.Hold, DefaultHold)
	gapMax := p.meanSpacing(hold<<rng.IntN(3)/2, 2)
	waveTime := min(3*hold, p.Duration/3) // a wave that is this long gets no further fault
	lull := 3 * hold / 2
	var s Schedule
	var waveStart, waveEnd time.Duration
	kindEnds := map[string]time.Duration{} // a fault may have to wait for the previous one of its kind
	for at := min(warmUpMax, p.Duration/10); at < p.Duration; {
		step := Step{At: at.Truncate(planRounding), Fault: drawSurvivable(d, p, kinds[rng.IntN(len(kinds))])}
		if !step.Fault.Damage().Momentary {
			step.For = time.Duration(d.Milliseconds(100, int(2*hold/time.Millisecond)))
		}
		if len(s) == 0 || at >= waveEnd+lull {
			waveStart = at
		}
		s = append(s, step)
		kind := step.Fault.Kind()
		kindEnds[kind] = max(at, kindEnds[kind]) + step.For
		waveEnd = max(waveEnd, kindEnds[kind])
		at += time.Duration(rng.Int64N(int64(2 * gapMax)))
		if waveEnd-waveStart >= waveTime {
			at = max(at, waveEnd+lull)
		}
	}
	return s
}

// drawKinds returns up to three of the possible kinds of fault. Half of the results also hold stalls, as often as the
// other kinds together, because stalls reach the bugs that real nodes hardly ever show.
func drawKinds(rng *rand.Rand, p Profile) Table {
	possible := slices.DeleteFunc(slices.Clone(p.Kinds), func(k Kind) bool {
		return !slices.Contains(mixedKinds, k.Name()) || k.isDefined() || p.lacks(k) != nil
	})
	var kinds Table
	for _, i := range rng.Perm(len(possible)) {
		if hasSurvivableFaults(possible[i]) {
			kinds = append(kinds, possible[i])
		}
	}
	kinds = kinds[:min(len(kinds), 1+rng.IntN(3))]
	if stall, err := possible.Named(stallKind.Name()); err == nil && rng.IntN(2) == 0 {
		kinds = append(kinds, slices.Repeat(Table{stall}, len(kinds))...)
	}
	return kinds
}

func hasSurvivableFaults(k Kind) bool {
	_, isDisk := k.zero.(Disk) // it depends on the trouble
	return isDisk || Survivable(k.zero)
}

// drawSurvivable draws a [Survivable] fault of kind k that can find its targets on p's cluster.
func drawSurvivable(d *Draws, p Profile, k Kind) Fault {
	knowsLeader := p.Offers == nil || p.Offers.Lacks(cluster.CanTellStatus) == nil
	for {
		f := k.Draw(d)
		if !Survivable(f) {
			continue
		}
		if knowsLeader {
			return f
		}
		v := p.view()
		v.Rand, v.Leader = d.Rand, v.leaderNodes()[d.Rand.IntN(len(v.leaderNodes()))]
		bound, _ := f.Bind(v) // if it cannot be bound now, the run reports it as missed
		return cmp.Or(bound, f)
	}
}
