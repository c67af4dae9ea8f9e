package loop

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file coordinates faults that bear on each other's probes; see [nemesis.Stacked]. A network fault sets its links to
// the sum of the faults in force, so only one on a link may be injected or healed at a time.

// stacked returns the fault of s, combined with the other faults that are in force on its links, or that hold nodes from
// which it cuts the clients off.
func (lc *lifecycle) stacked(s *step) nemesis.Fault {
	var others []nemesis.Fault
	for _, other := range lc.steps {
		if lc.isActiveOnLinksOf(other, s) || lc.silences(other, s) {
			others = append(others, other.attempt.fault)
		}
	}

	return nemesis.Stacked(s.attempt.fault, others)
}

// silences reports whether the other step may keep a node from answering, from which s cuts the clients off.
func (lc *lifecycle) silences(other, s *step) bool {
	return overlap(other.damagedNodes(), s.attempt.fault.Damage().Unreachable)
}

// announceLinkChange tells the other faults on the links of s that those links are about to change.
func (lc *lifecycle) announceLinkChange(s *step) {
	for _, other := range lc.steps {
		if lc.isActiveOnLinksOf(other, s) {
			other.attempt.probes.linkChanges++
		}
	}
}

// isActiveOnLinksOf reports whether the fault of another step is in force on the links of s.
func (lc *lifecycle) isActiveOnLinksOf(other, s *step) bool {
	return other != s && other.stage == inForce && lc.shareLink(s.attempt.fault, other.attempt.fault)
}

// areLinksChanging reports whether a fault on a link of f is being injected or healed.
func (lc *lifecycle) areLinksChanging(f nemesis.Fault) bool {
	return lc.anyStep(func(other *step) bool { return other.isActing() && lc.shareLink(f, other.attempt.fault) })
}

// shareLink reports whether the faults a and b need to be coordinated.
func (lc *lifecycle) shareLink(a, b nemesis.Fault) bool {
	return overlap(lc.probedLinks(a), lc.probedLinks(b))
}

// probedLinks returns the links that the probes of f use. The answer to a reset connection takes the opposite link.
func (lc *lifecycle) probedLinks(f nemesis.Fault) []cluster.Link {
	damage := f.Damage()
	links := slices.Concat(damage.Links, damage.Shaped)
	if _, isReset := f.(nemesis.Reset); isReset {
		for _, l := range damage.Shaped {
			links = append(links, cluster.Link{From: l.To, To: l.From})
		}
	}
	return links
}

func overlap[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(v T) bool { return slices.Contains(b, v) })
}
