package loop

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file coordinates packet faults that share links; see [nemesis.Stacked]. Each of them sets its links to the sum of
// the faults in force, so only one may be injected or healed at a time.

// stacked returns the fault of s, combined with the other faults that are in force on its links.
func (inj *Injector) stacked(s *step) nemesis.Fault {
	var others []nemesis.Fault
	for _, other := range inj.steps {
		if other != s && other.stage == inForce {
			others = append(others, other.fault)
		}
	}
	return nemesis.Stacked(s.fault, others)
}

// isReshaping reports whether a fault on a link that f shapes is being injected or healed.
func (inj *Injector) isReshaping(f nemesis.Fault) bool {
	return inj.anyStep(func(other *step) bool {
		return (other.stage == injecting || other.stage == healing) && shareShapedLink(f, other.fault)
	})
}

// countReshaping tells the other faults on the links of s that those links are about to change.
func (inj *Injector) countReshaping(s *step) {
	for _, other := range inj.steps {
		if other != s && other.stage == inForce && shareShapedLink(s.fault, other.fault) {
			other.reshapings++
		}
	}
}

func shareShapedLink(a, b nemesis.Fault) bool {
	return slices.ContainsFunc(a.Damage().Shaped, func(l cluster.Link) bool { return slices.Contains(b.Damage().Shaped, l) })
}
