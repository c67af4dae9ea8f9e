package scenes

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file draws the background of a "mixed" schedule: conditions that last while other faults come and go. They are
// ordinary steps, so reports name them, and shrinking drops them.

// drawBackground draws the speed of the disks, and maintenance at intervals.
func drawBackground(d *draws, p nemesis.Profile, slowDiskPercent int) nemesis.Schedule {
	var s nemesis.Schedule
	if d.Rand.IntN(100) < slowDiskPercent && p.Has("disk") {
		// A simulated sync takes less than a millisecond. These are the times of network volumes and spinning disks.
		delay := nemesis.Duration(5 * time.Millisecond << d.Rand.IntN(3))
		s = append(s, nemesis.Step{
			For: p.Duration, Fault: nemesis.Disk{Targets: everyNode, Trouble: cluster.DiskSlow, Delay: delay},
		})
	}
	for _, k := range maintenanceKinds(p) {
		if d.Rand.IntN(4) == 0 && k.IsDefined() && k.Zero().Damage().Momentary {
			period := time.Duration(d.Milliseconds(300, 600)) << d.Rand.IntN(4)
			s = append(s, nemesis.Step{
				At: min(period, p.Duration/2), Every: p.MeanSpacing(period, 1), Fault: drawSurvivable(d, p, k),
			})
		}
	}
	return s
}

// OutageRunTime returns the shortest run in which the profile "mixed" tests that a majority serves on its own, for a
// store that has the given time to recover.
func OutageRunTime(recovery time.Duration) time.Duration { return recovery + 25*time.Second }

// drawOutage draws a fault that takes a minority away from the end of the warm-up until the given time. The other nodes
// then have none to spare, and the minority falls far behind.
func drawOutage(d *draws, p nemesis.Profile, until time.Duration) nemesis.Schedule {
	minority := nemesis.Targets{Spec: nemesis.Minority}
	faults := []nemesis.Fault{kill(minority), isolate(minority), nemesis.Reset{Route: nemesis.Route{Targets: minority}}}
	faults = slices.DeleteFunc(faults, func(f nemesis.Fault) bool { return !p.Has(f.Kind()) })
	if d.Nodes < 3 || len(faults) == 0 {
		return nil
	}
	f := faults[d.Rand.IntN(len(faults))]
	return nemesis.Schedule{{At: p.WarmUp(), For: (until - p.WarmUp()).Truncate(nemesis.TimePrecision), Fault: f}}
}

// planLastingOutage draws a schedule for a store that promises to serve with a majority. A minority stays away to the
// end. The others get faults at first, and must then recover without it.
func planLastingOutage(d *draws, p nemesis.Profile, kinds nemesis.Table) nemesis.Schedule {
	calm := p.Duration - p.Recover - 5*time.Second // the margin is for faults that come late
	s := drawOutage(d, p, p.Duration)
	early := p
	early.Duration = calm
	for _, step := range drawWaves(d, early, kinds) {
		outlasts := step.End() >= calm || p.CrashStop && nemesis.StopsForGood(step.Fault)
		if !outlasts && !changesMembers(step.Fault) {
			s = append(s, step)
		}
	}
	return append(s, nemesis.Step{At: calm, For: p.Duration - calm, Expect: nemesis.ExpectMajority(p.Recover)})
}

// changesMembers reports whether f may remove a member. During an outage, that can rightly cost the store its majority.
func changesMembers(f nemesis.Fault) bool {
	d, _ := nemesis.DefinitionOf(f)
	return f.Kind() == nemesis.Member{}.Kind() || d.Maintenance && !d.Momentary
}
