package why

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record/facts"
	"senkei/history"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
)

const ms = time.Millisecond

// scene writes down the trace of a run. Node nK runs process K, until it restarts.
type scene struct {
	investigation
	written trace.Trace
}

func newScene() *scene {
	s := &scene{written: trace.Trace{Stacks: []string{""}}}
	s.run = &experiment.Run{}
	s.code = newCode(nil)
	for _, node := range []string{"n1", "n2", "n3"} {
		s.add(trace.Event{Kind: trace.Start, Node: node, At: -time.Second})
	}
	return s
}

func processOf(node string) int { return int(node[len(node)-1] - '0') }

// stack returns the index of a new stack through the given calls, the innermost first. A call is "put" or "put:7".
func (s *scene) stack(state string, calls ...string) int {
	text := fmt.Sprintf("goroutine 9 [%s]:\n", state)
	for _, call := range calls {
		function, line, _ := strings.Cut(call, ":")
		text += fmt.Sprintf("main.%s()\n\tstore/main.go:%s\n", function, cmp.Or(line, "1"))
	}
	s.written.Stacks = append(s.written.Stacks, text)
	return len(s.written.Stacks) - 1
}

// add appends an event in a step of its own, and returns it.
func (s *scene) add(e trace.Event) trace.Event {
	s.written.Steps++
	e.Step, e.Process = s.written.Steps, cmp.Or(e.Process, processOf(e.Node))
	s.written.Events = append(s.written.Events, e)
	return e
}

// hang describes a run of a minute that served for four seconds, and in which the given waits of n1 never ended.
func (s *scene) hang(waits ...trace.Event) {
	s.run.Result.Duration = harness.Duration(time.Minute)
	s.ops = []history.Op{{Outcome: history.OK, End: 4 * time.Second}}
	for _, w := range waits {
		w.Node, w.Process = "n1", 1
		s.written.Waits = append(s.written.Waits, w)
	}
	s.add(trace.Event{Kind: trace.Kill, Node: "n1", At: s.replayEnd()})
}

// die lets a process panic with the stack of its exit.
func (s *scene) die(exit trace.Event) {
	exit.Kind = trace.Exit
	s.add(exit)
	traceback := strings.Split(s.written.Stacks[exit.Stack], "\n")
	s.facts.Deaths = []facts.Death{{Node: history.NodeID(exit.Node), Line: "panic", At: exit.At, Trace: traceback}}
}

func readOp(node history.NodeID, value history.Value, at time.Duration) *history.Op {
	return &history.Op{Node: node, In: history.Input{F: history.Read, Key: "k"}, Out: history.Output{Value: value}, Start: at, End: at}
}

// places returns the stacks with which the diagnosis opens, such as "put:7 serve".
func (s *scene) places() (stacks []string) {
	s.setTrace(s.written)
	places, _ := s.code.present(s.gather(nil))
	for _, p := range places {
		var calls []string
		for _, c := range slices.Backward(p.Calls) {
			call := fmt.Sprintf("%s:%d", strings.TrimPrefix(c.Function, "main."), c.Line)
			calls = append(calls, strings.TrimSuffix(call, ":1"))
		}
		stacks = append(stacks, strings.Join(calls, " "))
	}
	return stacks
}

func TestTheHolderOfALockComesBeforeItsWaiters(t *testing.T) {
	const lock = 0xc000
	for taken, want := range map[string][]string{
		"apply":   {"apply:5", "apply", "elect"},
		"compact": {"compact", "apply:5", "elect"}, // compact has returned
	} {
		s := newScene()
		s.written.Holds = []trace.Event{{Node: "n1", Process: 1, Goroutine: 5, Lock: lock, Stack: s.stack("running", taken)}}
		s.hang(
			trace.Event{Goroutine: 4, At: 3 * time.Second, Lock: lock, Stack: s.stack("sync.Mutex.Lock", "elect")},
			trace.Event{Goroutine: 5, At: 4 * time.Second, Stack: s.stack("chan send", "apply:5")},
		)
		require.Equal(t, want, s.places())
	}
}

func TestAHangShowsTheLastingWaitsOfTheWorkload(t *testing.T) {
	s := newScene()
	s.hang(
		trace.Event{At: -time.Second, Stack: s.stack("select", "main")},
		trace.Event{At: time.Second, Stack: s.stack("select", "compact")},
		trace.Event{At: 4 * time.Second, Stack: s.stack("sync.Cond.Wait", "put")},
		trace.Event{At: 5 * time.Second, Stack: s.stack("chan send", "apply")},
		trace.Event{At: 7900 * ms, Stack: s.stack("sleep", "tick")},
	)
	require.Equal(t, []string{"apply", "put", "compact"}, s.places())
}

func TestTheReplayOfAHangOutlastsOnlyTheFaultsAtItsBeginning(t *testing.T) {
	s := newScene()
	s.hang()
	require.Equal(t, 4*time.Second+hangTime, s.replayEnd())

	s.faults = []history.FaultInterval{{Start: 4010 * ms, End: 9 * time.Second}, {Start: 20 * time.Second, End: 30 * time.Second}}
	require.Equal(t, 9*time.Second+hangTime, s.replayEnd())
}

func TestAShortenedReplayMustRepeatTheOperationsUntilItsEnd(t *testing.T) {
	s := newScene()
	s.hang()
	empty := &experiment.Run{Dir: harness.Dir(t.TempDir()), Digest: "shortened"}
	require.NoError(t, os.WriteFile(empty.Dir.History(), nil, 0o644))

	require.NoError(t, s.checkRepeated(empty, 3*time.Second))
	require.ErrorIs(t, s.checkRepeated(empty, 5*time.Second), ErrDiffers)
}

func TestAFailedStartNamesBothCallersThatWroteTheFile(t *testing.T) {
	s := newScene()
	write := func(at time.Duration, file, caller string) {
		s.add(trace.Event{Kind: trace.Write, Node: "n1", At: at, Path: file, Stack: s.stack("running", "save", caller)})
	}
	write(1000*ms, "state", "append")
	write(2000*ms, "state", "compact")
	write(3000*ms, "unread", "put")
	s.add(trace.Event{Kind: trace.Start, Node: "n1", Process: 4, At: 4 * time.Second})
	s.add(trace.Event{Kind: trace.Open, Node: "n1", Process: 4, At: 4 * time.Second, Path: "state"})
	s.die(trace.Event{Node: "n1", Process: 4, At: 4 * time.Second, Stack: s.stack("running", "load")})

	require.Equal(t, []string{"load", "save compact", "save append"}, s.places())
}

func TestAStackHasNoWrappers(t *testing.T) {
	s := newScene()
	s.die(trace.Event{Node: "n1", At: 5 * time.Second, Stack: s.stack("running", "apply", "apply-fm", "main.gowrap1")})
	require.Equal(t, []string{"apply"}, s.places())
}

func TestADeathDoesNotLeadIfTheVerdictIsAboutARead(t *testing.T) {
	s := newScene()
	s.die(trace.Event{Node: "n3", At: 500 * ms, Stack: s.stack("running", "load")})
	s.read = readOp("n2", "1", 3*time.Second)
	require.Empty(t, s.places())
}

func TestAfterKillsTheNodeThatAnsweredWronglyComesFirst(t *testing.T) {
	s := newScene()
	s.faults = []history.FaultInterval{{Start: 3 * time.Second, SeenAt: 3 * time.Second}}
	for _, node := range []string{"n1", "n2", "n3"} {
		s.add(trace.Event{Kind: trace.Write, Node: node, At: 2990 * ms, Path: "state", Stack: s.stack("running", node)})
		s.add(trace.Event{Kind: trace.Kill, Node: node, At: 3 * time.Second})
	}
	s.read = readOp("n2", history.Absent, 5*time.Second)

	require.Equal(t, []string{"n2", "n1", "n3"}, s.places())
}

func TestAllCodeOfTheNodeDuringAReadIsShownWithoutBlame(t *testing.T) {
	s := newScene()
	s.run.Result.Duration = harness.Duration(time.Minute)
	s.read = readOp("n2", "1", time.Second)
	s.add(trace.Event{Kind: trace.Pass, Node: "n2", At: 900 * ms, Stack: s.stack("running", "earlier")})
	s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: time.Second, Stack: s.stack("running", "elsewhere")})
	s.add(trace.Event{Kind: trace.Pass, Node: "n2", At: time.Second, Stack: s.stack("running", "verifyPeer")})
	s.add(trace.Event{Kind: trace.Pass, Node: "n2", At: time.Second, Stack: s.stack("running", "get")})
	require.Empty(t, s.places())

	var functions []string
	for _, o := range s.activityEvidence(s.watchedPeriods()[0]).observations {
		functions = append(functions, o.calls[0].Function)
	}
	require.Equal(t, []string{"main.get", "main.verifyPeer"}, functions)
}

func TestAClientProgramIsShownOnlyIfItSentTheValueTwice(t *testing.T) {
	for second, want := range map[string][]string{"k=77": {"retry"}, "k=177": nil} {
		s := newScene()
		s.ops = []history.Op{{ID: 1, In: history.Input{F: history.Write, Key: "k", Value: "77"}, End: time.Second}}
		s.read = readOp("n1", "77", 3*time.Second)
		for _, message := range []string{"k=77", second} {
			s.add(trace.Event{Kind: trace.Send, Node: trace.ClientHost, Stack: s.stack("running", "retry"), Data: []byte(message)})
		}
		require.Equal(t, want, s.places())
	}
}

func TestTheLogSurroundsAHangAndEndsWithADeath(t *testing.T) {
	s := newScene()
	s.run.Dir = harness.Dir(t.TempDir())
	var lines []string
	for i := range 40 { // two a second
		lines = append(lines, fmt.Sprintf("%11.6fs n1  line %d", float64(i/2), i+1))
	}
	require.NoError(t, os.WriteFile(s.run.Dir.MergedLog(), []byte(strings.Join(lines, "\n")), 0o644))

	s.hang()
	require.Equal(t, lines[6:18], s.logExcerpt(t.Context()))

	s.setTrace(s.written)
	s.facts.Deaths = []facts.Death{{Node: "n1", At: 10 * time.Second, Number: 21}}
	require.Equal(t, lines[9:21], s.logExcerpt(t.Context()))
}
