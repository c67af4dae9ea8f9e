package campaign

import (
	"cmp"
	"fmt"
	"strings"

	"senkei/internal/base/cmdline"
	"senkei/internal/campaign/matrix"
)

// Shard is an independent piece of a campaign. Shard N of a given campaign is always the same, so it can run
// anywhere and be repeated. Exactly one of Simulation, Runs, Files and Plans is set.
type Shard struct {
	Number     int // counted from 1
	Part       string
	Canary     bool
	Simulation *Simulation // restricted to this shard's seeds
	Runs       []matrix.Cell
	Files      []string
	Plans      []string
}

// Shards splits the campaign into pieces that can run independently. The campaign must be valid.
//
// Stored results identify a shard by its number, so the order of the shards must not change.
func (c Campaign) Shards() []Shard {
	// If you change how many shards this method returns, change Campaign.shardCount to match.
	var all []Shard
	add := func(s Shard) {
		s.Number = len(all) + 1
		all = append(all, s)
	}
	if c.Canary != nil {
		// The canary is a self-test: a simulation with an injected bug. Run it first, so that the user learns
		// early if the campaign cannot find even that bug.
		add(Shard{Part: "canary: " + c.Canary.Place(), Canary: true, Simulation: c.Canary})
	}
	for _, s := range c.Simulations {
		for piece := range s.shardCount() {
			add(Shard{Part: s.Place(), Simulation: new(s.shard(piece))})
		}
	}
	if c.Runs != nil {
		cells := c.Runs.Cells()
		for _, piece := range splitEvenly(cells, cmp.Or(c.Runs.Shards, len(cells))) {
			add(Shard{Part: "runs", Runs: piece})
		}
	}
	if c.Histories != nil {
		for _, piece := range splitEvenly(c.Histories.Files, max(1, c.Histories.Shards)) {
			add(Shard{Part: "histories", Files: piece})
		}
	}
	if len(c.Plans) > 0 {
		add(Shard{Part: "plans", Plans: c.Plans})
	}
	return all
}

// shardCount returns the number of shards without building them.
func (c Campaign) shardCount() int {
	n := 0
	if c.Canary != nil {
		n++
	}
	for _, s := range c.Simulations {
		n += s.shardCount()
	}
	if c.Runs != nil {
		cells := len(c.Runs.Cells())
		n += min(cells, cmp.Or(c.Runs.Shards, cells))
	}
	if c.Histories != nil {
		n += min(len(c.Histories.Files), max(1, c.Histories.Shards))
	}
	if len(c.Plans)+len(c.Corpus) > 0 {
		n++
	}
	return n
}

// splitEvenly splits a list into n pieces of nearly equal size. If the list has fewer than n elements, it
// returns one piece for each element.
func splitEvenly[T any](all []T, n int) (pieces [][]T) {
	n = min(n, len(all))
	for i := range n {
		pieces = append(pieces, all[i*len(all)/n:(i+1)*len(all)/n])
	}
	return pieces
}

func (s Simulation) shardCount() int { return max(1, s.Shards) }

// Range returns the first and the last seed of the simulation. It panics if s.Seeds is malformed.
func (s Simulation) Range() (first, last uint64) {
	first, last, ok := cmdline.ParseSeeds(s.Seeds)
	if !ok {
		panic(fmt.Sprintf("campaign: seeds %q of what is not valid", s.Seeds))
	}
	return first, last
}

// shard returns a copy of s that runs only the seeds of its i-th shard, counted from 0. The seeds are split
// evenly into s.Shards contiguous ranges.
func (s Simulation) shard(i int) Simulation {
	first, last := s.Range()
	n, pieces := last-first+1, uint64(s.shardCount())
	// The products cannot overflow: validation ensures that n < 2^40 and pieces < 2^17.
	from, to := first+uint64(i)*n/pieces, first+uint64(i+1)*n/pieces-1
	s.Seeds, s.Shards = fmt.Sprintf("%d-%d", from, to), 0
	return s
}

// Args returns the command-line flags that reproduce this simulation's settings, except for --seeds. The
// flags can be passed to "senkei sim", "senkei replay" and "senkei shrink".
func (s Simulation) Args() (args []string) {
	if s.Workload == "register" {
		s.Workload = ""
	}
	for _, flag := range [][]string{
		{"--system", s.System}, {"--profile", s.Profile}, {"--workload", s.Workload}, {"--bug", s.Bug},
		{"--rules", strings.ReplaceAll(s.Rules, " ", "")}, {"--disk", s.Disk},
	} {
		if flag[1] != "" {
			args = append(args, flag...)
		}
	}
	if s.Blind {
		args = append(args, "--blind")
	}
	return args
}

// Place returns a short label that tells the user in which simulation a failure was found. For example, a
// simulation with the profile "swarm" and the workload "register" has the label "swarm register". The label does
// not depend on the seeds.
func (s Simulation) Place() string {
	words := []string{s.Profile, cmp.Or(s.Workload, "register")}
	if s.System != "" {
		words = append(words, "of "+s.System)
	}
	if s.Bug != "" {
		words = append(words, "with the bug "+s.Bug)
	}
	if s.Blind {
		words = append(words, "blind")
	}
	if s.Disk != "" {
		words = append(words, "on "+s.Disk+" disks")
	}
	if s.Rules != "" {
		words = append(words, "by the rules of "+s.Rules)
	}
	return strings.Join(words, " ")
}

// Share selects a fraction of a campaign's shards. For example, share 3/8 has every eighth shard, starting with the
// third. Shares let several machines split a campaign without coordinating.
type Share struct{ Which, Of int }

// ParseShare parses a share such as 3/8. It returns false if the text is not a valid share.
func ParseShare(text string) (Share, bool) {
	var s Share
	n, err := fmt.Sscanf(text, "%d/%d", &s.Which, &s.Of)
	wellFormed := n == 2 && err == nil && text == s.String()
	inRange := s.Which >= 1 && s.Which <= s.Of && s.Of <= ShardsMax
	return s, wellFormed && inRange
}

// String formats s as a fraction, such as "3/8", which ParseShare can parse.
func (s Share) String() string { return fmt.Sprintf("%d/%d", s.Which, s.Of) }

// Has reports whether s selects the shard with the given number. For example, Share{Which: 3, Of: 8} selects
// every eighth shard, starting with the third: 3, 11, 19 and so on.
func (s Share) Has(number int) bool { return (number-1)%s.Of == s.Which-1 }
