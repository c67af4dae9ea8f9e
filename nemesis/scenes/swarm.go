package scenes

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/nemesis"
)

// This file draws the schedules of the profile "mixed", which is meant for hundreds of simulated runs. Each schedule has
// only a few kinds of fault, or only scenes (swarm testing). A schedule with everything at once would keep the store
// down, and would seldom repeat the two faults that a bug needs.

// MixedProfile is the name of the mix that a Go store gets on virtual time if the user chooses no faults.
const MixedProfile = "mixed"

// mixedKinds lists the kinds that are shuffled for each schedule. Only [nemesis.Survivable] faults are then drawn from
// them, so never a wrong clock. Changing the list changes the schedule of every seed.
var mixedKinds = []string{
	"kill", "pause", "partition", "delay", "reset", "clock", "disk", "power", "terminate", "member", "transfer", "stall",
}

// burstsMax bounds the bursts of load that a schedule adds to its faults. Each costs as much as a whole quiet run.
const burstsMax = 3

// planMixed draws a schedule. In a quarter of the schedules, a few faults meet a burst of load.
func planMixed(rng *rand.Rand, p nemesis.Profile) (nemesis.Schedule, error) {
	s, err := drawScenesOrFaults(newDraws(p, rng), p)
	if rng.IntN(4) == 0 {
		for _, i := range rng.Perm(len(s))[:min(len(s)/2, burstsMax)] {
			if step := s[i]; step.Fault != nil && step.Load == "" && step.For > 0 {
				s[i].Load = nemesis.Burst
			}
		}
	}
	return s, err
}

func drawScenesOrFaults(d *draws, p nemesis.Profile) (nemesis.Schedule, error) {
	kinds := drawKinds(d.Rand, p)
	if len(kinds) > 0 && p.MajorityServes && p.Duration >= OutageRunTime(p.Recover) && d.Rand.IntN(4) > 0 {
		return planLastingOutage(d, p, kinds), nil
	}
	t := drawTheme(d, p)
	s := drawBackground(d, p, t.slowDiskPercent)
	if t.scenes != nil {
		if s, err := (Mix{Name: MixedProfile, scenes: t.scenes}).planScenes(d.Rand, p, s); err == nil {
			return s, nil
		}
	}
	if len(kinds) == 0 {
		return nil, errors.New("none of the faults of profile mixed is available")
	}
	if d.Rand.IntN(4) == 0 {
		// A store that needs all its nodes must still get time to serve, and must not seem to hang.
		outage := min(p.Duration, cmp.Or(p.Recover, p.Duration)) / 2
		s = append(s, drawOutage(d, p, p.WarmUp()+outage)...)
	}
	return append(s, drawWaves(d, p, kinds)...), nil
}

// A theme is the part of a store that one schedule attacks.
type theme struct {
	scenes []scene // nil for random faults
	// slowDiskPercent is the chance of slow disks. They widen the races between writes and the work in the background.
	slowDiskPercent int
}

// drawTheme chooses among random faults, the protocol, crash points, recoveries, stalls and maintenance requests.
func drawTheme(d *draws, p nemesis.Profile) theme {
	random := theme{nil, 15}
	protocol := theme{protocolScenes, 15}
	crashes := theme{[]scene{crashPointScene}, 60}
	recovery := theme{[]scene{interruptedStartScene, recoveryScene, forgottenFollowerScene}, 30}
	themes := []theme{random, random, protocol, crashes, recovery}
	if len(p.Nodes) > 1 && p.KnowsLeader() { // most scenes of the protocol aim at a leader
		stalledLeader := theme{[]scene{stalledLeaderScene}, 15}
		themes = append(themes, protocol, protocol, stalledLeader)
	} else {
		themes = append(themes, crashes)
	}
	if stallScene.lacks(p) == nil {
		stall := theme{[]scene{stallScene}, 15}
		themes = append(themes, stall, stall)
	}
	if requests := maintenanceKinds(p); len(requests) > 0 && d.Rand.IntN(3) == 0 {
		return theme{drawMaintenanceScenes(d, requests), 0} // these scenes slow a disk by themselves
	}
	return themes[d.Rand.IntN(len(themes))]
}

// drawMaintenanceScenes returns the scenes of up to requestsMax of the requests.
//
// Whether such a scene can show a bug depends mostly on the settings of the run, such as how soon the store takes a
// snapshot. So one play under each of three settings is worth more than three plays under one.
func drawMaintenanceScenes(d *draws, requests nemesis.Table) (scenes []scene) {
	const requestsMax = 3
	var chosen nemesis.Table
	for _, i := range d.Rand.Perm(len(requests))[:min(len(requests), requestsMax)] {
		chosen = append(chosen, requests[i])
	}

	for _, k := range chosen {
		for _, s := range scenesOf(k) {
			scenes = append(scenes, s.withOtherRequests(chosen))
		}
	}
	return scenes
}

// drawWaves draws faults that overlap at random. They come in waves, with a lull after each. Without lulls, a dense
// schedule keeps a correct store down from its first fault on, and the later ones find no new writes to harm.
func drawWaves(d *draws, p nemesis.Profile, kinds nemesis.Table) nemesis.Schedule {
	rng := d.Rand
	hold := max(p.Hold, nemesis.DefaultHold)
	gapMax := p.MeanSpacing(hold<<rng.IntN(3)/2, 2)
	waveTime := min(3*hold, p.Duration/3) // a wave that is this long gets no further fault
	lull := 3 * hold / 2
	var s nemesis.Schedule
	var waveStart, waveEnd time.Duration
	kindEnds := map[string]time.Duration{} // a fault may have to wait for the previous one of its kind
	for at := p.WarmUp(); at < p.Duration; {
		step := nemesis.Step{At: at.Truncate(nemesis.TimePrecision), Fault: drawSurvivable(d, p, kinds[rng.IntN(len(kinds))])}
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
func drawKinds(rng *rand.Rand, p nemesis.Profile) nemesis.Table {
	possible := slices.DeleteFunc(slices.Clone(p.Kinds), func(k nemesis.Kind) bool {
		return !slices.Contains(mixedKinds, k.Name()) || !p.Has(k.Name()) || k.IsRequest()
	})
	possible = append(possible, maintenanceKinds(p)...)
	var kinds nemesis.Table
	for _, i := range rng.Perm(len(possible)) {
		if hasSurvivableFaults(possible[i]) {
			kinds = append(kinds, possible[i])
		}
	}
	kinds = kinds[:min(len(kinds), 1+rng.IntN(3))]
	if stall, err := possible.Named("stall"); err == nil && rng.IntN(2) == 0 {
		kinds = append(kinds, slices.Repeat(nemesis.Table{stall}, len(kinds))...)
	}
	return kinds
}

func hasSurvivableFaults(k nemesis.Kind) bool {
	_, isDisk := k.Zero().(nemesis.Disk) // it depends on the trouble
	return isDisk || nemesis.Survivable(k.Zero())
}

// drawSurvivable draws a [nemesis.Survivable] fault of kind k that can find its targets on p's cluster.
func drawSurvivable(d *draws, p nemesis.Profile, k nemesis.Kind) nemesis.Fault {
	for {
		f := k.Draw(d.Draws)
		if !nemesis.Survivable(f) {
			continue
		}
		if p.KnowsLeader() {
			return f
		}
		v := p.View()
		v.Rand, v.Leader = d.Rand, v.LeaderNodes()[d.Rand.IntN(len(v.LeaderNodes()))]
		bound, _ := f.Bind(v) // if it cannot be bound now, the run reports it as missed
		return cmp.Or(bound, f)
	}
}
