package catalogue

import (
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// mixedWorkloads is how many entries of workloads.All the [Mixed] function uses. The seed picks an entry
// modulo this number. If the number grew with the list, each new workload would change the plans of existing
// seeds.
const mixedWorkloads = 15

// Mixed generates the test plan and the workload for a seed. It varies both from seed to seed, so that a range
// of seeds can find many kinds of bug. The published figures on how quickly each known bug is found come from
// these plans.
//
// The seed selects a profile, which is a style of random plan (see simulation.FindProfile):
//
//	profile               share of seeds   workload
//	lease                 1/4              register
//	election              1/8              register
//	swarm                 1/4              varies
//	member, disk, tight   1/8 each         varies
//
// Where the workload varies, every third seed takes its workload from workloads.All, and the other seeds use the
// register workload.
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
