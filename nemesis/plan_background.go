package nemesis

import (
	"slices"
	"time"

	"senkei/harness/cluster"
)

// This file draws the background of a "mixed" schedule: conditions that last while other faults come and go. They are
// ordinary steps, so reports name them, and shrinking drops them.

// drawBackground draws the speed of the disks, and maintenance at intervals.
func drawBackground(d *Draws, p Profile, slowDiskPercent int) Schedule {
	var s Schedule
	if d.Rand.IntN(100) < slowDiskPercent && p.has("disk") {
		// A simulated sync takes less than a millisecond. These are the times of network volumes and spinning disks.
		delay := Duration(5 * time.Millisecond << d.Rand.IntN(3))
		s = append(s, Step{For: p.Duration, Fault: Disk{Targets: everyNode, Trouble: cluster.DiskSlow, Delay: delay}})
	}
	for _, k := range p.maintenanceKinds() {
		if d.Rand.IntN(4) == 0 && k.zero.Damage().Momentary {
			period := time.Duration(d.Milliseconds(300, 600)) << d.Rand.IntN(4)
			s = append(s, Step{At: min(period, p.Duration/2), Every: p.meanSpacing(period, 1), Fault: drawSurvivable(d, p, k)})
		}
	}
	return s
}

// OutageRunTime returns the shortest run in which the profile "mixed" tests that a majority serves on its own, for a
// store that has the given time to recover.
func OutageRunTime(recovery time.Duration) time.Duration { return recovery + 25*time.Second }

// drawOutage draws a fault that takes a minority away from the end of the warm-up until the given time. The other nodes
// then have none to spare, and the minority falls far behind.
func drawOutage(d *Draws, p Profile, until time.Duration) Schedule {
	minority := Targets{Spec: Minority}
	faults := []Fault{Kill{minority}, Partition{Shape: Isolate, Targets: minority}, Reset{Route{Targets: minority}}}
	faults = slices.DeleteFunc(faults, func(f Fault) bool { return !p.has(f.Kind()) })
	if d.Nodes < 3 || len(faults) == 0 {
		return nil
	}
	f := faults[d.Rand.IntN(len(faults))]
	return Schedule{{At: p.warmUp(), For: (until - p.warmUp()).Truncate(planRounding), Fault: f}}
}

// planLastingOutage draws a schedule for a store that promises to serve with a majority. A minority stays away to the
// end. The others get faults at first, and must then recover without it.
func planLastingOutage(d *Draws, p Profile, kinds Table) Schedule {
	calm := p.Duration - p.Recover - 5*time.Second // the margin is for faults that come late
	s := drawOutage(d, p, p.Duration)
	early := p
	early.Duration = calm
	for _, step := range drawWaves(d, early, kinds) {
		outlasts := step.end() >= calm || p.CrashStop && StopsForGood(step.Fault)
		if !outlasts && !changesMembers(step.Fault) {
			s = append(s, step)
		}
	}
	return append(s, Step{At: calm, For: p.Duration - calm, Expect: expectMajority(p.Recover)})
}

// changesMembers reports whether f may remove a member. During an outage, that can rightly cost the store its majority.
func changesMembers(f Fault) bool {
	d, _ := definitionOf(f)
	return f.Kind() == memberKind.Name() || d.Maintenance && !d.Momentary
}

// has reports whether p's cluster can have the built-in kind of fault with this name.
func (p Profile) has(name string) bool {
	k, err := p.Kinds.Named(name)
	return err == nil && !k.isDefined() && p.lacks(k) == nil
}

// warmUp returns how long the clients run before the first drawn fault.
func (p Profile) warmUp() time.Duration { return min(warmUpMax, p.Duration/10).Truncate(planRounding) }
