package campaign

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"

	"github.com/goccy/go-yaml"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/schema"
	"senkei/internal/campaign/matrix"
)

// Campaign specifies a batch of tests. It can hold four kinds: simulations, runs on real nodes, checks of
// history files, and replays of saved simulations. The work is split into shards, which are independent
// pieces that can run on different machines.
//
// Users write a campaign as a YAML file, so the YAML keys of this struct and its parts must not change.
type Campaign struct {
	Name        string       `yaml:"name"` // also names the results directory
	Simulations []Simulation `yaml:"simulations,omitempty"`
	Runs        *Runs        `yaml:"runs,omitempty"`
	Histories   *Histories   `yaml:"histories,omitempty"`
	// Corpus lists the paths of saved simulation plans, in the format of failure.json. Each plan is replayed
	// as a regression test.
	//
	// Other machines cannot read these paths. Before the campaign is sent to them, the contents of the files
	// are therefore copied into the Plans field.
	Corpus []string `yaml:"corpus,omitempty"`
	Plans  []string `yaml:"plans,omitempty"`
	// Canary is the campaign's self-test: a simulation with a deliberately injected bug. If the campaign
	// misses this bug, it could miss real ones too. The report then calls the campaign "blind", and a clean
	// result proves nothing.
	Canary *Simulation `yaml:"canary,omitempty"`
}

// Simulation specifies a series of simulated runs, one for each seed in a range.
type Simulation struct {
	// System, if set, names a Go store whose unchanged programs are simulated.
	System string `yaml:"system,omitempty"`

	Profile  string `yaml:"profile"`
	Workload string `yaml:"workload,omitempty"` // defaults to register
	Bug      string `yaml:"bug,omitempty"`      // bug to inject into the node
	Blind    bool   `yaml:"blind,omitempty"`    // check only the clients' history, not the invariants
	Seeds    string `yaml:"seeds"`              // such as 1-10000
	Shards   int    `yaml:"shards,omitempty"`   // number of shards; 0 means 1
	Rules    string `yaml:"rules,omitempty"`    // classes of rules to check, such as safety,liveness; empty means all
	Disk     string `yaml:"disk,omitempty"`     // with System, the model of the disks: posix or journal
}

// Runs specifies test runs on real nodes. The embedded Matrix lists systems, workloads, faults and so on, and
// there is one run for each combination of them.
type Runs struct {
	matrix.Matrix `yaml:",inline"`
	Shards        int `yaml:"shards,omitempty"` // 0 means one shard per run
}

// Histories lists history files to check.
type Histories struct {
	Files     []string `yaml:"files"`
	Arguments []string `yaml:"arguments,omitempty"` // flags for senkei check, such as --model=register
	Shards    int      `yaml:"shards,omitempty"`    // 0 means 1
}

// Limits on the size of a campaign.
const (
	fileBytesMax = 4 << 20
	// ShardsMax bounds the shards of a campaign.
	ShardsMax = 100_000
	plansMax  = 1000
	// seedsMax bounds the seeds of one simulation.
	seedsMax = 1_000_000_000_000
)

// Read reads a campaign from YAML. An error either names the offending line or says how to fix the problem.
func Read(r io.Reader) (Campaign, error) {
	c, err := schema.Read[Campaign](r, fileBytesMax)
	if err != nil {
		return c, err
	}
	if c.Runs != nil {
		c.Runs.Name = c.Name
	}
	return c, c.Validate()
}

// Text returns the campaign as YAML, in the form that Read accepts.
func (c Campaign) Text() []byte {
	text, err := yaml.Marshal(c)
	if err != nil {
		panic(fmt.Sprintf("campaign: write a campaign: %v", err)) // strings and numbers always marshal
	}
	return text
}

// ID returns a hash of the campaign's contents. Equal campaigns have equal IDs.
func (c Campaign) ID() string {
	sum := sha256.Sum256(c.Text())
	return hex.EncodeToString(sum[:8])
}

// Bugs lists the bugs that the campaign deliberately injects, sorted and without duplicates.
func (c Campaign) Bugs() []string {
	all := map[string]bool{}
	for _, s := range c.Simulations {
		all[s.Bug] = true
	}
	if c.Canary != nil {
		all[c.Canary.Bug] = true
	}
	delete(all, "")
	return slices.Sorted(maps.Keys(all))
}

var namePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$`)

// Validate returns an error that names the first invalid part of the campaign.
func (c Campaign) Validate() error {
	if !namePattern.MatchString(c.Name) {
		return fmt.Errorf("name %q: it names folders and jobs, with at most 40 lowercase letters, digits and dashes",
			c.Name)
	}
	for i, s := range c.Simulations {
		if err := s.validate(); err != nil {
			return fmt.Errorf("simulation %d: %w", i+1, err)
		}
	}
	if c.Canary != nil {
		if err := c.Canary.validate(); err != nil {
			return fmt.Errorf("canary: %w", err)
		}
		if c.Canary.Bug == "" {
			return errors.New("canary: it needs a bug that must be found; senkei bugs lists them")
		}
		if c.Canary.Shards > 1 {
			return errors.New("canary: it is one shard; omit shards")
		}
	}
	if c.Runs != nil {
		if err := c.Runs.Validate(); err != nil {
			return fmt.Errorf("runs: %w", err)
		}
		if c.Runs.Shards < 0 {
			return fmt.Errorf("runs: %d shards: choose 1 or more, or omit shards", c.Runs.Shards)
		}
	}
	if h := c.Histories; h != nil && len(h.Files) == 0 {
		return errors.New("histories: files names none")
	}
	if len(c.Plans) > plansMax {
		return fmt.Errorf("%d plans are more than %d: leave some out", len(c.Plans), plansMax)
	}
	switch n := c.shardCount(); {
	case n == 0:
		return errors.New("it asks for nothing: write simulations, runs, histories or a corpus")
	case n > ShardsMax:
		return fmt.Errorf("%d shards are more than %d: cut it into fewer", n, ShardsMax)
	}
	return nil
}

func (s Simulation) validate() error {
	first, last, ok := cmdline.ParseSeeds(s.Seeds)
	switch {
	case s.Profile == "":
		return errors.New("it names no profile, such as swarm")
	case !ok || last-first >= seedsMax:
		return fmt.Errorf("seeds %q: write one number, or two such as 1-10000, the smaller first and at most %d apart",
			s.Seeds, int64(seedsMax))
	case s.Shards < 0 || uint64(s.Shards) > last-first+1:
		return fmt.Errorf("%d shards: choose 1 to the number of seeds", s.Shards)
	}
	return nil
}
