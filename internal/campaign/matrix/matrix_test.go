package matrix

import (
	"context"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/harness"
	"senkei/internal/dev/golden"
)

func TestCellsCoverAllCombinations(t *testing.T) {
	m, err := Read(strings.NewReader("name: nightly\nsystems: [node, ./own.yaml]\nfaults: [none, 'kill,pause']\nseeds: 3-4\ntime: 10s\narguments: [--clients=20]\n"))
	require.NoError(t, err)
	require.NoError(t, m.Validate())
	var names []string
	for _, c := range m.Cells() {
		names = append(names, c.String())
	}
	require.Equal(t, []string{
		"node none seed 3", "node none seed 4", "node kill,pause seed 3", "node kill,pause seed 4",
		"./own.yaml none seed 3", "./own.yaml none seed 4", "./own.yaml kill,pause seed 3", "./own.yaml kill,pause seed 4",
	}, names)
	require.Equal(t, []string{"--seed=4", "--system=./own.yaml", "--nemesis=kill,pause", "--time=10s", "--clients=20"}, m.Args(m.Cells()[7]))
}

func TestArgsNameBugAndProfile(t *testing.T) {
	m := Matrix{Name: "m", Bugs: []string{"one", "two"}, Faults: []string{"kill", "storm"}}
	cells := m.Cells()
	require.Len(t, cells, 4)
	require.Equal(t, []string{"--seed=1", "--bug=one", "--nemesis=kill"}, m.Args(cells[0]))
	require.Equal(t, []string{"--seed=1", "--bug=two", "--profile=storm"}, m.Args(cells[3]))
}

func TestInvalidMatrixErrors(t *testing.T) {
	for text, want := range map[string]string{
		"name: a\nsystms: [node]\n":        "[2:1] unknown field \"systms\"",
		"name: a\nsystems: {}\n":           "[2:10]",
		"systems: [node]\n":                `name "": it names a folder`,
		"name: ../a\n":                     `name "../a"`,
		"name: a\nseeds: 4-3\n":            `seeds "4-3"`,
		"name: a\nseeds: 1-1000000\n":      "are more than 100000: leave some out",
		"name: a\ntime: soon\n":            `time "soon": write a duration such as 60s`,
		strings.Repeat("#", 2<<20) + "\n?": "longer than",
	} {
		m, err := Read(strings.NewReader(text))
		if err == nil {
			err = m.Validate()
		}
		require.ErrorContains(t, err, want)
	}
}

func TestCellIDsAreDistinct(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[a/ ,-]{0,3}`)
		draw := func(who string) Cell {
			return Cell{text.Draw(t, who), text.Draw(t, who), text.Draw(t, who), text.Draw(t, who), text.Draw(t, who), rapid.Uint64Max(2).Draw(t, who)}
		}
		a, b := draw("a"), draw("b")
		require.Equal(t, a == b, a.id() == b.id())
		require.NotContains(t, a.id(), "/")
	})
}

// testMatrix runs a matrix in which the faults field of each cell names its outcome.
type testMatrix struct {
	dir  string
	m    Matrix
	ran  []string // faults
	told []bool   // whether each result came from an earlier run
}

func (tr *testMatrix) run(t *testing.T) []Outcome {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	all, err := Run(ctx, tr.m, Options{
		Dir: tr.dir,
		Execute: func(_ context.Context, args []string, store string) Outcome {
			faults := strings.TrimPrefix(args[1], "--nemesis=")
			tr.ran = append(tr.ran, faults)
			require.NoError(t, os.MkdirAll(store, 0o755))
			require.NoError(t, os.Symlink("here", filepath.Join(store, fmt.Sprint(len(tr.ran)))))
			if faults == "interrupted" {
				stop()
			}
			return Outcome{Status: Status(faults), Reason: "why", Operations: 2, OK: 1}
		},
		Tell: func(_, _ int, _ Outcome, done bool) { tr.told = append(tr.told, done) },
	})
	require.Equal(t, ctx.Err(), err)
	return all
}

func TestRunResumesAndRetriesFailures(t *testing.T) {
	tr := testMatrix{dir: t.TempDir(), m: Matrix{Name: "m", Faults: []string{"valid", "failed", "not offered", "interrupted", "violation"}}}
	require.Len(t, tr.run(t), 3)
	require.Equal(t, []string{"valid", "failed", "not offered", "interrupted"}, tr.ran)

	tr.m.Faults[3] = "unknown"
	all := tr.run(t)
	require.Len(t, all, 5)
	require.Equal(t, []string{"failed", "not offered", "unknown", "violation"}, tr.ran[4:], "what stands is not run again")
	require.Equal(t, []bool{true, false, false, false, false}, tr.told[3:])
	require.Len(t, FailedRuns(all), 1)

	tr.m.Arguments = []string{"--clients=3"}
	tr.run(t)
	require.Len(t, tr.ran, 13, "with other arguments it is another run")
}

func TestParallelRunKeepsOrder(t *testing.T) {
	var together sync.WaitGroup
	together.Add(3) // each run waits for two others, so less parallelism would deadlock
	told := 0
	m := Matrix{Name: "m", Seeds: "1-3"}
	all, err := Run(t.Context(), m, Options{
		Dir: t.TempDir(), Parallel: 3,
		Execute: func(context.Context, []string, string) Outcome {
			together.Done()
			together.Wait()
			return Outcome{Status: Valid}
		},
		Tell: func(int, int, Outcome, bool) { told++ },
	})
	require.NoError(t, err)
	require.Equal(t, 3, told)
	for i, c := range m.Cells() {
		require.Equal(t, c, all[i].Cell)
	}
}

func outcomes() []Outcome {
	cell := func(workload, faults string, seed uint64) Cell {
		return Cell{"node", "", workload, faults, "local", seed}
	}
	return []Outcome{
		{Cell: cell("register", "none", 1), Status: Valid}, {Cell: cell("register", "none", 2), Status: Violation, Reason: "a <stale>\x1b read", Run: "runs/x"},
		{Cell: cell("set", "none", 1), Status: NotOffered, Reason: "no sets"}, {Cell: cell("register", "kill", 1), Status: Unknown, Reason: "too short"},
	}
}

func TestTheSummaryCountsOverTheSeeds(t *testing.T) {
	var out strings.Builder
	require.NoError(t, Summarize(&out, outcomes()))
	require.Equal(t, `system  runtime  faults  register              set
node    local    none    1 violation, 1 valid  not offered
node    local    kill    unknown               -
`, out.String())
}

func TestJUnitPassesOnlyValidCells(t *testing.T) {
	var out strings.Builder
	require.NoError(t, WriteJUnit(&out, "m", outcomes()))
	require.NotContains(t, out.String(), "\x1b")
	type problem struct {
		Type    string `xml:"type,attr"`
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
	var s struct {
		Tests    int `xml:"tests,attr"`
		Failures int `xml:"failures,attr"`
		Errors   int `xml:"errors,attr"`
		Skipped  int `xml:"skipped,attr"`
		Cases    []struct {
			Failure *problem `xml:"failure"`
			Error   *problem `xml:"error"`
			Skipped *problem `xml:"skipped"`
		} `xml:"testcase"`
	}
	require.NoError(t, xml.Unmarshal([]byte(out.String()), &s))
	require.Equal(t, []int{4, 1, 1, 1}, []int{s.Tests, s.Failures, s.Errors, s.Skipped})
	require.Nil(t, s.Cases[0].Failure)
	golden.Says(t, s.Cases[1].Failure.Message)
	golden.Says(t, s.Cases[1].Failure.Text)
	require.Equal(t, "no sets", s.Cases[2].Skipped.Message)
	require.Equal(t, "unknown", s.Cases[3].Error.Type)
}

func TestPageHasTablesAndFootnotes(t *testing.T) {
	all := append(outcomes(), Outcome{Cell: Cell{"etcd", "", "set", "none", "local", 1}, Status: Violation, Violated: "durability", Reason: "lost"})
	var out strings.Builder
	require.NoError(t, WritePage(&out, "m", all))
	require.Equal(t, "# Matrix m\n\n"+PageMark+`

## On local, faults: none

| | node | etcd |
|---|---|---|
| register | 1 violation, 1 valid <sup>1</sup> | - |
| set | not offered <sup>2</sup> | violation <sup>3</sup> |

## On local, faults: kill

| | node |
|---|---|
| register | unknown <sup>4</sup> |

## Notes

1. a &lt;stale>\u001b read
2. no sets
3. The check of durability failed. Lost
4. too short
`, out.String())
}

func TestBugPageShowsMedians(t *testing.T) {
	var all []Outcome
	try := func(bug, faults string, status Status, seconds int) {
		all = append(all, Outcome{Cell: Cell{Bug: bug, Faults: faults}, Status: status, Lasted: harness.Duration(time.Duration(seconds) * time.Second)})
	}
	for _, seconds := range []int{4, 90, 2} {
		try("soon", "storm", Violation, seconds)
	}
	try("soon", "crashes", Violation, 8)
	try("rare", "storm", Violation, 50)
	try("rare", "storm", Valid, 300)
	try("rare", "storm", Unknown, 300)
	try("never", "storm", Valid, 300)
	var page strings.Builder
	require.NoError(t, WritePage(&page, "bugs", all))
	golden.Equal(t, "bugs", page.String())
}
