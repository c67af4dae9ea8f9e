package simtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/machine"
	"senkei/workloads"
)

// fakeTB records failures instead of failing the enclosing test.
type fakeTB struct {
	testing.TB
	said []string
}

func (f *fakeTB) Helper() {}
func (f *fakeTB) Errorf(format string, args ...any) {
	f.said = append(f.said, "failed: "+fmt.Sprintf(format, args...))
}

func (f *fakeTB) Fatalf(format string, args ...any) {
	f.Errorf(format, args...)
	panic(f)
}

func (f *fakeTB) Logf(format string, args ...any) {
	f.said = append(f.said, "passed: "+fmt.Sprintf(format, args...))
}

// runAndCapture calls Run on a node, and returns the one message that it logs.
func runAndCapture(t *testing.T, node machine.New, o Options) string {
	t.Setenv("TMPDIR", t.TempDir())
	f := &fakeTB{TB: t}
	func() {
		defer func() {
			if r := recover(); r != nil && r != any(f) {
				panic(r)
			}
		}()
		Run(f, node, o)
	}()
	require.Len(t, f.said, 1)
	return f.said[0]
}

// memoryNode keeps values in memory, unreplicated. It is correct only as a single node that never crashes.
type memoryNode struct {
	values map[string]history.Value
	does   func(*memoryNode, machine.Event, *machine.Answer)
}

func newMemoryNode(does func(*memoryNode, machine.Event, *machine.Answer)) machine.New {
	return func(machine.Start) machine.Node { return &memoryNode{map[string]history.Value{}, does} }
}

func (n *memoryNode) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	if n.does != nil {
		n.does(n, e, &a)
	}
	r, asked := e.(machine.Request)
	if !asked {
		return a
	}
	out := history.Output{}
	switch held := n.values[r.Key]; {
	case r.F == history.Read || r.F == history.CAS && held != r.Expect:
		out.Value = held
	default:
		n.values[r.Key], out.Swapped = r.Value, r.F == history.CAS
	}
	a.Reply = append(a.Reply, machine.Reply{ID: r.ID, Output: out})
	return a
}

func TestCorrectNodePasses(t *testing.T) {
	said := runAndCapture(t, newMemoryNode(nil), Options{Nodes: 1, Seeds: 5, Profiles: []string{"calm"}})
	golden.Says(t, said)
}

func TestFailureIsShrunkAndReported(t *testing.T) {
	said := runAndCapture(t, newMemoryNode(nil), Options{Nodes: 2, Seeds: 5, Profiles: []string{"calm"}})
	require.Less(t, strings.Count(said, " asks n"), 4, said)
	report := regexp.MustCompile(`Report with all messages: (.+)`).FindStringSubmatch(said)
	require.Len(t, report, 2, said)
	golden.Says(t, strings.ReplaceAll(said, filepath.Dir(report[1]), "FOLDER"))
	page, err := os.ReadFile(report[1])
	require.NoError(t, err)
	require.Contains(t, string(page), `<h2 id="trace">Messages`)
}

func TestSeedsEnvironmentVariable(t *testing.T) {
	t.Setenv("SENKEI_SEEDS", "7")
	o := Options{Nodes: 1, Profiles: []string{"calm"}}
	said := runAndCapture(t, newMemoryNode(nil), o)
	golden.Says(t, said)
	require.Equal(t, said, runAndCapture(t, newMemoryNode(nil), o))
	t.Setenv("SENKEI_SEEDS", "7-")
	golden.Says(t, runAndCapture(t, newMemoryNode(nil), o))
}

func TestNondeterminismIsReportedWithFirstDifference(t *testing.T) {
	ticks := 0 // shared by all runs, which is the bug
	counts := func(_ *memoryNode, e machine.Event, a *machine.Answer) {
		if _, is := e.(machine.Tick); is {
			ticks++
			a.Write = []machine.Write{{ID: 1, Put: map[string][]byte{"ticks": fmt.Append(nil, ticks)}}}
		}
	}
	t.Setenv("SENKEI_SEEDS", "1")
	said := runAndCapture(t, newMemoryNode(counts), Options{Nodes: 1, Profiles: []string{"calm"}})
	golden.Says(t, said)
}

func TestANodeThatNeverAnswersProvesNothing(t *testing.T) {
	silent := func(machine.Start) machine.Node { return silentNode{} }
	found := Find(t, silent, Options{Seeds: 1, Profiles: []string{"calm"}})
	require.Equal(t, "liveness", found.Class, found.Text)
}

type silentNode struct{}

func (silentNode) Step(time.Duration, machine.Event) machine.Answer { return machine.Answer{} }

func TestInvalidOptionsAreRefused(t *testing.T) {
	for i, o := range []Options{{Profiles: []string{"hail"}}, {Nodes: -1}, {Seeds: -1}} {
		golden.Says(t, fmt.Sprint("case ", i, ": ", runAndCapture(t, newMemoryNode(nil), o)))
	}
}

func TestOtherWorkloadsAreJudgedByTheirModels(t *testing.T) {
	counter := func(s machine.Start) machine.Node { return &counterNode{of: map[string]int64{}} }
	o := Options{Nodes: 1, Seeds: 3, Profiles: []string{"calm"}, Workload: workloads.Counter()}
	require.Contains(t, runAndCapture(t, counter, o), "passed")
	o.Nodes = 2
	require.Contains(t, runAndCapture(t, counter, o), "failed")
}

// counterNode is an unreplicated counter.
type counterNode struct{ of map[string]int64 }

func (c *counterNode) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	if r, asked := e.(machine.Request); asked {
		out := history.Output{}
		if r.F == history.Add {
			n, err := strconv.ParseInt(string(r.Value), 10, 64)
			if err != nil {
				panic(err)
			}
			c.of[r.Key] += n
		} else {
			out.Value = history.Int(c.of[r.Key])
		}
		a.Reply = append(a.Reply, machine.Reply{ID: r.ID, Output: out})
	}
	return a
}
