package main

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"

	"senkei/harness/campaign"
	"senkei/internal/base/usage"
	"senkei/internal/batch/campaignrunner"
	"senkei/internal/run/binaries"
)

// readCampaign reads a campaign file and resolves the files that it refers to.
func readCampaign(path string) (campaign.Campaign, error) {
	c, err := usage.ReadFile(path, "a campaign in YAML", campaign.Read)
	if err != nil {
		return c, err
	}
	c, err = campaignrunner.Resolve(c, filepath.Dir(path))
	if err == nil {
		err = errors.Join(c.Validate(), checkNames(c))
	}
	if err != nil {
		return c, usage.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// checkNames returns an error if a simulation in c refers to a workload, profile, bug or set of rules that
// does not exist.
func checkNames(c campaign.Campaign) error {
	all := c.Simulations
	if c.Canary != nil {
		all = append(slices.Clone(all), *c.Canary)
	}
	for _, s := range all {
		f := simFlags{Simulation: s, limits: defaultLimits()}
		f.Workload = cmp.Or(f.Workload, "register")
		if s.Rules != "" {
			if err := (rulesFlag{&f.rules}).Set(s.Rules); err != nil {
				return usage.Errorf("rules: %w", err)
			}
		}
		if s.Disk != "" && s.System == "" {
			return usage.Errorf("disk: it is for simulations with a system")
		}
		check := func() error { _, _, err := f.resolve(); return err }
		if s.System != "" {
			check = f.checkVirtualNames
		}
		if err := check(); err != nil {
			return err
		}
		if err := binaries.CheckBug(s.Bug); err != nil {
			return err
		}
	}
	return nil
}
