package loop

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file coordinates network faults that share links; see [nemesis.Stacked]. Each of them sets its links to the sum of
// the faults in force, so only one may be injected or healed at a time.

// stacked returns the fault of s, combined with the other faults that are in force on its links.
func (inj *Injector) stacked(s *step) nemesis.Fault {
	var others []nemesis.Fault
	for _, other := range inj.steps {
		if other != s && other.stage == inForce && inj.shareLink(s.fault, other.fault) {
			others = append(others, other.fault)
		}
	}
	return nemesis.Stacked(s.fault, others)
}

// isReshaping reports whether a fault on a link of f is being injected or healed.
func (inj *Injector) isReshaping(f nemesis.Fault) bool {
	return inj.anyStep(func(other *step) bool {
		return (other.stage == injecting || other.stage == healing) && inj.shareLink(f, other.fault)
	})
}

// countReshaping tells the other faults on the links of s that those links are about to change.
func (inj *Injector) countReshaping(s *step) {
	for _, other := range inj.steps {
		if other != s && other.stage == inForce && inj.shareLink(s.fault, other.fault) {
			other.reshapings++
		}
	}
}

// shareLink reports whether the faults a and b need to be coordinated.
func (inj *Injector) shareLink(a, b nemesis.Fault) bool {
	first, second := a.Damage(), b.Damage()
	if overlap(first.Shaped, second.Shaped) || overlap(first.Links, second.Links) {
		return true
	}

	// A cut only hides a packet fault from its probes. In the simulator of plans, waiting for that would shift the faults
	// of stored plans.
	return inj.probeInterval > 0 && (overlap(first.Shaped, second.Links) || overlap(first.Links, second.Shaped))
}

func overlap(a, b []cluster.Link) bool {
	return slices.ContainsFunc(a, func(l cluster.Link) bool { return slices.Contains(b, l) })
}
