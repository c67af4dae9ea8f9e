// Package sweep runs a seed sweep in worker processes. A sweep simulates one cluster for each seed of a range.
//
// The parent process calls Config.RunWorkers. Each worker is a "senkei sim --worker" process that calls Config.Work.
// With n workers, each one runs every n-th seed, and prints a SeedResult for each of its seeds. The tally's counts and
// digest depend only on the seeds and the code. They do not depend on the number of workers or the order of their
// results.
//
// Two kinds of sweep need no workers, because their nodes are processes already: [Config.RunGoStore] for a Go store,
// and [UserNodeSweep] for a user's node program.
package sweep

import (
	"time"

	"senkei/harness/record/signature"
	"senkei/internal/base/cmdline"
	"senkei/internal/campaign"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Config holds the settings that all runs of a sweep share. Its Profile and Workload fields must hold known
// names.
type Config struct {
	campaign.Simulation
	Options     simulation.Options
	NodeCommand string // starts a user's node; empty for the reference node
	NodeCount   int    // how many of the user's nodes there are; 0 leaves it to the profile
	// SystemArgs holds the flags that shape the runs of a System, beyond those of the Simulation.
	SystemArgs  []string
	ResultsDir  string // directory for failed runs
	KeepMax     int    // how many failed runs a worker saves
	Corpus      string // directory of plans to mutate; empty for none
	StopAtFirst bool
	Known       signature.Known
	Version     string // Senkei's version, which saved runs record

	// Schedule, if not nil, replaces the faults of each plan of state machines.
	Schedule *runsetup.ScheduleText
	// Budget is the time after which no seed begins, or 0 if there is no limit.
	Budget time.Duration
}

// CheckRules returns a usage error if a simulation is to check some rules, and also to be blind.
func CheckRules(blind bool, rules sim.RuleClass) error {
	if blind && rules != 0 {
		return usage.Errorf("--blind checks no rules: leave out --blind or --rules")
	}
	return nil
}

// FindProfile returns the profile of state machines with the given name. Its error is a usage error.
func FindProfile(name string) (simulation.Profile, error) {
	profile, err := simulation.FindProfile(name)
	if err == nil {
		return profile, nil
	}
	if _, isScene := scenes.Find(nemesis.Kinds(), name); isScene {
		return profile, usage.Errorf("--profile: %q is a scene, which needs a system, as in `%s`",
			name, cmdline.Senkei("sim", "node").Flag("profile", name))
	}
	return profile, usage.Errorf("--profile: %w", err)
}

// Range is a range of seeds, both ends included.
type Range struct {
	First, Last uint64
	// IsOpen is set if the user chose no seeds, but a budget. Last is then out of reach.
	IsOpen bool
}

// Count returns the number of seeds.
func (r Range) Count() int { return int(r.Last-r.First) + 1 }

// Shrunk is the output of "senkei shrink --json".
//
// Users' scripts read it, so the JSON names must not change.
type Shrunk struct {
	Failure simulation.Failure `json:"failure,omitzero"` // only for a plan
	Text    string             `json:"text"`             // one-sentence description of the failure
	Dir     string             `json:"dir"`              // where the run is saved
	Runs    int                `json:"runs"`             // runs spent on shrinking
	// Stopped says why shrinking ended early, such as "ran out of time".
	Stopped simulation.Stop `json:"stopped,omitempty"`
	// Signature is the failure that was kept, and Others lists those that smaller runs had besides.
	Signature signature.Signature `json:"signature,omitzero"`
	Others    signature.Failures  `json:"other_failures,omitempty"`
}
