package tally

import (
	"cmp"
	"slices"

	"senkei/checker"
	"senkei/harness/record/signature"
)

// This file groups the runs that did not pass by their signatures. A run with several failures is in several groups.

// Run describes a run that did not pass. Its JSON is part of the output of --json.
type Run struct {
	Series   string             `json:"-"`
	Outcome  Outcome            `json:"-"` // without regard to known failures
	Failures signature.Failures `json:"-"`
	Copies   int                `json:"-"` // how many further runs it stands for

	Name   string   `json:"name,omitempty"` // if the seed alone does not tell the run
	Seed   uint64   `json:"seed"`
	Reason string   `json:"reason,omitempty"`
	Doubts []string `json:"doubts,omitempty"` // warnings that belong next to any mention of its failure
	Dir    string   `json:"dir,omitempty"`    // empty if it was not kept
	Replay string   `json:"replay,omitempty"`
}

// Given returns the outcome of a run with these failures, once the known ones are set aside.
func (o Outcome) Given(known signature.Known, failures signature.Failures) Outcome {
	switch fresh := known.New(failures); {
	case len(fresh) == len(failures):
		return o
	case o == Violated && !failures.First().IsViolation(): // the violation has no signature
		return o
	case len(fresh) == 0:
		return Known
	case fresh.First().IsViolation():
		return o
	}
	return Undecided
}

// AddRun is like Add, but sets known failures aside, and keeps r for its groups. It returns the outcome that counts.
func (t *Tally) AddRun(r Run, notes ...string) Outcome {
	t.Add(r.Series, r.Outcome, notes...)
	return t.Describe(r)
}

// Describe is AddRun for a run that has been counted already.
func (t *Tally) Describe(r Run) Outcome {
	o := r.Outcome.Given(t.Known, r.Failures)
	t.AddCounts(r.Series, r.Outcome.counts(-1-r.Copies).plus(o.counts(1+r.Copies)))
	if o != Passed {
		t.described = append(t.described, r)
	}
	return o
}

// Group holds the runs with one signature, or those without any that have one outcome. Its JSON is part of the output
// of --json.
type Group struct {
	Signature signature.Signature `json:"signature,omitzero"`
	// Entries holds the lines for a file of known failures: the group's own, and those that came along with it.
	Entries []string `json:"entries,omitempty"`
	Outcome Outcome  `json:"outcome"`
	Runs    int      `json:"runs"`
	Example Run      `json:"example"` // its Reason is that of this failure
	Members []Run    `json:"-"`       // in the order of their seeds
}

// Title names the group's kind of failure.
func (g Group) Title() string { return cmp.Or(g.Signature.String(), g.Outcome.String()) }

// IsExplained reports whether the verdict and the report of the example are about the group's failure.
func (g Group) IsExplained() bool { return g.Example.Failures.First() == g.Signature }

// NeedsBrokenOrder reports whether the group's failure needs a power cut that ext4 and XFS prevent.
func (g Group) NeedsBrokenOrder() bool { return g.Signature.Fault == signature.UnorderedPowerCut }

// Groups returns the groups: the gravest first, then those that real disks allow, and then the largest. It leaves out the
// runs that were inconclusive, if others make up for them.
func (t *Tally) Groups() []Group {
	type key struct {
		signature signature.Signature
		outcome   Outcome
	}
	members := map[key][]Run{}
	for _, r := range t.described {
		if len(r.Failures) == 0 && !t.Tolerates(r.Series, r.Outcome) {
			k := key{outcome: r.Outcome}
			members[k] = append(members[k], r)
		}
		for _, f := range t.Known.Listed(r.Failures) {
			k := key{f.Signature, t.outcomeOf(f)}
			if f.Signature != r.Failures.First() {
				r.Reason = f.Reason
			}
			members[k] = append(members[k], r)
		}
	}
	var groups []Group
	for k, runs := range members {
		groups = append(groups, t.newGroup(k.signature, k.outcome, runs))
	}
	gravity := []Outcome{Violated, Undecided, Inconclusive, Known}
	slices.SortFunc(groups, func(a, b Group) int {
		return cmp.Or(
			cmp.Compare(slices.Index(gravity, a.Outcome), slices.Index(gravity, b.Outcome)),
			trueFirst(!a.NeedsBrokenOrder(), !b.NeedsBrokenOrder()),
			trueFirst(a.IsExplained(), b.IsExplained()),
			cmp.Compare(b.Runs, a.Runs),
			cmp.Compare(a.Title(), b.Title()),
		)
	})
	return groups
}

func (t *Tally) outcomeOf(f signature.Failure) Outcome {
	f.Secondary = false // it stands for its group
	switch {
	case t.Known.Covers(f):
		return Known
	case f.Signature.IsViolation():
		return Violated
	}
	return Undecided
}

func (t *Tally) newGroup(s signature.Signature, o Outcome, runs []Run) Group {
	slices.SortStableFunc(runs, func(a, b Run) int { return cmp.Compare(a.Seed, b.Seed) })
	g := Group{Signature: s, Outcome: o, Members: runs}
	g.Example = slices.MinFunc(runs, func(a, b Run) int {
		return cmp.Or(trueFirst(a.Dir != "", b.Dir != ""), trueFirst(a.Failures.First() == s, b.Failures.First() == s))
	})
	var entries signature.Failures
	for _, r := range runs {
		g.Runs += 1 + r.Copies
		own := slices.DeleteFunc(slices.Clone(r.Failures), func(f signature.Failure) bool { return f.Signature != s })
		entries = entries.With(own...)
		if o != Known {
			entries = entries.With(t.Known.New(r.Failures.After(s))...)
		}
	}
	for _, f := range entries {
		if f.Signature.IsOfStore() || o == Known {
			g.Entries = append(g.Entries, f.Entry())
		}
	}
	return g
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// Unmatched returns the known failures that no run had.
func (t *Tally) Unmatched() []string {
	unmatched := slices.Clone(t.Known)
	for _, r := range t.described {
		for _, f := range r.Failures {
			unmatched = slices.DeleteFunc(unmatched, f.IsCoveredBy)
		}
	}
	return unmatched
}

// Examples decides which runs to keep, so that every group has an example. The zero value has seen no run.
type Examples struct{ kept map[exampleKey]int }

type exampleKey struct {
	signature signature.Signature
	isFirst   bool // a run's report explains only its first failure
}

// exampleKindsMax bounds the disk space, if a message differs in every run.
const exampleKindsMax = 100

// Admit reports whether to keep a run that did not pass. It admits up to limit runs that begin with the same failure, but
// only one if that is known.
func (e *Examples) Admit(known signature.Known, failures signature.Failures, limit int) (keep bool) {
	if e.kept == nil {
		e.kept = map[exampleKey]int{}
	}
	if limit <= 0 || len(e.kept) >= exampleKindsMax {
		return false
	}
	first := exampleKey{failures.First(), true}
	keep = e.kept[first] == 0 || e.kept[first] < limit && !known.CoversFirst(failures)
	e.kept[first]++
	for _, f := range known.Listed(failures) {
		k := exampleKey{signature: f.Signature}
		keep = keep || e.kept[k] == 0
		e.kept[k]++
	}
	return keep
}

// Report is the output of --json for many runs. Its JSON names must not change.
type Report struct {
	// Status is the verdict on the store, which known failures count against. They do not count for ExitCode.
	Status    checker.Status `json:"status"`
	ExitCode  int            `json:"exit_code"`
	Summary   string         `json:"summary"`
	Groups    []Group        `json:"groups,omitempty"`
	Unmatched []string       `json:"known_not_seen,omitempty"`
	Skipped   []string       `json:"skipped,omitempty"`
	Warnings  []string       `json:"warnings,omitempty"`
}

// Summarize returns the report on t, whose groups the caller may have completed.
func (t *Tally) Summarize(groups []Group) Report {
	v := t.Verdict()
	r := Report{
		Status: v.Status, ExitCode: t.ExitCode(), Summary: cmp.Or(v.Reason, v.Summary), Groups: groups,
		Unmatched: t.Unmatched(), Warnings: t.WarningLines(),
	}
	if slices.ContainsFunc(groups, func(g Group) bool { return g.Signature.IsViolation() }) {
		r.Status = checker.Invalid
	} else if r.Status == checker.Valid && t.Total().Known > 0 {
		r.Status = checker.Unknown
	}
	return r
}
