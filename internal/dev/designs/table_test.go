//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
)

// tableDefects are the rows of the table.
var tableDefects = []defect{noDefect, noDisk, followerReads, deletedReturn, noCatchUp, leaderReads, commitsAlone, allMustAck}

const fixedDesign = "fixed"

var (
	electingDesigns  = []string{"forward", "redirect", "refuse"}
	electionTimeouts = []string{"300ms", "2s", "8s"}
)

// A cell is a design with a defect. The table has every cell, and gives them all the same user.
type cell struct {
	defect    defect
	design    string
	election  string // the timeout; empty for a fixed primary
	hasLeader bool   // whether the description has the field leader
	nodes     int
}

func allCells() []cell {
	designs := []cell{{design: fixedDesign}}
	for _, design := range electingDesigns {
		for _, election := range electionTimeouts {
			designs = append(designs, cell{design: design, election: election})
		}
	}

	var cells []cell
	for _, d := range tableDefects {
		for _, c := range designs {
			for _, nodes := range []int{3, 5} {
				for _, hasLeader := range []bool{true, false} {
					c.defect, c.nodes, c.hasLeader = d, nodes, hasLeader
					cells = append(cells, c)
				}
			}
		}
	}
	return cells
}

// withDefaults returns the cell's store in the table. It has no odd habits, and promises as much as its design can keep.
func (c cell) withDefaults() store {
	return store{cell: c, workload: registers, deletes: deletesWork, promisesMajority: c.design != fixedDesign}
}

// traits returns the cell's position along each axis of the table.
func (c cell) traits() []string {
	traits := []string{c.defect.name, c.design}
	if c.election != "" {
		traits = append(traits, c.election)
	}

	description := "plain"
	if c.hasLeader {
		description = "with-leader"
	}
	return append(traits, description, fmt.Sprint(c.nodes, "-nodes"))
}

func (c cell) String() string { return strings.Join(c.traits(), ",") }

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
			r := p.run(t, c.withDefaults(), 1)
			require.True(t, r.isRight(), r.details())
		})
	}
}

// In this run, a bare majority splits its vote. The nodes draw their next timeouts in a function of [time.AfterFunc], and
// never elect a leader if the simulation gives them the same random numbers there.
func TestRandomTimeoutsResolveASplitVote(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)

	c := cell{defect: noDefect, design: "redirect", election: "300ms", hasLeader: true, nodes: 3}
	r := newProject(t).run(t, c.withDefaults(), 4)
	require.Equal(t, valid, r.verdict, r.details())
}

// This store replaces a leader that was killed, because that one refuses connections. A paused one blocks it.
func TestAMajorityMustServeBesideASilentNode(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)

	c := cell{defect: waitsForPeer, design: "forward", election: "300ms", hasLeader: true, nodes: 3}
	r := newProject(t).run(t, c.withDefaults(), 1)
	require.Contains(t, r.output, "INVALID: a majority did not serve", r.details())
}

// TestTable prints a line for each run, and then the totals. It tolerates a few misses, but no false alarm.
func TestTable(t *testing.T) {
	if *seedRange == "" {
		t.Skip("only in make test-designs")
	}
	seeds := parseSeeds(t, *seedRange)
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

	for _, seed := range seeds {
		for _, c := range allCells() {
			t.Run(fmt.Sprint(c, ",seed-", seed), func(t *testing.T) {
				t.Parallel()
				r := p.run(t, c.withDefaults(), seed)

				mu.Lock()
				defer mu.Unlock()
				results = append(results, r)
				fmt.Println(r)
				require.NotEqual(t, falseAlarm, r.grade(), r.details())
			})
		}
	}
}
