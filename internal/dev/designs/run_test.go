//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

var (
	seedRange  = flag.String("seeds", "", "run the whole table with these seeds, such as 7 or 1-3")
	keepIn     = flag.String("keep", "", "a folder in which to keep each run, with its report and its output")
	executable = flag.String("senkei", "", "the absolute path of the senkei to measure (default: build this checkout's)")
)

// foundPercentMin is the share of the runs on broken stores that must be invalid.
const foundPercentMin = 90

// sample has every defect, and every trait of a design.
var sample = []string{
	"none,forward,8s,plain,3-nodes",
	"none,refuse,300ms,with-leader,5-nodes",
	"all-must-ack,fixed,with-leader,3-nodes",
	"all-must-ack,forward,2s,with-leader,5-nodes",
	"no-disk,fixed,with-leader,3-nodes",
	"follower-reads,redirect,300ms,plain,3-nodes",
	"deleted-return,forward,300ms,with-leader,3-nodes",
	"no-catch-up,redirect,2s,with-leader,3-nodes",
	"leader-reads,refuse,8s,plain,3-nodes",
	"commits-alone,redirect,2s,plain,5-nodes",
}

func TestASampleOfCellsGetsTheRightVerdicts(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	p := newProject(t)

	cells := slices.DeleteFunc(allCells(), func(c cell) bool { return !slices.Contains(sample, c.String()) })
	require.Len(t, cells, len(sample))

	for _, c := range cells {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			want := valid
			if c.breaksPromise() {
				want = invalid
			}

			r := p.run(t, c, 1)
			require.Equal(t, want, r.verdict, r.details())
		})
	}
}

// In this run, a bare majority splits its vote. The nodes draw their next timeouts in a function of [time.AfterFunc], and
// never elect a leader if the simulation gives them the same random numbers there.
func TestRandomTimeoutsResolveASplitVote(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)

	c := cell{defect: defect{name: "none"}, design: "redirect", election: "300ms", hasLeader: true, nodes: 3}
	r := newProject(t).run(t, c, 4)
	require.Equal(t, valid, r.verdict, r.details())
}

// This store replaces a leader that was killed, because that one refuses connections. A paused one blocks it.
func TestAMajorityMustServeBesideASilentNode(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)

	c := cell{defect: defect{name: "waits-for-peer"}, design: "forward", election: "300ms", hasLeader: true, nodes: 3}
	r := newProject(t).run(t, c, 1)
	require.Contains(t, r.output, "INVALID: a majority did not serve", r.details())
}

// TestTable prints a line for each run, and then the totals. It tolerates a few misses, but no false alarm.
func TestTable(t *testing.T) {
	if *seedRange == "" {
		t.Skip("only in make test-designs")
	}
	first, last, ok := harness.ParseSeeds(*seedRange)
	require.True(t, ok, "-seeds %q is neither a seed nor a range", *seedRange)
	p := newProject(t)

	var mu sync.Mutex
	var results []result
	t.Cleanup(func() { // after the parallel subtests
		printTotals(results)
		all := count(results)
		if 100*all.found < foundPercentMin*all.broken {
			t.Errorf("only %d of %d runs on broken stores are invalid", all.found, all.broken)
		}
	})

	for seed := first; seed <= last; seed++ {
		for _, c := range allCells() {
			t.Run(fmt.Sprint(c, ",seed-", seed), func(t *testing.T) {
				t.Parallel()
				r := p.run(t, c, seed)

				mu.Lock()
				defer mu.Unlock()
				results = append(results, r)
				fmt.Println(r)
				require.NotEqual(t, falseAlarm, r.grade(), r.details())
			})
		}
	}
}

const (
	plainDescription  = "chameleon.yaml"
	leaderDescription = "with-leader.yaml"
	leaderField       = `leader: {redis: [STATUS], leader: "0", term: "1"}`
)

// A project is a copy of the store's folder with both descriptions, and the senkei that tests it.
type project struct{ dir, senkei string }

func newProject(t *testing.T) project {
	p := project{dir: t.TempDir(), senkei: *executable}
	if p.senkei == "" {
		p.senkei = testprogram.Build(t, "senkei/cmd/senkei")
	}
	require.NoError(t, os.CopyFS(p.dir, os.DirFS("testdata/chameleon")))

	plain, err := os.ReadFile(filepath.Join(p.dir, plainDescription))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, leaderDescription), fmt.Appendln(plain, leaderField), 0o644))
	return p
}

// verdictLine matches the verdict, and the first line of its explanation.
var verdictLine = regexp.MustCompile(`(?m)^(VALID|INVALID|UNKNOWN)\b.*(\n  .*)?`)

// run makes a default run of the cell on virtual time.
func (p project) run(t *testing.T, c cell, seed uint64) result {
	dir := t.TempDir()
	if *keepIn != "" {
		dir = filepath.Join(*keepIn, filepath.Base(t.Name()))
	}

	// With more memory, Porcupine would spend most of the table's time on keys that it cannot finish.
	args := []string{"run", "--runtime=sim", "--profile=default", "--memory=16", "--results", dir}
	args = append(args, fmt.Sprint("--seed=", c.runSeed(seed)))
	cmd := exec.CommandContext(t.Context(), p.senkei, append(args, c.args()...)...)
	cmd.Dir = p.dir
	output, err := cmd.CombinedOutput()

	match := verdictLine.FindSubmatch(output)
	require.NotNil(t, match, "%s gave no verdict (%v):\n%s", cmd, err, output)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "output.txt"), output, 0o644))
	return result{cell: c, seed: seed, verdict: string(match[1]), output: string(output)}
}
