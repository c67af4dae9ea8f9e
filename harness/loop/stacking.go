package loop

import (
	"slices"

	"senkei/nemesis"
)

// This file coordinates network faults that share links; see [nemesis.Stacked]. Each of them sets its links to the sum of
// the faults in force, so only one may be injected or healed at a time.

// stacked returns the fault of s, combined with the other faults that are in force on its links.
func (lc *lifecycle) stacked(s *step) nemesis.Fault {
	var others []nemesis.Fault
	for _, other := range lc.inForceOnLinksOf(s) {
		others = append(others, other.fault)
	}
	return nemesis.Stacked(s.attempt.fault, others)
}

// announceLinkChange tells the other faults on the links of s that those links are about to change.
func (lc *lifecycle) announceLinkChange(s *step) {
	for _, other := range lc.inForceOnLinksOf(s) {
		other.probes.linkChanges++
	}
}

// inForceOnLinksOf returns the attempts of the other steps whose faults are in force on the links of s.
func (lc *lifecycle) inForceOnLinksOf(s *step) (others []*attempt) {
	for _, other := range lc.steps {
		isOtherFault := other != s && other.stage == inForce
		if isOtherFault && lc.shareLink(s.attempt.fault, other.attempt.fault) {
			others = append(others, other.attempt)
		}
	}
	return others
}

// areLinksChanging reports whether a fault on a link of f is being injected or healed.
func (lc *lifecycle) areLinksChanging(f nemesis.Fault) bool {
	return lc.anyStep(func(other *step) bool { return other.isActing() && lc.shareLink(f, other.attempt.fault) })
}

// shareLink reports whether the faults a and b need to be coordinated.
func (lc *lifecycle) shareLink(a, b nemesis.Fault) bool {
	first, second := a.Damage(), b.Damage()
	if overlap(first.Shaped, second.Shaped) || overlap(first.Links, second.Links) {
		return true
	}

	// A cut only hides a packet fault from its probes. In the simulator of plans, waiting for that would shift the faults
	// of stored plans.
	cutsShapedLink := overlap(first.Shaped, second.Links) || overlap(first.Links, second.Shaped)
	return cutsShapedLink && !lc.isSimulator()
}

func overlap[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(v T) bool { return slices.Contains(b, v) })
}
