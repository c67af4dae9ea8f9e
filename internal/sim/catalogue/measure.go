package catalogue

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"senkei/checker"
	"senkei/internal/base/cmdline"
	"senkei/internal/sim/seedloop"
	"senkei/internal/sim/simulation"
	"senkei/node/bugs"
	"senkei/node/bugs/chosen"
	"senkei/workloads"
)

// An Order holds the parameters of [Measure]: which bug to inject, which seeds to try, and when to stop searching.
type Order struct {
	Bug         string        `json:"bug"`
	First, Last uint64        // inclusive seed range; a Last of 0 runs no seeds
	Enough      int           `json:"enough"` // stop after this many failed runs; Result.Blind may need more
	Corpus      string        `json:"corpus"` // directory of plans to mutate for half of the seeds; optional
	Shrink      time.Duration `json:"shrink"` // time limit for shrinking a failed run into a new saved plan
	// CPU returns the processor time used so far. If it is nil, all times are 0.
	CPU func() time.Duration `json:"-"`
}

// Result is the outcome of measuring one bug.
type Result struct {
	Bug string `json:"bug"`
	// Directed is the result of the bug's directed test, a saved test plan that is designed to trigger the bug.
	// It holds the kind of failure that the plan caused, such as "linearizability", or "" if
	// the plan passed.
	Directed string              `json:"directed"`
	Plan     *simulation.Failure `json:"plan,omitempty"`    // the plan that triggers the bug, or nil
	New      bool                `json:"new,omitempty"`     // whether this measurement derived Plan
	Picture  string              `json:"picture,omitempty"` // SVG of the plan's trace, for bugs that have a story

	Runs   int            `json:"runs"`
	Digest uint64         `json:"digest"` // checksum of all runs; see seedloop.Digest
	Found  map[string]int `json:"found"`  // number of failed runs, by class of failure
	// The number of failures of each kind that a black-box test would have found. Such a test cannot see the
	// nodes' internal state, so it notices only these:
	//   - a node crashes or floods the network;
	//   - the clients' history violates consistency;
	//   - a majority of the nodes does not answer after its faults are healed.
	Blind map[string]int `json:"blind"`
	// BlindRuns is the number of runs in which we looked for a black-box failure, that is, a failure that shows
	// without inspecting the nodes' internal state. It starts out equal to Runs. If none of those runs had such
	// a failure, we try further seeds, and count them here too.
	BlindRuns int           `json:"blind_runs"`
	First     uint64        `json:"first"` // the seed of the first failed run
	CPU       time.Duration `json:"cpu"`   // processor time until the first failed run
	// Called is the number of runs that executed the buggy code.
	Called int `json:"called"`
	// Changed is the number of passing runs that behaved differently when they were repeated with the bug
	// turned off. If no run failed, this count shows whether the bug had any effect at all. Only the first few
	// runs that execute the buggy code are repeated.
	Changed int `json:"changed"`

	Took time.Duration `json:"took"` // processor time of the whole measurement
}

// Total returns the sum of the counts in a map such as Result.Found.
func Total(runs map[string]int) (n int) {
	for _, count := range runs {
		n += count
	}
	return n
}

// measurement holds the state of one call of [Measure].
type measurement struct {
	Order
	bug     bugs.Bug
	number  int
	plans   simulation.Source // generates each seed's plan
	options simulation.Options
	result  Result
}

// checkerMemoryBytes is the checker's memory limit. A bug can make a history very slow to check, and the
// checker gives up on reaching this limit. Ordinary histories need far less.
const checkerMemoryBytes = 32 << 20

// Measure injects one bug into the simulated node, and tests whether the simulator finds it. It first runs the
// saved test plan that is designed to trigger the bug. It then runs one randomly generated test for each seed
// from o.First to o.Last.
//
// The active bug is global to the process, so calls of Measure must not run concurrently.
func Measure(o Order) (Result, error) {
	m := &measurement{
		Order: o, plans: Mixed, options: simulation.Options{Limits: checker.Limits{MemoryBytes: checkerMemoryBytes}},
		result: Result{Bug: o.Bug, Found: map[string]int{}, Blind: map[string]int{}},
	}
	var err error
	m.bug, err = bugs.Get(o.Bug)
	if err != nil {
		return m.result, err
	}
	m.number, err = bugs.Number(o.Bug)
	if err != nil {
		return m.result, err
	}
	if o.Corpus != "" {
		corpus, err := simulation.ReadCorpus(o.Corpus)
		if err != nil {
			return m.result, err
		}
		m.plans = corpus.Among(Mixed)
	}
	if m.CPU == nil {
		m.CPU = func() time.Duration { return 0 }
	}
	began := m.CPU()
	if err := m.runSavedPlan(); err != nil {
		return m.result, err
	}
	if m.needsPlan() && m.result.Plan != nil {
		if err := m.reseed(); err != nil {
			return m.result, err
		}
	}
	failing, err := m.search()
	if err == nil {
		err = m.searchBlackBox()
	}
	if err == nil && m.needsPlan() && failing != nil {
		m.shrink(failing.Plan, failing.Workload)
	}
	m.result.Took = m.CPU() - began
	return m.result, err
}

// Directed loads a bug's directed test, which is a saved test plan that is designed to trigger the bug. It
// returns nil if the bug has no such plan.
func Directed(bug bugs.Bug) (*simulation.Failure, error) {
	text := bug.Plan()
	if len(text) == 0 {
		return nil, nil
	}
	failure, err := simulation.ReadFailure(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("the plan of the bug %s: %w", bug.Name, err)
	}
	return &failure, nil
}

// runSavedPlan runs the saved test plan that should trigger the bug. It runs it once, as "senkei replay" does.
func (m *measurement) runSavedPlan() error {
	given, err := Directed(m.bug)
	if err != nil || given == nil {
		return err
	}
	w, err := workloads.Named(given.Plan.Workload)
	if err != nil {
		return err
	}

	chosen.Put(m.number)
	r := &m.result
	r.Plan = given
	r.Directed = simulation.Run(given.Plan, w, m.options).Class
	if r.Directed == m.bug.FoundBy {
		m.drawPicture(given.Plan, w)
	}
	return nil
}

// reseedsMax is how many other seeds measurement.reseed tries.
const reseedsMax = 50

// reseed looks for another seed with which the saved plan triggers the bug, and makes that the new plan. A change to the
// node's code shifts the simulation's random choices, but often leaves the plan itself as good as it was.
func (m *measurement) reseed() error {
	p := m.result.Plan.Plan
	w, err := workloads.Named(p.Workload)
	if err != nil {
		return err
	}

	for range reseedsMax {
		p.Seed++
		if o := simulation.Run(p, w, m.options); o.Class == m.bug.FoundBy {
			m.replacePlan(p, o)
			m.drawPicture(p, w)
			break
		}
	}
	return nil
}

// needsPlan reports whether the order asks for a new plan, and none has triggered the bug so far.
func (m *measurement) needsPlan() bool { return m.Shrink > 0 && m.result.Directed != m.bug.FoundBy }

// replacePlan makes p, which had the outcome o, the new way to trigger the bug.
func (m *measurement) replacePlan(p simulation.Plan, o simulation.Outcome) {
	failure := simulation.NewFailure(p, o, m.Bug, "")
	failure.Replay = cmdline.Senkei("replay", "node/bugs/"+m.Bug+".json").String()

	r := &m.result
	r.Plan, r.New = &failure, true
	r.Directed = o.Class
}

// search runs the random plan of each seed, in order. It stops early once Order.Enough runs have failed.
//
// It returns the shortest run that produced the expected class of failure (Bug.FoundBy), or nil if none did.
// A run's length is its number of simulator events.
func (m *measurement) search() (shortest *seedloop.Run, err error) {
	if m.Enough <= 0 {
		return nil, nil
	}
	began, r := m.CPU(), &m.result
	record := func(run *seedloop.Run) error {
		o := run.Outcome
		r.Runs++
		r.Digest += seedloop.Digest(run.Seed, o.Hash)
		if chosen.Reached() {
			r.Called++
		}
		if o.Blind != "" {
			r.Blind[o.Blind]++
		}
		if o.Class == "" || o.Class == simulation.ClassUnknown { // an unknown verdict is not a find
			m.compareWithoutBug(run.Plan, run.Workload, o.Hash)
			return nil
		}
		if len(r.Found) == 0 {
			r.First, r.CPU = run.Seed, m.CPU()-began
		}
		r.Found[o.Class]++
		isShorter := shortest == nil || o.Counts.Events < shortest.Outcome.Counts.Events
		if o.Class == m.bug.FoundBy && isShorter {
			shortest = run
		}
		if Total(r.Found) >= m.Enough {
			return seedloop.ErrStop
		}
		return nil
	}
	err = seedloop.Runner{
		First: m.First, Last: m.Last, Source: m.plans, Options: m.options,
		Before: func(*seedloop.Run) { chosen.Put(m.number) }, // compareWithoutBug turns the bug off
		After:  record,
	}.Run(context.Background())
	return shortest, err
}

// searchBlackBox finds out whether the bug can also be detected by a black-box test, which cannot see the
// nodes' internal state. If an earlier run already failed in a way that is visible from outside, there is
// nothing to do. Otherwise searchBlackBox runs the remaining seeds with the checks of internal invariants
// turned off, until one of them fails.
func (m *measurement) searchBlackBox() error {
	r := &m.result
	r.BlindRuns = r.Runs
	chosen.Put(m.number)
	blind := m.options
	blind.Blind = true
	if len(r.Blind) > 0 {
		return nil
	}
	return seedloop.Runner{
		First: m.First + uint64(r.Runs), Last: m.Last, Source: m.plans, Options: blind,
		After: func(run *seedloop.Run) error {
			r.BlindRuns++
			if run.Outcome.Blind == "" {
				return nil
			}
			r.Blind[run.Outcome.Blind]++
			return seedloop.ErrStop
		},
	}.Run(context.Background())
}

// comparedMax limits how many passing runs are repeated with the injected bug turned off. Such a repeat shows
// whether the bug had any effect on the run.
const comparedMax = 10

// compareWithoutBug checks whether the injected bug had any effect on a run that passed. It repeats the run
// with the bug turned off, and increments Result.Changed if the two runs differ. hash is the fingerprint of
// the original run's events.
func (m *measurement) compareWithoutBug(p simulation.Plan, w workloads.Workload, hash uint64) {
	r := &m.result
	// We make this comparison in order to explain why the bug went undetected. There is nothing to explain if an
	// earlier run has detected the bug, and nothing to compare if this run never executed the buggy code.
	if len(r.Found) > 0 || !chosen.Reached() || r.Called > comparedMax {
		return
	}
	chosen.Put(0)
	if simulation.Run(p, w, m.options).Hash != hash {
		r.Changed++
	}
}

// shrinkRuns limits how many runs measurement.shrink may use.
const shrinkRuns = 3000

// shrink reduces the failing plan p to a small one. The small plan goes into Result.Plan, as the new way to
// trigger the bug.
func (m *measurement) shrink(p simulation.Plan, w workloads.Workload) {
	ctx, cancel := context.WithTimeout(context.Background(), m.Shrink)
	defer cancel()
	chosen.Put(m.number)
	m.options.ShrinkRuns, m.options.StopAtFirst = shrinkRuns, true
	small, fails := simulation.Shrink(ctx, p, w, m.options)
	if fails {
		m.replacePlan(small.Plan, small.Outcome)
	}
}
