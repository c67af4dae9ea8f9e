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

// Source draws the plan of a seed, with its workload: always the same.
type Source func(seed uint64) (Plan, workloads.Workload, error)

// Corpus are plans from which others are drawn. An empty one changes nothing.
type Corpus []Plan

// ReadCorpus reads all plans of a folder, the files *.json, in the order of their names. The error names
// the file that is no plan.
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

// turn is how many seeds in a row use the corpus, and how many get fresh plans after them. It equals one
// cycle of the default mix of profiles.
const turn = 8

// Among returns a source that gives every other eight seeds a plan like one of the corpus, and the others what
// they had.
func (c Corpus) Among(anew Source) Source {
	return func(seed uint64) (Plan, workloads.Workload, error) {
		if len(c) == 0 || seed/turn%2 == 0 {
			return anew(seed)
		}
		drawn := seed/(2*turn)*turn + seed%turn // how many before it were
		p := Mutate(c[drawn%uint64(len(c))], seed)
		w, err := workloads.Named(p.Workload)
		return p, w, err
	}
}

// A corpus grows little by little, so that it holds what several profiles come to, and what was found with
// its own plans.
const (
	learntMax = 10  // plans that a campaign adds
	soughtMax = 50  // situations for which it looks for one
	corpusMax = 100 // plans to which it grows
	// learntOperationsMax is the most operations that a plan may have. A mutant of a longer plan takes as long to run
	// as a fresh plan.
	learntOperationsMax = 160
)

// Learnt is a plan that a corpus lacked.
type Learnt struct {
	Name      string // of the situation that it ends with
	Plan      Plan
	Outcome   Outcome
	reached   Reached
	followers int // of mutantsTried mutants, those that come to the situation as well
}

// mutantsTried is how many mutants of a plan are tried before the plan is kept. If a plan only barely reached a
// situation, its mutants miss it.
const mutantsTried = 10

// Learn returns plans for a campaign's rare situations that no plan in the corpus reaches, rarest marks
// first. It draws the plans of the campaign's seeds again.
func (c Corpus) Learn(s *Survey, draw Source) (all []Learnt, err error) {
	known := Reached{}
	for _, p := range c {
		w, err := workloads.Named(p.Workload)
		if err != nil {
			return nil, err
		}
		Run(p, w, Options{Reached: known})
	}
	sought := 0
	for _, sight := range s.Rare() {
		if len(all) >= learntMax || len(c)+len(all) >= corpusMax || sought >= soughtMax {
			break
		}
		if _, there := known[sight.Situation]; there {
			continue
		}
		sought++
		l, err := mostFollowed(sight, draw)
		if err != nil {
			return nil, err
		}
		if l.followers > 0 {
			maps.Copy(known, l.reached)
			all = append(all, l)
		}
	}
	return all, nil
}

// mostFollowed looks at the plans that reached a situation soonest, and returns the one with the most mutants that reach
// it too. If no plan qualifies, the result has no followers.
func mostFollowed(sight Sight, draw Source) (best Learnt, err error) {
	for _, visit := range sight.Soonest {
		p, w, err := draw(visit.Seed)
		if err != nil {
			return Learnt{}, err
		}
		l := Learnt{Name: sight.Situation.String(), Plan: p.until(visit.At), reached: Reached{}}
		if len(l.Plan.Operations) > learntOperationsMax {
			continue
		}
		l.Outcome = Run(l.Plan, w, Options{Reached: l.reached})
		if _, there := l.reached[sight.Situation]; !there || l.Outcome.Class != "" {
			continue
		}
		for seed := range uint64(mutantsTried) {
			reached := Reached{}
			Run(Mutate(l.Plan, seed), w, Options{Reached: reached})
			if _, there := reached[sight.Situation]; there {
				l.followers++
			}
		}
		if l.followers > best.followers {
			best = l
		}
	}
	return best, nil
}

// soonMax is how many operations a plan has after what it is kept for.
const soonMax = 20

// until ends a plan two election timeouts after a time, and lets clients ask for the next things meanwhile. Until then it
// goes as before.
func (p Plan) until(at time.Duration) Plan {
	end := min(p.Safety, at+2*p.Settings.ElectionTimeout)
	before, _ := slices.BinarySearchFunc(p.Operations, at, func(op Operation, at time.Duration) int { return cmp.Compare(op.At, at) })
	p.Operations = slices.Clone(p.Operations[:min(len(p.Operations), before+soonMax)])
	p.Faults, p.Interventions = slices.Clone(p.Faults), slices.Clone(p.Interventions)
	for i, after := 0, p.Operations[before:]; i < len(after); i++ {
		after[i].At = min(after[i].At, at+(end-at)*time.Duration(i)/soonMax)
	}
	p.end(end)
	return p
}
