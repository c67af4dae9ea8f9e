package sweep

import (
	"fmt"
	"path/filepath"

	"senkei/internal/base/cmdline"
	"senkei/internal/campaign"
	"senkei/internal/run/tally"
)

// This file builds the commands that repeat the failures of a sweep.

// ReplayCommand returns the command that replays a seed or a file.
func ReplayCommand(seedOrFile string, s campaign.Simulation) cmdline.Command {
	if s.System != "" {
		return cmdline.Senkei("sim").Flag("seeds", seedOrFile).Args(s.Args()...)
	}
	return cmdline.Senkei("replay", seedOrFile).Args(s.Args()...)
}

// WithNodeFlags adds --node, --nodes and --rules to a command that repeats a plan.
func (c Config) WithNodeFlags(command cmdline.Command) cmdline.Command {
	if c.NodeCommand != "" {
		command = command.Flag("node", c.NodeCommand)
	}
	if c.NodeCount > 0 {
		command = command.Flag("nodes", c.NodeCount)
	}
	if c.Options.Rules != 0 {
		command = command.Flag("rules", c.Options.Rules)
	}
	return command
}

// seedCommand returns the sweep of state machines that has only the given seed.
func (c Config) seedCommand(seed uint64) cmdline.Command {
	command := cmdline.Senkei("sim").Flag("seeds", seed).Flag("profile", c.Profile).Flag("workload", c.Workload)
	command = c.WithNodeFlags(command)
	if c.Blind {
		command = command.Flag("blind", true)
	}
	if c.Bug != "" {
		command = command.Flag("bug", c.Bug)
	}
	if c.Schedule != nil {
		command = command.Flag("schedule", c.Schedule.Path)
	}
	return command
}

// Groups is [Totals.Groups], with the commands that replay the examples.
func (c Config) Groups(t *Totals) (groups []tally.Group, designRuns int) {
	groups, designRuns = t.Groups()
	for i, g := range groups {
		groups[i].Example.Replay = c.replayInstructions(g.Example.Seed, g.Example.Dir)
	}
	return groups, designRuns
}

// replayInstructions says how to repeat a failed seed, normally as a command. dir is where its run was saved, or "".
func (c Config) replayInstructions(seed uint64, dir string) string {
	isSaved := dir != ""
	if c.System != "" {
		if isSaved {
			return cmdline.Senkei("replay", dir).String()
		}
		return ReplayCommand(fmt.Sprint(seed), c.Simulation).Args(c.SystemArgs...).String()
	}

	if c.Corpus == "" && c.Schedule == nil {
		return c.WithNodeFlags(ReplayCommand(fmt.Sprint(seed), c.Simulation)).String()
	}

	// The plan depends on a corpus or a schedule, which can change. So the saved plan is the safest way to repeat the run.
	if isSaved {
		return ReplayCommand(filepath.Join(dir, "failure.json"), campaign.Simulation{}).String()
	}
	if c.Schedule != nil {
		return c.seedCommand(seed).String()
	}
	return "the same seeds with a larger --keep, and " + c.Corpus + " as it was"
}
