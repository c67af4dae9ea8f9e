package catalogue

import (
	"senkei/harness/simulation"
	"senkei/workloads"
)

// mixedWorkloads is how many of the workloads the mix has: one that came later would change the plan of each seed.
const mixedWorkloads = 15

// Mixed draws the plan of a seed from the default mix, by which the catalogue is measured: two in
// eight seeds are of the profile swarm, two of lease, the others of election, member, disk and tight. Lease
// and election ask for registers, and so do two in three of the others; the rest asks for one object
// after the other.
func Mixed(seed uint64) (simulation.Plan, workloads.Workload, error) {
	name := [...]string{"swarm", "lease", "swarm", "member", "tight", "disk", "election", "lease"}[seed%8]
	profile, err := simulation.FindProfile(name)
	if err != nil {
		return simulation.Plan{}, workloads.Workload{}, err
	}
	all := workloads.All()[:mixedWorkloads]
	w := all[0]
	if seed%3 == 0 && name != "lease" && name != "election" {
		w = all[int(seed/3)%len(all)]
	}
	p, err := simulation.MakePlan(seed, profile, w)
	return p, w, err
}
