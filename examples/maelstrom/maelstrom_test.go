package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

var (
	trialRuns = flag.Int("runs", 0, "how often TestTrial runs each node; 0 skips it")
	trialJobs = flag.Int("jobs", 10, "how many runs of TestTrial take place at once")
)

// challenge says how to test a workload, and what its mistake must cause.
type challenge struct {
	workload string
	flags    string // those of Gossip Glomers, if it has this workload
	short    string // flags that follow them in a short run
	found    string // part of the reason why the mistake is invalid; empty if it can show in several ways
}

const (
	partition = " --nemesis partition"
	total     = " --availability total"
	// The short runs of stores that converge leave several times the time that the nodes need to catch up.
	converging = "--time-limit 3 --rate 50 --settle 4"
)

var challenges = []challenge{
	{"echo", "--node-count 1 --time-limit 10", "--time-limit 2 --rate 20", `got "" back`},
	{"unique-ids", "--node-count 3 --time-limit 30 --rate 1000" + total + partition, "--time-limit 2", "given twice"},
	{"broadcast", "--node-count 5 --time-limit 20 --rate 10" + partition, converging, "final read"},
	{"g-set", "--node-count 5 --time-limit 20 --rate 10" + partition, converging, "final read"},
	{"g-counter", "--node-count 3 --time-limit 20 --rate 100" + partition, converging, "acknowledged adds sum to"},
	{"pn-counter", "--node-count 5 --time-limit 20 --rate 10" + partition, converging, "acknowledged adds sum to"},
	{"lin-kv", "--node-count 3 --concurrency 2n --time-limit 20 --rate 100", "--time-limit 3", ""},
	{
		"kafka", "--node-count 2 --concurrency 2n --time-limit 20 --rate 1000",
		"--time-limit 2 --rate 200 --settle 2", "offset",
	},
	{"txn-list-append", "--node-count 2 --time-limit 10 --rate 100", "--time-limit 3 --latency 5", ""},
	{
		"txn-rw-register",
		"--node-count 2 --concurrency 2n --time-limit 20 --rate 1000 --consistency-models read-committed" +
			total + partition,
		"--time-limit 4", "",
	},
}

// programs holds the paths of the two programs under test.
type programs struct{ senkei, node string }

func build(t *testing.T) programs {
	return programs{testprogram.Build(t, "senkei/cmd/senkei"), testprogram.Build(t, "senkei/examples/maelstrom")}
}

// result is the outcome of one run.
type result struct {
	Verdict, Reason string
	command         string
}

func (r result) String() string { return fmt.Sprintf("%s: %s\n%s", r.Verdict, r.Reason, r.command) }

// run runs "senkei maelstrom test" once. It may be called from any goroutine.
func (p programs) run(t *testing.T, workload, flags string, seed int, mistake bool) result {
	args := slices.Concat(
		[]string{"maelstrom", "test", "-w", workload, "--bin", p.node, "--results", t.TempDir(), "--json"},
		strings.Fields(flags), []string{"--seed", strconv.Itoa(seed), "--", workload})
	if mistake {
		args = append(args, "mistake")
	}
	var progress strings.Builder
	cmd := exec.CommandContext(t.Context(), p.senkei, args...)
	cmd.Stderr = &progress
	output, _ := cmd.Output() // the exit code is compared below
	r := result{command: "senkei " + strings.Join(args, " ")}
	if err := json.Unmarshal(output, &r); err != nil {
		r.Verdict, r.Reason = "error", progress.String()
		return r
	}
	assert.Equal(t, slices.Index([]string{"valid", "invalid", "unknown"}, r.Verdict), cmd.ProcessState.ExitCode(), r)
	return r
}

// inParallel calls f for 0 to n-1, up to jobs times at once. The runs mostly sleep, so there can be more of them than
// the processors that limit t.Parallel.
func inParallel(n, jobs int, f func(i int)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, jobs)
	for i := range n {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			f(i)
		})
	}
	running.Wait()
}

func TestEachWorkloadHasAChallenge(t *testing.T) {
	require.Len(t, challenges, len(workloads))
	for _, c := range challenges {
		require.Contains(t, workloads, c.workload)
	}
}

func TestNodesPassAndMistakesAreFound(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	p := build(t)
	inParallel(len(challenges), len(challenges), func(i int) {
		c := challenges[i]
		correct := p.run(t, c.workload, c.flags+" "+c.short, 1, false)
		assert.Equal(t, "valid", correct.Verdict, correct)
		mistaken := p.run(t, c.workload, c.flags+" "+c.short, 1, true)
		// Some mistakes show only if a read wins a race, which a short run can lack. TestTrial measures how often.
		for seed := 2; seed <= 5 && mistaken.Verdict == "valid"; seed++ {
			mistaken = p.run(t, c.workload, c.flags+" "+c.short, seed, true)
		}
		assert.Equal(t, "invalid", mistaken.Verdict, mistaken)
		assert.Contains(t, mistaken.Reason, c.found, mistaken)
	})
}

// TestTrial runs each node many times at full length; see "make test-maelstrom". A correct node must always pass, and
// a mistake must be found in 19 runs of 20.
func TestTrial(t *testing.T) {
	if *trialRuns == 0 {
		t.Skip("only with -runs")
	}
	p := build(t)
	for _, c := range challenges {
		t.Run(c.workload, func(t *testing.T) {
			results := make([]result, 2**trialRuns)
			inParallel(len(results), *trialJobs, func(i int) { results[i] = p.run(t, c.workload, c.flags, 1+i/2, i%2 == 1) })
			var passed, found int
			for i, r := range results {
				switch mistake := i%2 == 1; {
				case !mistake && r.Verdict == "valid":
					passed++
				case mistake && r.Verdict == "invalid" && strings.Contains(r.Reason, c.found):
					found++
				default:
					t.Log(r)
				}
			}
			t.Logf("of %d runs each, the correct node passed %d, and the mistake was found in %d", *trialRuns, passed, found)
			assert.Equal(t, *trialRuns, passed)
			assert.GreaterOrEqual(t, 20*found, 19**trialRuns)
		})
	}
}
