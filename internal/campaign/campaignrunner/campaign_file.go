package campaignrunner

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"

	"senkei/harness/record"
	"senkei/internal/campaign"
	"senkei/internal/run/binaries"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/sim"
	"senkei/internal/sweep"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// ReadCampaign reads a campaign file, resolves the files that it refers to, and checks its names. So a mistake costs no
// shard. It replaces the credentials in the arguments by references. Any error is a usage error.
func ReadCampaign(path string) (campaign.Campaign, error) {
	c, err := usage.ReadFile(path, "a campaign in YAML", campaign.Read)
	if err != nil {
		return c, err
	}

	c, err = Resolve(c, filepath.Dir(path))
	if err == nil {
		err = errors.Join(c.Validate(), checkNames(c))
	}
	if err == nil && c.Runs != nil {
		err = exportCredentials(c.Runs.Matrix)
	}
	if err != nil {
		return c, usage.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// checkNames returns an error if a simulation in c refers to a store, workload, profile, bug or set of rules that does
// not exist.
func checkNames(c campaign.Campaign) error {
	all := c.Simulations
	if c.Canary != nil {
		all = append(slices.Clone(all), *c.Canary)
	}

	for _, s := range all {
		if err := checkSimulation(s); err != nil {
			return err
		}
		if err := binaries.CheckBug(s.Bug); err != nil {
			return err
		}
	}
	return nil
}

// checkSimulation returns the error with which the workers of s would refuse it.
func checkSimulation(s campaign.Simulation) error {
	var rules sim.RuleClass
	if s.Rules != "" {
		var err error
		rules, err = sim.ParseRuleClasses(s.Rules)
		if err != nil {
			return usage.Errorf("rules: %w", err)
		}
	}

	s.Workload = cmp.Or(s.Workload, workloads.Register().Name)
	if s.System != "" {
		return checkSystemSimulation(s)
	}
	if s.Disk != "" {
		return usage.Errorf("disk: it is for simulations with a system")
	}

	_, profileErr := sweep.FindProfile(s.Profile)
	_, workloadErr := usage.FindWorkload(s.Workload)
	return cmp.Or(sweep.CheckRules(s.Blind, rules), profileErr, workloadErr)
}

// checkSystemSimulation is checkSimulation for the Go programs of a store, whose profiles are those of live runs.
func checkSystemSimulation(s campaign.Simulation) error {
	sys, systemErr := systems.Find(s.System)
	if systemErr == nil && !sys.IsReference() {
		systemErr = sys.Description.CheckVirtual()
	}
	_, profileErr := scenes.FindMix(systems.FaultKinds(sys), s.Profile)
	_, workloadErr := usage.FindWorkload(s.Workload)
	if err := cmp.Or(systemErr, profileErr, workloadErr, record.CheckDiskModel(s.Disk)); err != nil {
		return usage.Wrap(err)
	}

	if s.Blind || s.Rules != "" {
		return usage.Errorf("system %s: blind and rules are for simulations without a system", s.System)
	}
	return nil
}
