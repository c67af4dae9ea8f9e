package nemesis

import (
	"context"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// This file lets several packet faults share a link. A runtime knows only one shaping for each link, so it gets the sum
// of the faults, and the probes look for that sum.

// routed is a fault that embeds a [Route].
type routed interface {
	Probed
	route() Route
}

// Stacked returns the fault to inject, probe or heal in place of the bound fault f, while the others are in force. If
// none of them shapes or cuts a link of f, that is f itself. Otherwise, Inject adds f to their effects, and Heal leaves
// theirs.
//
// The caller must not inject or heal one of the others meanwhile.
func Stacked(f Fault, others []Fault) Fault {
	if cutsWhole(f) {
		return stackPartition(f.(Partition), others)
	}
	own, ok := f.(routed)
	if !ok {
		return f
	}

	s := stacked{Fault: f, own: own.route()}
	isShared := false
	for _, link := range own.route().boundLinks {
		below, isShaped := trafficOn(link, others)
		isCut := isCutBy(others, link)
		isShared = isShared || isShaped || isCut

		i := slices.IndexFunc(s.groups, func(g linkGroup) bool { return g.below == below && g.isCut == isCut })
		if i < 0 {
			i = len(s.groups)
			s.groups = append(s.groups, linkGroup{below: below, isCut: isCut})
		}
		s.groups[i].links = append(s.groups[i].links, link)
	}
	if !isShared {
		return f
	}
	return s
}

// trafficOn returns the sum of the packet faults on a link, and whether there is any.
func trafficOn(link cluster.Link, faults []Fault) (sum cluster.Traffic, isShaped bool) {
	for _, f := range faults {
		if r, ok := f.(routed); ok && slices.Contains(r.route().boundLinks, link) {
			sum, isShaped = addTraffic(sum, r.route().shaping), true
		}
	}
	return sum, isShaped
}

func isCutBy(faults []Fault, link cluster.Link) bool {
	return slices.ContainsFunc(faults, func(f Fault) bool { return cutsWhole(f) && slices.Contains(f.Damage().Links, link) })
}

// stacked is a packet fault of which some links have other faults too.
type stacked struct {
	Fault
	own    Route
	groups []linkGroup
}

// linkGroup holds links on which the other faults have the same effect.
type linkGroup struct {
	links []cluster.Link
	below cluster.Traffic // the sum of the other faults; zero if there are none
	isCut bool            // a partition drops all packets, so that no probe can see any other effect
}

// addTraffic returns the effect on a packet that passes through both a and b.
func addTraffic(a, b cluster.Traffic) cluster.Traffic {
	if a.Reset || b.Reset {
		return cluster.Traffic{Reset: true}
	}

	sum := cluster.Traffic{
		Delay:        min(a.Delay+b.Delay, delayMax),
		Jitter:       min(a.Jitter+b.Jitter, 2*delayMax),
		Distribution: a.Distribution,
		Loss:         addPercent(a.Loss, b.Loss),
		Duplicate:    addPercent(a.Duplicate, b.Duplicate),
		Reorder:      addPercent(a.Reorder, b.Reorder),
		Corrupt:      addPercent(a.Corrupt, b.Corrupt),
		Bandwidth:    a.Bandwidth,
		Flap:         max(a.Flap, b.Flap), // at most one fault flaps a link
	}
	if b.Jitter > a.Jitter {
		sum.Distribution = b.Distribution
	}
	if a.Bandwidth == 0 || 0 < b.Bandwidth && b.Bandwidth < a.Bandwidth {
		sum.Bandwidth = b.Bandwidth
	}
	return sum
}

// addPercent returns the chance of at least one of two independent events. It rounds down, so that only a certain
// event makes the result certain.
func addPercent(a, b int) int { return (100*(a+b) - a*b) / 100 }

// Inject gives each link the sum of its faults.
func (s stacked) Inject(ctx context.Context, c cluster.Cluster) error {
	if err := s.own.healthy.measure(ctx, c, s.own.boundLinks, s.own.shaping.Bandwidth); err != nil {
		return err
	}
	return With(c, s.String(), func(shaper cluster.Shaper) error {
		for _, g := range s.groups {
			if err := shaper.Shape(ctx, g.links, addTraffic(g.below, s.own.shaping)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Heal leaves each link with the sum of the other faults.
func (s stacked) Heal(ctx context.Context, c cluster.Cluster) error {
	return With(c, "heal "+s.String(), func(shaper cluster.Shaper) (err error) {
		for _, g := range s.groups {
			// Only Unshape releases held packets, which could block the links for a minute. But a link that the
			// other faults block must not open even for a moment.
			isShared := g.below != cluster.Traffic{}
			holdsPackets := outlastsProbes(s.own.shaping) || crowdsOutProbes(s.own.shaping.Bandwidth)
			mustRelease := holdsPackets && !blocksLinks(g.below)
			if !isShared || mustRelease {
				err = shaper.Unshape(ctx, g.links)
			}
			if isShared && err == nil {
				err = shaper.Shape(ctx, g.links, g.below)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// blocksLinks reports whether t may keep all packets from arriving.
func blocksLinks(t cluster.Traffic) bool {
	return t.Reset || addPercent(t.Loss, t.Corrupt) == 100 || outlastsProbes(t)
}

// Probe looks for the sum of the faults. After the healing, it looks for the other faults, and checks that the fault's
// own effects are gone, as far as the others cannot be mistaken for them.
func (s stacked) Probe(ctx context.Context, c cluster.Cluster, want Wanted) (string, error) {
	tester, err := cluster.As[cluster.LinkTester](c)
	if err != nil {
		return "", err
	}

	type check struct {
		effect Probed
		want   Wanted
		tester patientTester
	}
	var checks []check
	for _, g := range s.groups {
		if g.isCut {
			continue
		}
		sum := addTraffic(g.below, s.own.shaping)
		present, absent := sum, cluster.Traffic{}
		if want == Healed {
			present, absent = g.below, distinctEffects(s.own.shaping, g.below)
		}

		links := Route{boundLinks: g.links, healthy: s.own.healthy}
		patient := patientTester{c, tester, present}
		for _, effect := range effectsOf(present, links) {
			checks = append(checks, check{effect, InForce, patient})
		}
		for _, effect := range effectsOf(absent, links) {
			checks = append(checks, check{effect, Healed, patient})
		}
	}
	return probeEach(checks, func(k check) (string, error) { return k.effect.Probe(ctx, k.tester, k.want) })
}

// distinctEffects returns the effects by which a probe can tell a link with own and below from one with only below.
func distinctEffects(own, below cluster.Traffic) cluster.Traffic {
	// Lost, limited or reordered packets can pass for almost any effect. A plain delay passes only for a delay,
	// unless it is so long that no test packet arrives.
	plainDelay := cluster.Traffic{Delay: below.Delay, Jitter: below.Jitter, Distribution: below.Distribution}
	if below != plainDelay || outlastsProbes(below) {
		return cluster.Traffic{}
	}

	sum := addTraffic(below, own)
	if below != (cluster.Traffic{}) && own.Delay <= below.Jitter+latencyNoise {
		sum.Delay, sum.Jitter = 0, 0
	}
	return sum
}

// effectsOf returns a fault for each effect of t that can be seen on r's links. An effect that stops packets for a time
// hides the others.
func effectsOf(t cluster.Traffic, r Route) []Probed {
	switch {
	case t.Reset:
		return []Probed{Reset{r}}
	case t.Loss == 100:
		return []Probed{Loss{r, t.Loss}}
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

// patientTester is a cluster whose link tests allow for the delay and the loss of faults that a probe does not know of.
type patientTester struct {
	cluster.Cluster
	tester  cluster.LinkTester
	traffic cluster.Traffic
}

// The limits of a cluster.LinkTest.
const (
	linkTestWaitMax    = 5 * time.Second
	linkTestPacketsMax = 4000
)

func (p patientTester) TestLinks(ctx context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	if !outlastsProbes(p.traffic) {
		t.Wait = min(t.Wait+p.traffic.Delay+p.traffic.Jitter, linkTestWaitMax)
	}
	if lost := addPercent(p.traffic.Loss, p.traffic.Corrupt); lost < 100 {
		// Send more than would make up for the loss on average, because every link must pass.
		t.Packets = min(t.Packets*(100+lost)/(100-lost), linkTestPacketsMax)
	}
	return p.tester.TestLinks(ctx, links, t)
}
