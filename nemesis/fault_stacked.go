package nemesis

import (
	"context"
	"slices"

	"senkei/harness/cluster"
)

// This file lets several faults share a link. A runtime knows only whether a link is cut, and one shaping for it, so it
// gets the sum of the faults. probe_stacked.go looks for that sum.

// routed is a fault that embeds a [Route].
type routed interface {
	Probed
	route() Route
}

// RouteOf returns the route of a fault that shapes traffic, such as [Delay]. It returns false for any other fault.
func RouteOf(f Fault) (Route, bool) {
	r, ok := f.(routed)
	if !ok {
		return Route{}, false
	}
	return r.route(), true
}

// Stacked returns the fault to inject, probe or heal in place of the bound fault f, while the others are in force. If
// none of them shapes or cuts a link of f, that is f itself. Otherwise, Inject adds f to their effects, Heal leaves
// theirs, and Probe expects the sum. The probe of [Clients] leaves out the nodes that the others stop or throttle.
//
// The caller must not inject or heal one of the others meanwhile.
func Stacked(f Fault, others []Fault) Fault {
	s := stacked{Fault: f}
	var links []cluster.Link
	switch f := f.(type) {
	case Clients:
		return f.beside(others)
	case Partition:
		links = f.cutLinks()
	case routed:
		s.own, links = f.route(), f.route().boundLinks
	}

	isShared := false
	for _, link := range links {
		below, back := sumOn(link, others), linkFaults{}
		if s.own.shaping.Reset {
			back = sumOn(cluster.Link{From: link.To, To: link.From}, others)
		}
		isShared = isShared || below != linkFaults{} || back != linkFaults{}

		i := slices.IndexFunc(s.groups, func(g linkGroup) bool { return g.below == below && g.back == back })
		if i < 0 {
			i = len(s.groups)
			s.groups = append(s.groups, linkGroup{below: below, back: back})
		}
		s.groups[i].links = append(s.groups[i].links, link)
	}
	if !isShared {
		return f
	}
	return s
}

// stacked is a partition or a packet fault of which some links have other faults too.
type stacked struct {
	Fault
	own    Route // zero for a partition
	groups []linkGroup
}

// linkGroup holds links on which the other faults have the same effect.
type linkGroup struct {
	links []cluster.Link
	below linkFaults // the other faults on the links
	back  linkFaults // those on the opposite links; set only for a reset, whose probe needs an answer
}

// linkFaults is the sum of some faults on one link. The zero value is a healthy link.
type linkFaults struct {
	traffic cluster.Traffic
	isCut   bool // for all messages; a cut of some kinds lets the test packets of other faults pass
}

// sumOn returns the sum of the faults on a link.
func sumOn(link cluster.Link, faults []Fault) (sum linkFaults) {
	for _, f := range faults {
		if r, ok := f.(routed); ok && slices.Contains(r.route().boundLinks, link) {
			sum.traffic = addTraffic(sum.traffic, r.route().shaping)
		}
		if CutsAllMessages(f) && slices.Contains(f.Damage().Links, link) {
			sum.isCut = true
		}
	}
	return sum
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

// addPercent returns the chance of at least one of two independent events. It rounds up, so that a small chance still adds
// something. But only a certain event makes the result certain.
func addPercent(a, b int) int {
	if a == 100 || b == 100 {
		return 100
	}
	neither := (100 - a) * (100 - b) / 100
	return 100 - max(neither, 1)
}

// linksWhere returns the links on which the other faults meet the condition.
func (s stacked) linksWhere(meets func(below linkFaults) bool) (links []cluster.Link) {
	for _, g := range s.groups {
		if meets(g.below) {
			links = append(links, g.links...)
		}
	}
	return links
}

// unshared returns the part of the partition f that no other partition cuts. Its Links may be empty.
//
// For example, n5 is isolated, and a new partition replaces that by separating n1 and n2 from n3, n4 and n5. The new one
// cuts the links from n1 and n2 to n3 and n4. The old one then mends those from n5 to n3 and n4. So n5 never hears n1 or n2.
func (s stacked) unshared(f Partition) Partition {
	return f.onLinks(s.linksWhere(func(below linkFaults) bool { return !below.isCut }))
}

// Inject gives each link the sum of its faults.
func (s stacked) Inject(ctx context.Context, c cluster.Cluster) error {
	if f, ok := s.Fault.(Partition); ok {
		if f = s.unshared(f); len(f.Links) == 0 {
			return nil
		}
		return f.Inject(ctx, c)
	}

	healthy := s.linksWhere(func(below linkFaults) bool { return below == linkFaults{} })
	if err := s.own.healthy.measure(ctx, c, healthy, s.own.shaping.Bandwidth); err != nil {
		return err
	}
	return With(c, s.String(), func(shaper cluster.Shaper) error {
		for _, g := range s.groups {
			if err := shaper.Shape(ctx, g.links, addTraffic(g.below.traffic, s.own.shaping)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Heal leaves each link with the sum of the other faults.
func (s stacked) Heal(ctx context.Context, c cluster.Cluster) error {
	if f, ok := s.Fault.(Partition); ok {
		return s.unshared(f).Heal(ctx, c)
	}

	return With(c, "heal "+s.String(), func(shaper cluster.Shaper) (err error) {
		for _, g := range s.groups {
			// Only Unshape releases held packets, which could block the links for a minute. But a link that the
			// other faults block must not open even for a moment.
			isShared := g.below.traffic != cluster.Traffic{}
			holdsPackets := outlastsProbes(s.own.shaping) || crowdsOutProbes(s.own.shaping.Bandwidth)
			mustRelease := holdsPackets && !blocksLinks(g.below.traffic)
			if !isShared || mustRelease {
				err = shaper.Unshape(ctx, g.links)
			}
			if isShared && err == nil {
				err = shaper.Shape(ctx, g.links, g.below.traffic)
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
	return t.Reset || lostPercent(t) == 100 || outlastsProbes(t)
}

// lostPercent returns the share of the packets that t drops or corrupts.
func lostPercent(t cluster.Traffic) int { return addPercent(t.Loss, t.Corrupt) }
