package campaign

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"
)

// Summary is what the shards of a result come to together.
type Summary struct {
	Done, Shards int
	Missing      []int // numbers of the shards that are not there, ascending
	// Disputed are the shards of simulations of which different facts were told.
	Disputed   []int
	Broken     []Broken
	Began      time.Time // of the first shard
	CPU        time.Duration
	Runs       int // like all counts, without the canary
	Failed     int
	Unknown    int
	Digest     uint64
	Operations int
	OK         int
	Events     int
	Faults     map[string]int
	Marks      map[string]uint64
	Groups     []Group // by key
	Parts      []Part  // in the order of the campaign
	Canary     Canary
}

// Broken is a shard that had to be begun again.
type Broken struct {
	Number int
	Why    []string
}

// Group is all findings with one key.
type Group struct {
	Finding       // has the smallest Seeds, the smallest Plan and the first shard's Text
	Shards  []int // ascending
	// Rest is how many runs of the same finder and place were not shrunk, so that they may belong
	// here or to another group of the two.
	Rest int
	Bug  string
	Kept string // the folder of a run that shows it, where one was kept
}

// Part is all shards of one part of the campaign.
type Part struct {
	Name, Bug    string
	Shards, Runs int
	Failed       int
	Digest       uint64
	CPU          time.Duration
	// Kill says how a bug was met: after how many of its runs, counted in the order of the
	// shards, and after how much processor time, which is in proportion. Zero where it was not.
	KillRuns int
	KillCPU  time.Duration
}

// Canary says whether the planted bug was found.
type Canary string

// What became of the canary.
const (
	NoCanary Canary = "no canary" // the campaign has none
	Awaited  Canary = "awaited"   // its shard has not ended
	Found    Canary = "found"
	Missed   Canary = "missed" // the campaign is blind
)

// Summary sums up a result. What the campaign's shards are it need not know: what is missing
// follows from their number.
func (r Result) Summary() Summary {
	s := Summary{Done: len(r.Done), Shards: r.Shards, Faults: map[string]int{}, Marks: map[string]uint64{}, Canary: NoCanary}
	groups, parts := map[string]*Group{}, map[string]*Part{}
	var order []string
	next := 1
	for _, d := range r.Done {
		for ; next < d.Number; next++ {
			s.Missing = append(s.Missing, next)
		}
		next = d.Number + 1
		s.take(d)
		for _, f := range d.Findings {
			if !d.Canary {
				gather(groups, d, f)
			}
		}
		if parts[d.Part] == nil {
			parts[d.Part] = &Part{Name: d.Part, Bug: d.Bug}
			order = append(order, d.Part)
		}
		parts[d.Part].take(d)
	}
	for ; next <= r.Shards; next++ {
		s.Missing = append(s.Missing, next)
	}
	s.Groups = settled(groups)
	for _, name := range order {
		s.Parts = append(s.Parts, *parts[name])
	}
	if s.Canary == NoCanary && len(s.Missing) > 0 {
		s.Canary = Awaited
	}
	return s
}

func (s *Summary) take(d Done) {
	s.CPU += d.CPU
	if s.Began.IsZero() || d.Began.Before(s.Began) {
		s.Began = d.Began
	}
	if len(d.Told) > 1 && !d.Live {
		s.Disputed = append(s.Disputed, d.Number)
	}
	if len(d.Broken) > 0 {
		s.Broken = append(s.Broken, Broken{d.Number, d.Broken})
	}
	if d.Canary {
		s.Canary = Missed
		if d.Failed > 0 {
			s.Canary = Found
		}
		return
	}
	s.Runs += d.Runs
	s.Failed += d.Failed
	s.Unknown += d.Unknown
	s.Digest += d.Digest
	s.Operations += d.Operations
	s.OK += d.OK
	s.Events += d.Events
	for kind, n := range d.Faults {
		s.Faults[kind] += n
	}
	for mark, n := range d.Marks {
		s.Marks[mark] += n
	}
}

func (p *Part) take(d Done) {
	if p.KillRuns == 0 && d.Failed > 0 {
		p.KillRuns = p.Runs + d.First
		p.KillCPU = p.CPU + time.Duration(float64(d.CPU)*float64(d.First)/float64(d.Runs))
	}
	p.Shards++
	p.Runs += d.Runs
	p.Failed += d.Failed
	p.Digest += d.Digest
	p.CPU += d.CPU
}

// gather puts a finding into its group.
func gather(groups map[string]*Group, d Done, f Finding) {
	g := groups[f.Key()]
	if g == nil {
		groups[f.Key()] = &Group{Finding: f, Shards: []int{d.Number}, Bug: d.Bug, Kept: d.Kept[f.Key()]}
		return
	}
	g.Finding = unite(g.Finding, f)
	g.Shards = append(g.Shards, d.Number)
	g.Kept = cmp.Or(g.Kept, d.Kept[f.Key()])
}

// settled sorts the groups, and puts runs that were not shrunk where they may belong: to the
// first group of their finder and place, if there is one.
func settled(groups map[string]*Group) (all []Group) {
	first := map[[2]string]*Group{}
	keys := slices.Sorted(maps.Keys(groups))
	for _, key := range keys {
		g := groups[key]
		if at := [2]string{g.Finder, g.Place}; g.Shape != NotShrunk && first[at] == nil {
			first[at] = g
		}
	}
	for _, key := range keys {
		g := groups[key]
		if to := first[[2]string{g.Finder, g.Place}]; g.Shape == NotShrunk && to != nil {
			to.Rest += g.Runs
			delete(groups, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		all = append(all, *groups[key])
	}
	return all
}

// unite puts two findings of one group together. The earlier one speaks for both.
func unite(a, b Finding) Finding {
	a.Runs += b.Runs
	a.Seeds = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Seeds, b.Seeds))))
	a.Seeds = a.Seeds[:min(len(a.Seeds), seedsToldMax)]
	if len(b.Plan) > 0 && (len(a.Plan) == 0 || cmp.Or(cmp.Compare(len(b.Plan), len(a.Plan)), bytes.Compare(b.Plan, a.Plan)) < 0) {
		a.Plan = b.Plan
	}
	return a
}

// Gather puts the findings of one shard into groups, as a result holds them. Of more groups
// than a result may hold the first are kept; the shard's count of failed runs has all.
func Gather(findings []Finding) []Finding {
	groups := map[string]Finding{}
	for _, f := range findings {
		f = f.Bounded()
		if other, known := groups[f.Key()]; known {
			f = unite(other, f)
		}
		groups[f.Key()] = f
	}
	var all []Finding
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		all = append(all, groups[key])
	}
	return all[:min(len(all), FindingsMax)]
}

// ExitCode is the campaign's exit code. It is 1 if something was found. It is 2 if the campaign is blind, is
// incomplete, or has conflicting results or unknown runs. Otherwise it is 0.
func (s Summary) ExitCode() int {
	switch {
	case s.Failed > 0:
		return ExitFinding
	case s.Canary == Missed || s.Unknown > 0 || len(s.Missing)+len(s.Disputed) > 0:
		return ExitUnknown
	default:
		return ExitValid
	}
}
