package campaign

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"senkei/internal/run/tally"
)

// Summary holds the totals over all shards of a Result. Result.Summary computes it.
type Summary struct {
	Done, Shards int
	Missing      []int // shards without a result, ascending
	// Disputed lists the shards that should be deterministic but reported conflicting results.
	Disputed   []int
	Broken     []Broken
	Began      time.Time // start of the earliest shard
	CPU        time.Duration
	Runs       int // this count and those below exclude the canary's shard
	Failed     int
	Unknown    int // without the inconclusive runs that other seeds make up for
	Digest     uint64
	Operations int
	OK         int
	Events     int
	Faults     map[string]int
	Marks      map[string]uint64
	Groups     []Group // sorted by Key
	Parts      []Part  // in the order of the campaign
	Canary     Canary
}

// A Broken value describes a shard that completed only after being retried. Number identifies the shard, and Why
// holds the error message of each failed attempt.
type Broken struct {
	Number int
	Why    []string
}

// Group combines matching findings from all shards. Two findings match if they have the same Finding.Key.
type Group struct {
	Finding       // the shards' findings, combined by mergeFindings
	Shards  []int // ascending
	// The number of further failed runs that probably show the same bug. They are not counted in Finding.Runs.
	//
	// These runs failed the same check in the same test. To confirm that the trigger is the same too, we would
	// have had to shrink each run to a small failing case, and that was not done.
	Rest int
	Bug  string
	Kept string // directory of a saved example run, if any
}

// Part holds the totals for one kind of test in a campaign, such as all seeds of one simulation. The work may
// have been split into several pieces (shards), whose counts are added up here.
type Part struct {
	Name, Bug    string
	Shards, Runs int
	Failed       int
	Digest       uint64
	CPU          time.Duration
	// KillRuns measures how quickly a bug was found (or "killed", as in mutation testing). It is the number
	// of runs up to and including the first failed run, or 0 if no run failed. The runs are counted as if
	// they had been executed one after another, in the campaign's order.
	KillRuns int
	// KillCPU estimates how much processor time it took to find a bug (to "kill" it, as mutation testing says).
	// That is the time up to the first failed run, assuming that all runs of one shard take equally long. It is
	// 0 if no run failed.
	KillCPU time.Duration
}

// Canary is the outcome of a campaign's self-test. The self-test is a simulation with a deliberately injected
// bug, which the campaign must find; see Campaign.Canary.
type Canary string

// The outcomes of the canary, the simulation whose injected bug the campaign must find.
const (
	NoCanary Canary = "no canary" // the campaign has none
	Awaited  Canary = "awaited"   // shards are missing, and one of them may be the canary's
	Found    Canary = "found"
	Missed   Canary = "missed" // the bug was not found, so a clean result proves nothing
)

// Summary computes the totals of the result, groups its findings and lists its missing shards.
func (r Result) Summary() Summary {
	s := Summary{
		Done: len(r.Done), Shards: r.Shards, Faults: map[string]int{}, Marks: map[string]uint64{}, Canary: NoCanary,
	}
	groups, parts := map[string]*Group{}, map[string]*Part{}
	var order []string
	next := 1
	for _, d := range r.Done {
		for ; next < d.Number; next++ {
			s.Missing = append(s.Missing, next)
		}
		next = d.Number + 1
		s.add(d)
		for _, f := range d.Findings {
			if !d.Canary {
				addToGroup(groups, d, f)
			}
		}
		if parts[d.Part] == nil {
			parts[d.Part] = &Part{Name: d.Part, Bug: d.Bug}
			order = append(order, d.Part)
		}
		parts[d.Part].add(d)
	}
	for ; next <= r.Shards; next++ {
		s.Missing = append(s.Missing, next)
	}
	t := r.Tally(nil, 0)
	for series, c := range t.Series() {
		if t.Tolerates(series, tally.Inconclusive) {
			s.Unknown -= c.Inconclusive
		}
	}
	s.Groups = foldUnshrunk(groups)
	for _, name := range order {
		s.Parts = append(s.Parts, *parts[name])
	}
	if s.Canary == NoCanary && len(s.Missing) > 0 {
		s.Canary = Awaited
	}
	return s
}

// add adds the outcome of one shard to the summary.
func (s *Summary) add(d Done) {
	s.CPU += d.CPU
	if s.Began.IsZero() || d.Began.Before(s.Began) {
		s.Began = d.Began
	}
	if d.isDisputed() {
		s.Disputed = append(s.Disputed, d.Number)
	}
	if len(d.Broken) > 0 {
		s.Broken = append(s.Broken, Broken{d.Number, d.Broken})
	}
	if d.Canary {
		// This shard is the campaign's self-test, which runs with an injected bug. Record only whether it found
		// that bug. Its failures are intended, so its runs are left out of the totals.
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

func (p *Part) add(d Done) {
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

// addToGroup merges the finding f of shard d into the group that has f's key. It creates the group if there
// is none.
func addToGroup(groups map[string]*Group, d Done, f Finding) {
	g := groups[f.Key()]
	if g == nil {
		groups[f.Key()] = &Group{Finding: f, Shards: []int{d.Number}, Bug: d.Bug, Kept: d.Kept[f.Key()]}
		return
	}
	g.Finding = mergeFindings(g.Finding, f)
	g.Shards = slices.Compact(append(g.Shards, d.Number))
	g.Kept = cmp.Or(g.Kept, d.Kept[f.Key()])
}

// foldUnshrunk avoids reporting one bug twice. Failures are grouped by the operations and faults that trigger
// them, but we learn the trigger only by shrinking a run to a small case. So the runs that were not shrunk end
// up in a group of their own, although they probably show the same bug as the runs that were.
//
// foldUnshrunk merges such a group into the first group of shrunk runs that failed the same check in the same
// test, if there is one. It returns the remaining groups, sorted by key.
func foldUnshrunk(groups map[string]*Group) (all []Group) {
	first := map[[3]string]*Group{}
	keys := slices.Sorted(maps.Keys(groups))
	for _, key := range keys {
		g := groups[key]
		if at := [3]string{g.Finder, g.Place, g.Failures.First().String()}; g.Shape != NotShrunk && first[at] == nil {
			first[at] = g
		}
	}
	for _, key := range keys {
		g := groups[key]
		if to := first[[3]string{g.Finder, g.Place, g.Failures.First().String()}]; g.Shape == NotShrunk && to != nil {
			to.Rest += g.Runs
			delete(groups, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		all = append(all, *groups[key])
	}
	return all
}

// mergeFindings merges two findings that have the same key. The result has the total run count, the shorter
// of the two plans, and the lowest seeds (at most findingSeedsMax). All other fields come from the first
// finding.
func mergeFindings(a, b Finding) Finding {
	a.Runs += b.Runs
	a.Seeds = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Seeds, b.Seeds))))
	a.Seeds = a.Seeds[:min(len(a.Seeds), findingSeedsMax)]
	if len(b.Plan) == 0 {
		return a
	}
	isSmaller := cmp.Or(cmp.Compare(len(b.Plan), len(a.Plan)), bytes.Compare(b.Plan, a.Plan)) < 0
	if len(a.Plan) == 0 || isSmaller {
		a.Plan = b.Plan
	}
	return a
}

// Gather deduplicates the findings of one shard. It merges those that have the same key and failures, and returns
// the result sorted by key.
//
// The list is capped at FindingsMax entries, so some failed runs may not be counted in any finding.
func Gather(findings []Finding) []Finding {
	groups := map[string]Finding{}
	for _, f := range findings {
		f = f.Bounded()
		if other, known := groups[f.shardKey()]; known {
			f = mergeFindings(other, f)
		}
		groups[f.shardKey()] = f
	}
	var all []Finding
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		all = append(all, groups[key])
	}
	return all[:min(len(all), FindingsMax)]
}

// ExitCode returns the campaign's exit code, the first of these that applies:
//
//   - ExitFinding if a run failed.
//   - ExitUnknown if the campaign missed its canary bug.
//   - ExitUnknown if a run reached no verdict.
//   - ExitUnknown if a shard is missing or has conflicting results.
//   - ExitValid otherwise.
func (s Summary) ExitCode() int {
	var t tally.Tally
	t.AddCounts("", tally.Counts{Runs: s.Runs, Violated: s.Failed, Undecided: s.Unknown})
	addGaps(&t, s.Canary == Missed, len(s.Missing), len(s.Disputed))
	return t.ExitCode()
}
