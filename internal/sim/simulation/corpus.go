package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"senkei/workloads"
)

// This file implements coverage-guided fuzzing of simulation plans.
//
// Some situations are so rare that a fresh random plan seldom reaches them. A situation is either one branch of
// the node's code, or two branches that run close together in time (see Situation). But once one plan has
// reached a rare situation, copies of that plan with small random changes (see Mutate) often reach it too.
//
// So we save that plan in a collection, the corpus. Later runs over a range of seeds then spend half of their
// seeds on changed copies of the saved plans.

// Source returns the plan and workload for a seed. It must be deterministic.
type Source func(seed uint64) (Plan, workloads.Workload, error)

// Corpus is a set of stored plans that reach rare situations in the node's code. As in coverage-guided
// fuzzing, new plans are derived from them by mutation (see [Corpus.Among]). A Corpus may be empty.
type Corpus []Plan

// ReadCorpus reads the plans in the *.json files of dir, in the order of their names. An error
// names the offending file.
func ReadCorpus(dir string) (Corpus, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var c Corpus
	for _, file := range files {
		if filepath.Ext(file.Name()) != ".json" {
			continue
		}
		path := filepath.Join(dir, file.Name())
		p, err := readPlan(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		c = append(c, p)
	}
	return c, nil
}

func readPlan(path string) (Plan, error) {
	text, err := os.Open(path)
	if err != nil {
		return Plan{}, err
	}
	defer text.Close()
	f, err := ReadFailure(text)
	if err == nil {
		_, err = workloads.Named(f.Plan.Workload)
	}
	return f.Plan, err
}

// corpusBlockSeeds is how many consecutive seeds [Corpus.Among] gives to fresh plans before it switches to
// mutated plans, and vice versa.
//
// The value is 8 because catalogue.Mixed cycles through its styles of fresh plan once every eight seeds. A
// block of eight seeds gets all of them. If we switched after every seed, the fresh plans would never use the
// styles that belong to odd seeds.
const corpusBlockSeeds = 8

// Among mixes the corpus into a source of fresh plans. The returned Source alternates in blocks of eight seeds:
// seeds 0 to 7 get their plans from freshPlans, seeds 8 to 15 get randomly changed copies of the corpus's
// plans, and so on. If the corpus is empty, every seed gets its plan from freshPlans.
func (c Corpus) Among(freshPlans Source) Source {
	return func(seed uint64) (Plan, workloads.Workload, error) {
		if len(c) == 0 || seed/corpusBlockSeeds%2 == 0 {
			return freshPlans(seed)
		}
		// We want to cycle through all plans of the corpus, but only seeds 8 to 15, 24 to 31 and so on get
		// here. With 16 plans, c[seed%16] would never pick the first eight. So renumber the seeds without gaps:
		// 8 to 15 become 0 to 7, and 24 to 31 become 8 to 15.
		turn := seed/(2*corpusBlockSeeds)*corpusBlockSeeds + seed%corpusBlockSeeds
		p := Mutate(c[turn%uint64(len(c))], seed)
		w, err := workloads.Named(p.Workload)
		return p, w, err
	}
}

// These limits make the corpus grow slowly, which keeps its plans diverse. Many runs use a changed copy of a
// plan from the corpus, and such a copy may be added to the corpus in turn. Without the limits, near-duplicates
// of the first few plans would soon fill the corpus, and leave no room for plans of a different kind.
const (
	learntMax             = 10  // plans added per seed sweep
	situationsExaminedMax = 50  // situations examined per seed sweep
	corpusMax             = 100 // total size at which learning stops
	// learntOperationsMax limits the number of operations in a plan that is added to the corpus. Corpus plans
	// are kept short so that their mutants run faster than freshly generated plans.
	learntOperationsMax = 160
)

// A Learnt value is a test plan that is worth saving for future fuzzing, together with the plan's outcome. The
// plan reaches rarely executed code that none of the plans saved so far reaches. [Corpus.Learn] finds such
// plans.
type Learnt struct {
	Name        string // name of the situation, which the plan reaches near its end
	Plan        Plan
	Outcome     Outcome
	reached     Reached
	variantHits int // how many randomly changed copies of Plan also reach the situation
}

// planVariantsTried is how many randomly changed copies of a plan are run to decide whether the plan is worth
// keeping. If none of the copies reaches the rare code that the original reached, then the original got there
// by a fluke, and is of no use for fuzzing.
const planVariantsTried = 10

// Learn proposes new plans for the corpus. It looks in s, the code coverage of many runs, for code that was
// rarely executed (see [Survey.Rare]). If no plan in the corpus reaches a piece of that code yet, Learn proposes
// the plan of a run that did.
//
// A Survey remembers only the seed of each run, so Learn needs planForSeed to rebuild the run's plan. Pass the
// same Source that generated the surveyed runs.
func (c Corpus) Learn(s *Survey, planForSeed Source) (all []Learnt, err error) {
	known := Reached{}
	for _, p := range c {
		w, err := workloads.Named(p.Workload)
		if err != nil {
			return nil, err
		}
		Run(p, w, Options{Reached: known})
	}
	sought := 0
	for _, stats := range s.Rare() {
		if len(all) >= learntMax || len(c)+len(all) >= corpusMax || sought >= situationsExaminedMax {
			break
		}
		if _, there := known[stats.Situation]; there {
			continue
		}
		sought++
		l, err := mostRobustPlan(stats, planForSeed)
		if err != nil {
			return nil, err
		}
		if l.variantHits > 0 {
			maps.Copy(known, l.reached)
			all = append(all, l)
		}
	}
	return all, nil
}

// mostRobustPlan looks for a plan that reliably reaches the rare code that stats describes. Its candidates
// are the plans of the runs that reached this code earliest. It runs several randomly changed copies of each
// candidate, counts how many of the copies reach the code too, and returns the candidate with the highest
// count. If no copy reaches the code, best.variantHits is 0.
func mostRobustPlan(stats Sight, planForSeed Source) (best Learnt, err error) {
	for _, visit := range stats.Soonest {
		p, w, err := planForSeed(visit.Seed)
		if err != nil {
			return Learnt{}, err
		}
		// We will run many mutated copies of this plan, so make it short. Cut it off soon after visit.At, the
		// time at which it reached the code that we are interested in.
		l := Learnt{Name: stats.Situation.String(), Plan: p.truncateAfter(visit.At), reached: Reached{}}
		if len(l.Plan.Operations) > learntOperationsMax {
			continue
		}
		l.Outcome = Run(l.Plan, w, Options{Reached: l.reached})
		if _, there := l.reached[stats.Situation]; !there || l.Outcome.Class != "" {
			continue
		}
		for seed := range uint64(planVariantsTried) {
			reached := Reached{}
			Run(Mutate(l.Plan, seed), w, Options{Reached: reached})
			if _, there := reached[stats.Situation]; there {
				l.variantHits++
			}
		}
		if l.variantHits > best.variantHits {
			best = l
		}
	}
	return best, nil
}

// When truncateAfter shortens a plan, it keeps a few operations after the moment of interest, so that clients
// can observe what happens next. trailingOperationsMax limits their number.
const trailingOperationsMax = 20

// truncateAfter returns a shorter copy of the plan. The copy is unchanged up to the time "at", and stops
// starting operations and faults at most two election timeouts later.
func (p Plan) truncateAfter(at time.Duration) Plan {
	end := min(p.Safety, at+2*p.Settings.ElectionTimeout)
	before, _ := slices.BinarySearchFunc(p.Operations, at, func(op Operation, at time.Duration) int {
		return cmp.Compare(op.At, at)
	})
	// If something went wrong at the time "at", we need clients to notice. So keep a few of the later
	// operations, and move them earlier where necessary, so that they start before the plan's new end.
	p.Operations = slices.Clone(p.Operations[:min(len(p.Operations), before+trailingOperationsMax)])
	p.Faults, p.Interventions = slices.Clone(p.Faults), slices.Clone(p.Interventions)
	for i, after := 0, p.Operations[before:]; i < len(after); i++ {
		after[i].At = min(after[i].At, at+(end-at)*time.Duration(i)/trailingOperationsMax)
	}
	p.endAt(end)
	return p
}
