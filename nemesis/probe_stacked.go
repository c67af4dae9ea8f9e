package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// This file probes a fault on links that have other faults too. One rule holds for all kinds and runtimes:
//
//   - The probe looks for each effect of its own fault, at the size that the sum of the faults gives it.
//   - Its test packets allow for the sum: they are more if it loses some, and get more time if it delays them.
//   - It leaves out what test packets cannot show: links that the other faults may silence, effects that the sum drowns,
//     and the end of an effect that the other faults resemble.

// hiddenByOthers is the observation of a probe that has nothing to look at.
const hiddenByOthers = "other faults hide it from probes"

// IsHidden reports whether the other faults keep a probe from seeing that f, a result of [Stacked], is in force. Such a probe
// passes, but proves nothing.
func IsHidden(f Fault) bool {
	switch f := f.(type) {
	case stacked:
		return !slices.ContainsFunc(f.groups, f.showsOn)
	case partlyHiddenClients:
		return len(f.visible) == 0
	}
	return false
}

// showsOn reports whether a probe on the group's links would fail without the fault's injection.
func (s stacked) showsOn(g linkGroup) bool {
	if g.below.mayBeSilent() {
		return false
	}
	if _, isCut := s.Fault.(Partition); isCut {
		return true
	}

	// A limit above the present one changes nothing, and a reset needs a way back.
	changesLinks := addTraffic(g.below.traffic, s.own.shaping) != g.below.traffic
	hasWayBack := !g.back.mayBeSilent() || g.back.traffic.Reset
	return changesLinks && hasWayBack && len(s.checksOn(g, Active)) > 0
}

// mayBeSilent reports whether a probe may hear no packet at all on a link with these faults.
func (l linkFaults) mayBeSilent() bool { return l.isCut || maySilence(l.traffic) }

// A linkCheck looks for one effect on one group of links.
type linkCheck struct {
	probe  func(context.Context, cluster.Cluster, FaultState) (string, error)
	want   FaultState
	tester patientTester
}

func (k linkCheck) run(ctx context.Context, c cluster.Cluster) (string, error) {
	k.tester.Cluster = c
	return k.probe(ctx, k.tester, k.want)
}

// Probe runs each of the fault's checks once.
func (s stacked) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	return probeEach(s.checks(want), func(k linkCheck) (string, error) { return k.run(ctx, c) })
}

// isSlow reports whether the other faults may delay the group's packets by more than a second.
func (g linkGroup) isSlow() bool { return longestDelay(g.below.traffic) > time.Second }

// confirm is [Confirm] for a stacked fault. It repeats each check by itself, because each may fail by chance.
//
// The schedule waits for it, so a distant node would prolong every fault on its links. Slow links are therefore left to
// the periodic probes, which nothing waits for, unless the fault shows on no others.
func (s stacked) confirm(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	if fast := slices.DeleteFunc(slices.Clone(s.groups), linkGroup.isSlow); slices.ContainsFunc(fast, s.showsOn) {
		s.groups = fast
	}

	checks := s.checks(want)
	if len(checks) == 0 {
		return hiddenByOthers, nil
	}
	return probeEach(checks, func(k linkCheck) (string, error) {
		return repeatProbe(ctx, func() (string, error) { return k.run(ctx, c) })
	})
}

// checks returns the checks that tell the wanted state of the fault from the other one.
func (s stacked) checks(want FaultState) (all []linkCheck) {
	for _, g := range s.groups {
		if g.below.mayBeSilent() {
			continue
		}

		tester := g.tester(s.own.shaping, want)
		for _, k := range s.checksOn(g, want) {
			k.tester = tester
			all = append(all, k)
		}
	}
	return all
}

// checksOn returns the probes for one group of links, each with the state that it wants.
func (s stacked) checksOn(g linkGroup, want FaultState) (all []linkCheck) {
	add := func(want FaultState, effects ...Probed) {
		for _, effect := range effects {
			all = append(all, linkCheck{probe: effect.Probe, want: want})
		}
	}
	if f, ok := s.Fault.(Partition); ok {
		add(want, f.onLinks(g.links))
		return all
	}

	own, below := s.own.shaping, g.below.traffic
	sum := addTraffic(below, own)
	links := Route{boundLinks: g.links, healthy: s.own.healthy}
	if want == Active {
		visible := measurable(sum, own)
		if below.Bandwidth > 0 && sum.Jitter > latencyNoise {
			visible.Bandwidth = 0 // jitter blurs the difference between two limits
		}
		add(Active, effectsOf(visible, links)...)
	} else {
		add(Healed, effectsOf(distinctEffects(own, below), links)...)
		add(Active, effectsOf(measurable(below, own), links)...)
	}

	// Whatever the other faults resemble, they let some packets through.
	if want == Healed && below != (cluster.Traffic{}) && maySilence(sum) && !own.Reset {
		add(Healed, Partition{}.onLinks(g.links))
	}
	return append(all, addedShareChecks(g.links, below, sum, want)...)
}

// Bounds on the extra delay that the runtimes give a packet.
const (
	reorderDelayMax = 50 * time.Millisecond // a reordered packet may also get Traffic.Delay once more
	backlogMax      = time.Second           // in the queue of a limited link
)

// longestDelay returns for how long t may hold a packet.
func longestDelay(t cluster.Traffic) time.Duration {
	longest := t.Delay + t.Jitter
	if t.Reorder > 0 {
		longest += t.Delay + reorderDelayMax
	}
	if t.Bandwidth > 0 {
		longest += backlogMax
	}
	return longest
}

// maySilence reports whether a probe may hear no packet at all on a link with the traffic t.
func maySilence(t cluster.Traffic) bool {
	// A proxy drops the packets that are on their way when its link goes down.
	outlastsGaps := t.Flap > 0 && longestDelay(t) >= t.Flap/2

	isTooLate := longestDelay(t) > measurableDelayMax
	return t.Reset || lostPercent(t) >= 99 || crowdsOutProbes(t.Bandwidth) || isTooLate || outlastsGaps
}

// measurable returns those effects of sum that own has too, and that test packets show in spite of the rest of sum.
func measurable(sum, own cluster.Traffic) (t cluster.Traffic) {
	if own.Delay+own.Jitter > 0 {
		t.Delay, t.Jitter, t.Distribution = sum.Delay, sum.Jitter, sum.Distribution
	}
	if own.Flap > 0 {
		t.Flap = sum.Flap
	}
	if own.Loss > 0 {
		t.Loss = sum.Loss
	}
	t.Reset = own.Reset && sum.Reset

	// An effect on a share of the packets needs enough packets that arrive.
	isCountable := func(percent, lost int) bool {
		const affectedMin = 5
		arriving := linkTestPacketsMax * (100 - lost) / 100
		if sum.Bandwidth > 0 {
			arriving = min(arriving, sum.Bandwidth) // the queue holds a second of them, at about 1 kbit each
		}
		return arriving*percent/100 >= affectedMin
	}
	if own.Corrupt > 0 && isCountable(sum.Corrupt, sum.Loss) {
		t.Corrupt = sum.Corrupt
	}
	if own.Duplicate > 0 && isCountable(sum.Duplicate, lostPercent(sum)) {
		t.Duplicate = sum.Duplicate
	}

	// Order and rate show only in a burst, which a flapping link does not get. Jitter bunches a burst up, and loss thins it.
	if own.Reorder > 0 && sum.Flap == 0 && isCountable(sum.Reorder, lostPercent(sum)) {
		t.Reorder = sum.Reorder
	}
	keepsBursts := sum.Flap == 0 && lostPercent(sum) < 50
	if own.Bandwidth > 0 && sum.Bandwidth > 0 && keepsBursts && !jitterHidesLimit(sum.Jitter, sum.Bandwidth) {
		t.Bandwidth = sum.Bandwidth
	}
	return t
}

// distinctEffects returns the effects that a link with own and below shows, and one with only below never does.
func distinctEffects(own, below cluster.Traffic) cluster.Traffic {
	t := measurable(addTraffic(below, own), own)
	if below == (cluster.Traffic{}) {
		return t
	}

	if variation := longestDelay(below) - below.Delay; own.Delay <= variation+latencyNoise {
		t.Delay, t.Jitter = 0, 0
	}
	if dropsPackets(below) {
		t.Loss, t.Flap = 0, 0
	}
	if below.Corrupt > 0 {
		t.Corrupt = 0
	}
	if below.Duplicate > 0 {
		t.Duplicate = 0
	}
	if below.Reorder > 0 || below.Jitter > 0 {
		t.Reorder = 0
	}

	// Any shaping may slow a link to kbpsAlwaysReached.
	isNearLimit := 0 < below.Bandwidth && below.Bandwidth <= rateNoise*own.Bandwidth
	spreadsBursts := below.Reorder > 0 || below.Flap > 0 || below.Jitter > latencyNoise || lostPercent(below) >= 50
	if isNearLimit || spreadsBursts || own.Bandwidth > kbpsAlwaysReached {
		t.Bandwidth = 0
	}
	return t
}

// dropsPackets reports whether t may lose some packets of a burst.
func dropsPackets(t cluster.Traffic) bool { return lostPercent(t) > 0 || t.Flap > 0 || t.Bandwidth > 0 }

// effectsOf returns a fault for each effect of t that can be seen on r's links. An effect that stops packets for a time
// hides the others.
func effectsOf(t cluster.Traffic, r Route) []Probed {
	switch {
	case t.Reset:
		return []Probed{Reset{r}}
	case t.Loss == 100:
		return []Probed{Partition{}.onLinks(r.boundLinks)}
	case outlastsProbes(t):
		t = cluster.Traffic{Delay: t.Delay, Jitter: t.Jitter, Distribution: t.Distribution}
	case crowdsOutProbes(t.Bandwidth):
		return []Probed{Bandwidth{r, t.Bandwidth}}
	case t.Corrupt == 100:
		return []Probed{Corrupt{r, t.Corrupt}}
	case t.Flap > 0:
		return []Probed{Flap{r, Duration(t.Flap)}}
	}
	return Traffic{
		Route: r, Delay: Duration(t.Delay), Jitter: Duration(t.Jitter), Distribution: t.Distribution,
		Loss: t.Loss, Duplicate: t.Duplicate, Reorder: t.Reorder, Corrupt: t.Corrupt, Kbps: t.Bandwidth,
	}.singleEffects()
}

// addedShareChecks returns a check for each effect that below has on some share of the packets, and sum on a clearly
// larger one. It is no use to look whether any packet is affected, so the check counts them.
func addedShareChecks(links []cluster.Link, below, sum cluster.Traffic, want FaultState) (all []linkCheck) {
	withoutLoss, withoutCorruption := sum, sum
	withoutLoss.Loss, withoutCorruption.Corrupt = 0, 0

	for _, share := range []struct {
		effect    packetEffect
		low, high int
		rest      cluster.Traffic
	}{
		{packetDropped{}, below.Loss, sum.Loss, withoutLoss},
		{packetCorrupted{}, below.Corrupt, sum.Corrupt, withoutCorruption},
		{packetDuplicated{}, below.Duplicate, sum.Duplicate, sum},
	} {
		const gapMin = 10
		gap, facts := share.high-share.low, share.effect.facts()
		if share.low == 0 || gap < gapMin || dropsPackets(share.rest) {
			continue
		}

		// With so many packets, the threshold is at least four standard deviations from both shares.
		test := cluster.LinkTest{Packets: (400 / gap) * (400 / gap), Wait: probeWait}
		threshold := share.low + gap/2
		text := fmt.Sprintf("over %d%% of packets that %s: %t", threshold, facts.packets, want)
		probe := func(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
			return probeLinks(ctx, c, links, test, func(r cluster.LinkResult) bool {
				return (100*facts.count(r) > threshold*r.Sent) == bool(want)
			}, want, text)
		}
		all = append(all, linkCheck{probe: probe, want: want})
	}
	return all
}

// tester returns the tester for the group's links, on which a fault with the shaping own is in the wanted state.
func (g linkGroup) tester(own cluster.Traffic, want FaultState) patientTester {
	below := g.below.traffic
	sum := addTraffic(below, own)
	switch {
	case own.Reset:
		// A connection gets one try, in which any other fault on the way there or back may stop it.
		isShared := g.below != linkFaults{} || g.back != linkFaults{}
		return patientTester{traffic: addTraffic(below, g.back.traffic), mayBeSilent: isShared}
	case want == Healed:
		return patientTester{traffic: below, jitter: below.Jitter}
	case maySilence(sum):
		// The silence means something only if packets would have come through without the fault.
		return patientTester{traffic: below, jitter: sum.Jitter, mayBeSilent: true}
	default:
		return patientTester{traffic: sum, jitter: sum.Jitter}
	}
}

// patientTester is a cluster whose link tests allow for faults that a probe does not know of.
type patientTester struct {
	cluster.Cluster
	traffic     cluster.Traffic
	jitter      time.Duration // of all faults in force, even those that traffic leaves out
	mayBeSilent bool          // a link on which nothing is heard passes any probe; see probeLinks
}

// The limits of a cluster.LinkTest.
const (
	linkTestWaitMax    = 5 * time.Second
	linkTestPacketsMax = 4000
)

func (p patientTester) TestLinks(ctx context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	tester, err := cluster.As[cluster.LinkTester](p.Cluster)
	if err != nil {
		return nil, err
	}

	t.Wait = min(t.Wait+longestDelay(p.traffic), linkTestWaitMax)
	if lost := lostPercent(p.traffic); lost < 100 {
		// Send more than would make up for the loss on average, because every link must pass.
		t.Packets = min(t.Packets*(100+lost)/(100-lost), linkTestPacketsMax)
	}
	if p.traffic.Flap > 0 && !t.Connect {
		t.Over = max(t.Over, 2*p.traffic.Flap)
	}
	return tester.TestLinks(ctx, links, t)
}
