package sweep

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// ReadCorpus reads the --corpus directory. A corpus is a collection of plans from earlier sweeps, which later sweeps
// mutate. A directory that does not exist yet is an empty corpus.
func (c Config) ReadCorpus() (simulation.Corpus, error) {
	if c.Corpus == "" {
		return nil, nil
	}
	corpus, err := simulation.ReadCorpus(c.Corpus)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, usage.Errorf("--corpus: %w", err)
	}
	return corpus, nil
}

// Learns is true if this sweep adds plans to the corpus. The corpus is a directory of saved plans, from which
// later runs derive new ones. Two kinds of sweep read the corpus but never add to it:
//
//   - A sweep with an injected bug, because the corpus must reflect the behavior of the bug-free node.
//   - A sweep that stops at the first failure (StopAtFirst). Timing decides which seeds it runs, so the
//     corpus would become nondeterministic.
func (c Config) Learns() bool { return c.Corpus != "" && c.Bug == "" && !c.StopAtFirst }

// source loads the corpus. It also returns a function that turns a seed into a plan. Some seeds get a new
// random plan, and the others get a mutated plan from the corpus.
func (c Config) source() (simulation.Corpus, simulation.Source, error) {
	profile, err := simulation.FindProfile(c.Profile)
	if err != nil {
		return nil, nil, err
	}
	w, err := workloads.Named(c.Workload)
	if err != nil {
		return nil, nil, err
	}
	corpus, err := c.ReadCorpus()
	return corpus, corpus.Among(func(seed uint64) (simulation.Plan, workloads.Workload, error) {
		p, err := simulation.MakePlan(seed, profile, w)
		if err == nil {
			_, err = c.applySchedule(&p)
		}
		return p, w, err
	}), err
}

// Growth says how a sweep has changed its corpus.
type Growth struct{ Before, Added int }

// ExtendCorpus lets the corpus learn from the sweep t, which has ended. It returns nil if the corpus was left alone.
// A failure to extend it is treated as by [tally.Tally.Abort].
func (c Config) ExtendCorpus(t *Totals) (*Growth, error) {
	// Timing decides which seeds an incomplete sweep has run, and must not decide what the corpus holds.
	if !c.Learns() || !t.IsComplete() {
		return nil, nil
	}

	before, added, err := c.Learn(&t.Survey)
	if err != nil {
		return nil, t.Tally.Abort(err)
	}
	return &Growth{before, added}, nil
}

// Learn extends the corpus after a sweep, with the plans that reached new coverage. s records what the
// sweep's runs covered. Learn returns the old size of the corpus, and the number of plans added.
func (c Config) Learn(s *simulation.Survey) (before, added int, err error) {
	corpus, draw, err := c.source()
	if err != nil {
		return 0, 0, err
	}
	all, err := corpus.Learn(s, draw)
	if err != nil {
		return 0, 0, err
	}
	if err := os.MkdirAll(c.Corpus, 0o755); err != nil {
		return 0, 0, err
	}
	for _, l := range all {
		path := filepath.Join(c.Corpus, l.Name+".json")
		failure := simulation.NewFailure(l.Plan, l.Outcome, "", c.Version)
		failure.Replay = cmdline.Senkei("replay", path).String()
		// Write compact JSON: a plan has hundreds of operations and is not meant to be read.
		if err := output.WriteFile(path, func(w io.Writer) error {
			return json.NewEncoder(w).Encode(failure)
		}); err != nil {
			return 0, 0, err
		}
	}
	return len(corpus), len(all), nil
}
