//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/internal/base/gocmd"
	"senkei/internal/dev/testlevel"
)

var (
	storeRange = flag.String("stores", "", "run the stores that these seeds draw, such as 17,20 or 1-300")
	releases   = flag.String("releases", "", "the releases to compare with: commits or absolute paths, separated by spaces")
)

// drawnSample has the stores that the slow tests run, by their seeds. It has both sides of each rule.
var drawnSample = map[uint64]string{
	// A refused cas finds a placeholder: on an empty key, or on one with a value.
	408: `degrades-to-reads,fixed,plain,3-nodes,register,empty="",deletes-work,recover=10s,rate=10`,
	62:  `cas-finds-zero,forward,8s,with-leader,3-nodes,register,empty=null,deletes-fail,rate=10`,
	34:  `cas-finds-zero,refuse,300ms,with-leader,3-nodes,register,empty=-1,deletes-undescribed,recover=6s,rate=10`,

	// Deletes are unclear, leave a tombstone, or do nothing.
	2:  `none,refuse,300ms,plain,3-nodes,register,empty=null,deletes-unclear,recover=10s`,
	42: `none,fixed,with-leader,5-nodes,register,empty=0,deletes-tombstone,recover=6s`,
	38: `deletes-ignored,forward,2s,plain,5-nodes,register,empty=null,deletes-work,available,op-timeout=1s,rate=10`,

	// The store needs all nodes: it promises no availability, or it does.
	743: `all-must-ack,fixed,with-leader,3-nodes,register,empty=null,deletes-fail,recover=6s,rate=10`,
	134: `degrades-to-reads,refuse,2s,with-leader,5-nodes,txn-append,available,op-timeout=1s,rate=10`,
	232: `degrades-to-reads,forward,2s,with-leader,3-nodes,queue,available,op-timeout=1s,rate=20`,

	// A queue loses its elements in a restart, and a lost leader leaves many dequeues without an answer.
	2011: `no-disk,forward,2s,with-leader,5-nodes,queue,available,recover=20s,op-timeout=1s`,

	// A deposed leader answers reads, and patient clients are stuck on it for most of a slow election.
	3116: `leader-reads,refuse,8s,with-leader,5-nodes,txn-append,available,op-timeout=12s,rate=0`,

	// A correct store loses a node, or drops writes while its clients are patient.
	116: `none,refuse,8s,plain,3-nodes,queue,exit=signal,available,rate=20`,
	790: `none,forward,300ms,with-leader,5-nodes,register,empty=-1,deletes-undescribed,drops-writes,available,recover=6s,op-timeout=12s,rate=0`,

	// A correct store has another workload than registers.
	175: `none,forward,300ms,with-leader,5-nodes,txn-register,available,recover=10s,rate=10`,
	17:  `none,redirect,2s,with-leader,3-nodes,queue,available,recover=20s,op-timeout=12s,rate=10`,
	294: `none,redirect,8s,with-leader,3-nodes,lock,available,rate=20`,
}

// A change to the draw gives the seeds other stores. The sample then needs new seeds for stores of the same kinds.
func TestTheSeedsOfTheSampleDrawItsStores(t *testing.T) {
	for seed, traits := range drawnSample {
		assert.Equal(t, traits, strings.Join(drawStore(seed).traits(), ","), "seed %d", seed)
	}
}

func TestASampleOfDrawnStoresGetsTheRightVerdicts(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	p := newProject(t)

	for seed := range drawnSample {
		t.Run(fmt.Sprint("store-", seed), func(t *testing.T) {
			t.Parallel()
			r := p.run(t, drawStore(seed), 1)
			require.True(t, r.isRight(), "%s\n%s", r, r.details())
		})
	}
}

// TestDrawnStores runs each store on the first seed, and prints a line for each run. It fails if a correct store is
// invalid, or if a broken one passes and the run names no omission that bears on its defect.
//
// It tolerates other wrong verdicts, unless they are regressions: today's build is wrong on every seed, and a release is
// right on every seed.
func TestDrawnStores(t *testing.T) {
	if *storeRange == "" {
		t.Skip("only in make test-designs")
	}
	seeds := parseSeeds(t, *seedRange)

	var stores []store
	for _, seed := range parseSeeds(t, *storeRange) {
		require.NotZero(t, seed, "the seeds of stores begin with 1")
		stores = append(stores, drawStore(seed))
	}

	// Without a release to compare with, further seeds would decide nothing.
	if *releases == "" {
		seeds = seeds[:1]
	}
	today := newProject(t).runEach(t, "today", stores, seeds, result.isRight)

	// The builds take turns, because senkei caches the simulated clients of only one build.
	misjudged := storesWithout(today, result.isRight)
	var regressions []string
	for _, release := range strings.Fields(*releases) {
		for _, s := range judgedRightlyBy(t, release, misjudged, seeds) {
			regressions = append(regressions, fmt.Sprintf("REGRESSION  %s | %s is right | repeat: %s SEEDS=%s RELEASES=%s",
				s, release, s.repeatCommand(), *seedRange, release))
		}
	}

	printTotals(slices.DeleteFunc(slices.Clone(today), func(r result) bool { return r.seed != seeds[0] }))
	if failures := append(listMisleading(today), regressions...); len(failures) > 0 {
		t.Error("\n" + strings.Join(failures, "\n"))
	}
}

// listMisleading returns a line for each run that accuses a correct store, or hides a defect.
func listMisleading(results []result) (lines []string) {
	for _, r := range results {
		repeat := fmt.Sprintf("repeat: %s SEEDS=%d", r.store.repeatCommand(), r.seed)
		switch {
		case r.grade() == falseAlarm:
			lines = append(lines, fmt.Sprintf("%s %s | %s", falseAlarm, r.store, repeat))
		case r.hidesDefect():
			lines = append(lines, fmt.Sprintf("HIDDEN      %s | %s", r.store, repeat))
		}
	}
	return lines
}

// judgedRightlyBy returns those of the stores that the release judges rightly on every seed.
func judgedRightlyBy(t *testing.T, release string, stores []store, seeds []uint64) []store {
	if len(stores) == 0 {
		return nil
	}

	senkei := release
	if !filepath.IsAbs(release) {
		senkei = buildCommit(t, release)
	}

	isWrong := func(r result) bool { return !r.isRight() }
	results := newProjectFor(t, senkei).runEach(t, strings.Trim(release, "/"), stores, seeds, isWrong)
	return storesWithout(results, isWrong)
}

// runEach runs the stores in parallel, in a subtest with the name of the build. It runs each store on one seed after the
// other, until a result is decisive. The results are ordered by store.
func (p project) runEach(t *testing.T, build string, stores []store, seeds []uint64, isDecisive func(result) bool) []result {
	byStore := make([][]result, len(stores))

	fmt.Printf("\n%s:\n", build)
	t.Run(build, func(t *testing.T) {
		for i, s := range stores {
			t.Run(fmt.Sprint("store-", s.drawSeed), func(t *testing.T) {
				t.Parallel()
				for _, seed := range seeds {
					r := p.run(t, s, seed)
					byStore[i] = append(byStore[i], r)
					fmt.Println(r)

					if isDecisive(r) {
						return
					}
				}
			})
		}
	})
	return slices.Concat(byStore...)
}

// storesWithout returns the stores none of whose results match.
func storesWithout(results []result, matches func(result) bool) (stores []store) {
	isExcluded := map[uint64]bool{}
	for _, r := range results {
		if matches(r) {
			isExcluded[r.store.drawSeed] = true
		}
	}

	for _, r := range results {
		if !isExcluded[r.store.drawSeed] {
			stores = append(stores, r.store)
			isExcluded[r.store.drawSeed] = true
		}
	}
	return stores
}

// buildCommit builds the senkei of a commit of this repository, and returns its path.
func buildCommit(t *testing.T, commit string) string {
	source, out := t.TempDir(), t.TempDir()
	archive, senkei := filepath.Join(out, "source.tar"), filepath.Join(out, "senkei")

	for _, cmd := range []*exec.Cmd{
		exec.CommandContext(t.Context(), "git", "-C", "../../..", "archive", "--output", archive, commit),
		exec.CommandContext(t.Context(), "tar", "-xf", archive, "-C", source),
		gocmd.Command(t.Context(), source, "build", "-buildvcs=false", "-ldflags=-s -w", "-o", senkei, "./cmd/senkei"),
	} {
		output, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s:\n%s", cmd, output)
	}
	return senkei
}

func TestOnlyARelevantOmissionExcusesAMiss(t *testing.T) {
	s := cell{defect: noDisk, design: "forward"}.withDefaults()
	hidesDefect := func(notTested ...omission) bool {
		return result{store: s, verdict: valid, notTested: notTested}.hidesDefect()
	}

	assert.False(t, hidesDefect(omission{Name: "replicas"}, omission{Name: "restart"}))
	assert.False(t, hidesDefect(omission{Name: "scenes", Remedy: "The run did not finish depose-leaders, kill-all-twice."}))

	assert.True(t, hidesDefect())
	assert.True(t, hidesDefect(omission{Name: "replicas"}, omission{Name: "bare-majority"}))
	assert.True(t, hidesDefect(omission{Name: "scenes", Remedy: "The run did not finish depose-leaders."}))
}
