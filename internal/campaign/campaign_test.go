package campaign

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/internal/dev/golden"
)

const sample = `
name: nightly
canary: {profile: swarm, bug: fsync-after-ack, seeds: 1-5}
simulations:
- {profile: swarm, seeds: 1-20000, shards: 40}
- {profile: member, bug: lost-vote, seeds: 1-801, shards: 8}
runs: {workloads: [register, set], seeds: 1-3, time: 5s, shards: 4}
histories: {files: [a.jsonl, b.jsonl, c.jsonl], shards: 2}
`

func campaignOf(t require.TestingT, text string) Campaign {
	c, err := Read(strings.NewReader(text))
	require.NoError(t, err)
	return c
}

func TestShardsPartitionTheCampaign(t *testing.T) {
	c := campaignOf(t, sample)
	all := c.Shards()
	require.Len(t, all, 1+40+8+4+2)
	require.Equal(t, c.shardCount(), len(all))
	seeds := map[string]uint64{}
	runs, files := 0, 0
	for i, s := range all {
		require.Equal(t, i+1, s.Number)
		runs, files = runs+len(s.Runs), files+len(s.Files)
		if s.Simulation == nil {
			continue
		}
		first, last := s.Simulation.Range()
		if !s.Canary {
			require.Equal(t, seeds[s.Part]+1, first, s.Part)
			seeds[s.Part] = last
		}
	}
	require.Equal(t, map[string]uint64{"swarm register": 20000, "member register with the bug lost-vote": 801}, seeds)
	require.Equal(t, 6, runs)
	require.Equal(t, 3, files)
	again := campaignOf(t, string(c.Text()))
	require.Equal(t, c.ID(), again.ID())
	require.Equal(t, all, again.Shards())
}

func TestSharesPartitionTheShards(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, of := rapid.IntRange(1, 200).Draw(t, "shards"), rapid.IntRange(1, 50).Draw(t, "machines")
		for number := 1; number <= n; number++ {
			has := 0
			for which := 1; which <= of; which++ {
				share, ok := ParseShare(fmt.Sprintf("%d/%d", which, of))
				require.True(t, ok)
				if share.Has(number) {
					has++
				}
			}
			require.Equal(t, 1, has)
		}
	})
	for _, wrong := range []string{"", "0/3", "4/3", "1/0", "1", "1/2/3", "-1/2", "1/2 ", "+1/2", "01/2"} {
		_, ok := ParseShare(wrong)
		require.False(t, ok, wrong)
	}
}

func TestInvalidCampaignsAreRefused(t *testing.T) {
	for text, says := range map[string]string{
		"name: a b": "it names folders and jobs", "name: a": "it asks for nothing", "name: a\nseed: 1": "unknown field",
		"name: a\nsimulations: [{seeds: 1-5}]":                                                                "simulation 1: it names no profile",
		"name: a\nsimulations: [{profile: swarm, seeds: 5-1}]":                                                "the smaller first",
		"name: a\nsimulations: [{profile: swarm, seeds: 1-5, shards: 6}]":                                     "choose 1 to the number of seeds",
		"name: a\nsimulations: [{profile: swarm, seeds: 1-1000000000000, shards: 100001}]":                    "more than 100000",
		"name: a\ncanary: {profile: swarm, seeds: 1-5}":                                                       "it needs a bug",
		"name: a\nhistories: {files: []}":                                                                     "files names none",
		"name: a\nruns: {seeds: 9-1}":                                                                         "runs: seeds",
		"name: a\nsimulations: [{profile: swarm, seeds: 1-5}]\npadding: " + strings.Repeat("x", fileBytesMax): "split it",
	} {
		_, err := Read(strings.NewReader(text))
		require.ErrorContains(t, err, says)
	}
}

// drawDone draws a shard's result. Results of the same variant differ only in their cost.
func drawDone(t *rapid.T, number, variant int) Done {
	d := Done{
		Facts: Facts{
			Number: number, Part: "swarm register", Runs: 100, Digest: uint64(number*7 + variant), Operations: 1000,
			OK: 900,
		},
	}
	if number%3 == 0 {
		d.Failed, d.First = 1+variant, number
		d.Findings = Gather([]Finding{
			{
				Finder: fmt.Sprint("I", number%2), Shape: "write", Place: "swarm", Runs: 1,
				Seeds: []uint64{uint64(number)}, Plan: json.RawMessage(`{"a":1}`),
			},
		})
	}
	d.CPU, d.Took = time.Duration(rapid.IntRange(1, 1e9).Draw(t, "cpu")), time.Second
	d.Began = time.Unix(int64(rapid.IntRange(0, 1e9).Draw(t, "began")), 0).UTC()
	return d
}

func TestMergeIgnoresOrderAndDuplicates(t *testing.T) {
	c := campaignOf(t, "name: a\nsimulations: [{profile: swarm, seeds: 1-1000, shards: 12}]")
	rapid.Check(t, func(t *rapid.T) {
		var told []Result
		for range rapid.IntRange(1, 20).Draw(t, "results") {
			r := NewResult(c, "v1")
			numbers := rapid.SliceOfNDistinct(rapid.IntRange(1, 12), 0, 4, rapid.ID[int]).Draw(t, "numbers")
			slices.Sort(numbers)
			for _, number := range numbers {
				r.Done = append(r.Done,
					drawDone(t, number, rapid.SampledFrom([]int{0, 0, 0, 1, 2, 3, 4}).Draw(t, "variant")))
			}
			told = append(told, r)
		}
		bytesOf := func(r Result, err error) string {
			require.NoError(t, err)
			var text bytes.Buffer
			require.NoError(t, r.Write(&text))
			again, err := ReadResult(bytes.NewReader(text.Bytes()))
			require.NoError(t, err)
			var twice bytes.Buffer
			require.NoError(t, again.Write(&twice))
			require.Equal(t, text.String(), twice.String())
			return text.String()
		}
		once := bytesOf(Merge(told...))
		// Add duplicates, shuffle, and merge some results in advance.
		other := slices.Clone(told)
		for range rapid.IntRange(0, 5).Draw(t, "duplicates") {
			other = append(other, rapid.SampledFrom(told).Draw(t, "duplicate"))
		}
		other = rapid.Permutation(other).Draw(t, "order")
		cut := rapid.IntRange(0, len(other)-1).Draw(t, "cut")
		part, err := Merge(other[cut:]...)
		require.NoError(t, err)
		require.Equal(t, once, bytesOf(Merge(append(other[:cut:cut], part)...)))
	})
}

func TestMergeRejectsOtherCampaignsAndVersions(t *testing.T) {
	a := campaignOf(t, "name: a\nsimulations: [{profile: swarm, seeds: 1-10}]")
	b := campaignOf(t, "name: a\nsimulations: [{profile: swarm, seeds: 1-11}]")
	_, err := Merge(NewResult(a, "v1"), NewResult(b, "v1"))
	golden.Says(t, err)
	_, err = Merge(NewResult(a, "v1"), NewResult(a, "v2"))
	golden.Says(t, err)
	_, err = Merge()
	require.Error(t, err)
}

func done(number int, change func(*Done)) Done {
	d := Done{
		Facts: Facts{Number: number, Part: "swarm register", Runs: 100, Digest: uint64(number)},
		Cost:  Cost{CPU: time.Second, Began: time.Unix(int64(number), 0).UTC()},
	}
	change(&d)
	return d
}

func TestSummaryCountsShardsOnceAndListsMissing(t *testing.T) {
	found := func(d *Done) {
		d.Failed, d.First, d.Bug, d.Part = 3, 50, "lost-vote", "member register with the bug lost-vote"
		d.Findings = []Finding{
			{Finder: "I3", Shape: "write", Place: "member", Runs: 3, Seeds: []uint64{9}, Plan: json.RawMessage(`{}`)},
		}
	}
	canary := func(failed int) func(*Done) {
		return func(d *Done) {
			d.Canary, d.Failed, d.First, d.Part = true, failed, min(failed, 1), "canary"
			d.Findings = []Finding{{Finder: "I8", Shape: "write", Place: "swarm", Runs: 1}}
		}
	}
	plain := func(*Done) {}
	r := Result{
		Shards: 8,
		Done: []Done{
			done(1, canary(5)), done(2, plain), done(3, plain),
			done(5, func(d *Done) { d.Bug, d.Part = "lost-vote", "member register with the bug lost-vote" }),
			done(6, found), done(8, found),
		},
	}
	s := r.Summary()
	require.Equal(t, []int{4, 7}, s.Missing)
	require.Equal(t, 500, s.Runs)
	require.Equal(t, 6, s.Failed)
	require.Equal(t, uint64(2+3+5+6+8), s.Digest)
	require.Equal(t, Found, s.Canary)
	require.Len(t, s.Groups, 1, "the canary's findings are none")
	require.Equal(t, 6, s.Groups[0].Runs)
	require.Equal(t, []int{6, 8}, s.Groups[0].Shards)
	kill := s.Parts[2]
	require.Equal(t, 150, kill.KillRuns, "one shard without, and the fiftieth run of the next")
	require.Equal(t, 1500*time.Millisecond, kill.KillCPU)
	require.Equal(t, ExitFinding, s.ExitCode())

	require.Equal(t, Missed, Result{Shards: 1, Done: []Done{done(1, canary(0))}}.Summary().Canary)
	require.Equal(t, ExitUnknown, Result{Shards: 1, Done: []Done{done(1, canary(0))}}.Summary().ExitCode())
	require.Equal(t, ExitUnknown, Result{Shards: 2, Done: []Done{done(1, plain)}}.Summary().ExitCode(),
		"a shard is missing")
	require.Equal(t, ExitUnknown,
		Result{Shards: 1, Done: []Done{done(1, func(d *Done) {
			d.OutcomeHashes = []string{"1", "2"}
		})}}.Summary().ExitCode(), "a simulation told two things")
	require.Equal(t, ExitValid, Result{Shards: 1, Done: []Done{done(1, plain)}}.Summary().ExitCode())
}

func TestGroupsAreNewKnownGoneAndBackAgain(t *testing.T) {
	with := func(finders ...string) Summary {
		var s Summary
		for _, finder := range finders {
			s.Groups = append(s.Groups, Group{Finding: Finding{Finder: finder}})
		}
		return s
	}
	var told []string
	for _, r := range Compare(with("a", "b", "c"), with("a", "d"), with("a", "b"), with("b")) {
		told = append(told, fmt.Sprintf("%s %s %d", r.Finder, r.Status, r.Seen))
	}
	require.Equal(t, []string{"c new 1", "a back again 3", "b known 3", "d gone 1"}, told)
}

func TestNumbersRoundTrip(t *testing.T) {
	require.Equal(t, "1-40,43,50-51",
		append(AllNumbers(campaignOf(t, "name: a\nsimulations: [{profile: swarm, seeds: 1-40, shards: 40}]")), 43, 50,
			51).String())
	rapid.Check(t, func(t *rapid.T) {
		numbers := Numbers(rapid.SliceOfNDistinct(rapid.IntRange(1, 60), 1, 40, rapid.ID[int]).Draw(t, "numbers"))
		slices.Sort(numbers)
		again, err := ParseNumbers(numbers.String())
		require.NoError(t, err)
		require.Equal(t, numbers, again)
	})
	for _, wrong := range []string{"", "0", "3-1", "1,1", "2-4,4", "1-", "1-100001", "-1", "a"} {
		_, err := ParseNumbers(wrong)
		require.Error(t, err, wrong)
	}
}

func TestNegativeShardsOfRunsAreRefused(t *testing.T) {
	const runs = "name: c\nruns: {systems: [node], workloads: [register], faults: [kill], runtimes: [local], seeds: 1-2"
	_, err := Read(strings.NewReader(runs + ", shards: 1}"))
	require.NoError(t, err)
	_, err = Read(strings.NewReader(runs + ", shards: -1}"))
	require.ErrorContains(t, err, "runs: -1 shards")
}

func TestSimulationPassesOnItsRules(t *testing.T) {
	s := Simulation{Profile: "swarm", Rules: "safety, liveness"}
	require.Equal(t, []string{"--profile", "swarm", "--rules", "safety,liveness"}, s.Args())
}
