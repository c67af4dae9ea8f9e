package why

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/run/experiment"
	"senkei/internal/virtual/trace"
)

const ms = time.Millisecond

// scene writes down a run of the store in testdata. Node nK runs process K, until it restarts.
type scene struct {
	t *testing.T
	investigation
	written trace.Trace
}

func newScene(t *testing.T) *scene {
	s := &scene{t: t, written: trace.Trace{Stacks: []string{""}}}
	s.run = &experiment.Run{}
	s.code = newCode(map[string]string{"store": "testdata"})
	for _, node := range []string{"n1", "n2", "n3"} {
		s.add(trace.Event{Kind: trace.Start, Node: node, At: -time.Second})
	}
	return s
}

func processOf(node string) int { return int(node[len(node)-1] - '0') }

// stack returns the index of a stack through the marked lines, the innermost first.
func (s *scene) stack(state string, marks ...string) int {
	text := fmt.Sprintf("goroutine 9 [%s]:\n", state)
	for _, mark := range marks {
		f := s.frame(mark)
		text += fmt.Sprintf("%s()\n\t%s\n", f.Function, f.Place())
	}

	if !slices.Contains(s.written.Stacks, text) {
		s.written.Stacks = append(s.written.Stacks, text)
	}
	return slices.Index(s.written.Stacks, text)
}

func (s *scene) frame(mark string) gostack.Frame {
	declaration := regexp.MustCompile(`^func (\(\w+ (\*\w+)\) )?(\w+)`)
	for _, name := range []string{"store.go", "protocol.go"} {
		text, err := os.ReadFile("testdata/" + name)
		require.NoError(s.t, err)

		function := ""
		for i, line := range strings.Split(string(text), "\n") {
			if found := declaration.FindStringSubmatch(line); found != nil {
				function = strings.Replace(fmt.Sprintf("main.(%s).%s", found[2], found[3]), "().", "", 1)
			}
			if strings.HasSuffix(line, "// "+mark) {
				return gostack.Frame{Function: function, File: "store/" + name, Line: i + 1}
			}
		}
	}
	panic("no line has the mark " + mark)
}

// add appends an event in a step of its own, and returns it.
func (s *scene) add(e trace.Event) trace.Event {
	s.written.Steps++
	e.Step, e.Process = s.written.Steps, cmp.Or(e.Process, processOf(e.Node))
	s.written.Events = append(s.written.Events, e)
	if e.Stack != 0 {
		s.visit(trace.Visit{Node: e.Node, Process: e.Process, Stack: e.Stack, From: e.At, To: e.At, Goroutine: e.Goroutine})
	}
	return e
}

func (s *scene) visit(v trace.Visit) {
	v.Process, v.Count = cmp.Or(v.Process, processOf(v.Node)), max(1, v.Count)
	s.written.Visits = append(s.written.Visits, v)
}

// hang ends a run of 20 seconds that served without a fault for 4, and in which the given waits never ended.
func (s *scene) hang(waits ...trace.Event) {
	s.ops = []history.Op{{Outcome: history.OK, End: 10 * ms}, {Outcome: history.OK, End: 4 * time.Second}}
	s.visit(trace.Visit{Node: "n1", From: 0, To: 20 * time.Second})
	for _, w := range waits {
		w.Process = processOf(w.Node)
		s.written.Waits = append(s.written.Waits, w)
	}
	for _, node := range []string{"n1", "n2", "n3"} {
		s.add(trace.Event{Kind: trace.Kill, Node: node, At: 20 * time.Second})
	}
}

// die lets a process panic with the given stack.
func (s *scene) die(exit trace.Event, traceback string) {
	exit.Kind = trace.Exit
	s.add(exit)
	death := facts.Death{Node: history.NodeID(exit.Node), Line: "panic", At: exit.At, Trace: strings.Split(traceback, "\n")}
	s.run.Result.Facts = &facts.Facts{Deaths: []facts.Death{death}}
}

// serve adds an operation of the harness, whose handler passes the given stack.
func (s *scene) serve(op history.Op, stack int) *history.Op {
	op.ID, op.Outcome = len(s.ops), history.OK
	s.ops = append(s.ops, op)

	node, id := string(op.Node), int64(100+op.ID)
	s.add(trace.Event{Kind: trace.Request, Node: node, At: op.Start, Port: uint16(id)})
	s.add(trace.Event{Kind: trace.Stop, Node: node, At: op.Start, Goroutine: id, Stack: stack})
	if op.Changed() {
		s.add(trace.Event{Kind: trace.Relay, Node: node, At: op.End, Goroutine: 2})
	}
	s.add(trace.Event{Kind: trace.Reply, Node: node, At: op.End, Goroutine: id, Port: uint16(id)})
	s.add(trace.Event{Kind: trace.Receipt, Node: node, At: op.End, Port: uint16(id)})
	return &op
}

func writeOp(node history.NodeID, value history.Value, start, end time.Duration) history.Op {
	return history.Op{Node: node, In: history.Input{F: history.Write, Key: "k", Value: value}, Start: start, End: end}
}

func readOp(node history.NodeID, value history.Value, at time.Duration) history.Op {
	return history.Op{Node: node, In: history.Input{F: history.Read, Key: "k"}, Out: history.Output{Value: value}, Start: at, End: at}
}

// places returns the ranking, and the names of its functions without their receivers.
func (s *scene) places() (places []diagnosis.Item, names []string) {
	s.setTrace(s.written)
	places = s.code.rank(s.gather(nil))
	for _, p := range places {
		function := p.Site().Function
		names = append(names, function[strings.LastIndex(function, ".")+1:])
	}
	return places, names
}

func TestAWaitCountsUnlessTheHealthyStoreRestedThere(t *testing.T) {
	for _, state := range []string{"sync.Cond.Wait", "chan receive", "select"} {
		s := newScene(t)
		idle := s.stack("chan receive", "idle")
		s.visit(trace.Visit{Node: "n2", Stack: idle, To: 4 * time.Second, Waited: 3990 * ms})
		s.hang(
			trace.Event{Node: "n2", Goroutine: 5, At: 4 * time.Second, Stack: idle},
			trace.Event{Node: "n1", Goroutine: 6, At: 4 * time.Second, Stack: s.stack(state, "put")},
			trace.Event{Node: "n1", Goroutine: 5, At: 4 * time.Second, Stack: s.stack(state, "applyWaits")},
			trace.Event{Node: "n1", Goroutine: 1, At: -time.Second, Stack: s.stack(state, "loadChecks")},
		)

		places, names := s.places()
		require.Equal(t, []string{"apply", "put"}, names, "a worker comes before a request")
		require.Equal(t, s.frame("applyWaits"), places[0].Site().Frame)
		require.Contains(t, places[0].Reasons[0], "No goroutine rested here")
	}
}

func TestTheHolderOfALockComesBeforeItsWaiters(t *testing.T) {
	const lock = 0xc000
	for taken, want := range map[string]string{"applyLocks": "applySends", "compact": "compact"} { // compact has returned
		s := newScene(t)
		s.written.Holds = []trace.Event{{Node: "n1", Process: 1, Goroutine: 5, Lock: lock, Stack: s.stack("running", taken)}}
		s.hang(
			trace.Event{Node: "n1", Goroutine: 4, At: 3 * time.Second, Lock: lock, Stack: s.stack("sync.Mutex.Lock", "elect")},
			trace.Event{Node: "n1", Goroutine: 5, At: 4 * time.Second, Stack: s.stack("chan send", "applySends")},
		)

		places, names := s.places()
		require.Equal(t, s.frame(want), places[0].Site().Frame)
		require.Contains(t, names, "elect")
	}
}

func TestAnEndlessRetryComesBeforeTheUsualWork(t *testing.T) {
	s := newScene(t)
	s.visit(trace.Visit{Node: "n1", Stack: s.stack("running", "append"), To: 20 * time.Second, Count: 2000})
	s.visit(trace.Visit{Node: "n2", Stack: s.stack("running", "elect"), From: 5 * time.Second, To: 20 * time.Second, Count: 30})
	s.hang()

	_, names := s.places()
	require.Equal(t, []string{"elect"}, names)
}

func TestAPanicNamesItsSiteAndTheCodeThatSetItsField(t *testing.T) {
	s := newScene(t)
	s.add(trace.Event{Kind: trace.Pass, Node: "n2", At: 4900 * ms, Goroutine: 7, Stack: s.stack("running", "get")})
	s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 4900 * ms, Goroutine: 7, Stack: s.stack("running", "compact")})
	s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 4950 * ms, Goroutine: 8, Stack: s.stack("running", "elect")})
	s.die(trace.Event{Node: "n1", At: 5 * time.Second, Goroutine: 9}, s.written.Stacks[s.stack("running", "entry", "appendReads")])

	places, names := s.places()
	require.Equal(t, []string{"entry", "trim", "append"}, names)
	require.Contains(t, places[1].Reasons[0], "sets `log`")
}

func TestAFailedStartNamesBothCallersThatWroteTheFile(t *testing.T) {
	s := newScene(t)
	write := func(at time.Duration, goroutine int64, file, caller string) {
		s.add(trace.Event{Kind: trace.Write, Node: "n1", At: at, Goroutine: goroutine, Path: file, Stack: s.stack("running", "save", caller)})
	}
	write(1000*ms, 5, "state", "appendSaves")
	write(2000*ms, 6, "state", "compactSaves")
	write(3000*ms, 7, "unread", "putSaves")
	s.add(trace.Event{Kind: trace.Start, Node: "n1", Process: 4, At: 4 * time.Second})
	s.add(trace.Event{Kind: trace.Open, Node: "n1", Process: 4, At: 4 * time.Second, Goroutine: 1, Path: "state"})

	traceback := strings.Replace(s.written.Stacks[s.stack("running", "loadChecks")], "goroutine 9", "goroutine 1", 1)
	s.die(trace.Event{Node: "n1", Process: 4, At: 4 * time.Second, Goroutine: 1}, traceback)

	_, names := s.places()
	require.Equal(t, []string{"load", "compact", "append"}, names)
}

func TestAfterKillsTheNodeThatAnsweredWronglyComesFirst(t *testing.T) {
	callers := map[string]string{"n1": "appendSaves", "n2": "compactSaves", "n3": "putSaves"}
	for culprit, caller := range callers {
		s := newScene(t)
		s.faults = []history.Span{{Start: 3 * time.Second, SeenAt: 3 * time.Second}}
		s.write = s.serve(writeOp("n1", "1", 1000*ms, 1002*ms), 0)
		for _, node := range []string{"n1", "n2", "n3"} {
			s.add(trace.Event{Kind: trace.Write, Node: node, At: 2990 * ms, Path: "state", Stack: s.stack("running", "save", callers[node])})
			s.add(trace.Event{Kind: trace.Kill, Node: node, At: 3 * time.Second})
		}
		s.read = s.serve(readOp(history.NodeID(culprit), history.Absent, 5*time.Second), 0)

		places, _ := s.places()
		require.Equal(t, s.frame(caller), places[0].Site().Frame, "and not the helper that all three call")
		require.Contains(t, s.interruptionEvidence(nil, culprit).Items[0].Text, culprit)
	}
}

func TestAKillBetweenTwoChangesNamesTheFunctionThatOrderedThem(t *testing.T) {
	s := newScene(t)
	s.faults = []history.Span{{Start: 3 * time.Second, SeenAt: 3 * time.Second}}
	s.write = s.serve(writeOp("n1", "1", 1000*ms, 1002*ms), 0)

	// Both calls are usual, so that their rarity says nothing.
	first := s.stack("running", "save", "compactSaves", "applyLocks")
	second := s.stack("sleep", "save", "compactSavesAgain", "applyLocks")
	s.written.Stacks[second] = strings.Replace(s.written.Stacks[second], ":\n", ":\n"+waitingFunction+"()\n\tsyscall/sim_disk.go:1\n", 1)
	s.visit(trace.Visit{Node: "n1", Stack: first, To: 3 * time.Second})
	s.visit(trace.Visit{Node: "n1", Stack: second, To: 3 * time.Second})

	s.add(trace.Event{Kind: trace.Write, Node: "n1", At: 2990 * ms, Goroutine: 5, Path: "state", Stack: first})
	s.written.Waits = []trace.Event{{Node: "n1", Process: 1, Goroutine: 5, Step: s.written.Steps, Stack: second}}
	s.add(trace.Event{Kind: trace.Kill, Node: "n1", At: 3 * time.Second})
	s.add(trace.Event{Kind: trace.Open, Node: "n1", Process: 4, At: 4 * time.Second, Path: "state"})
	s.read = s.serve(readOp("n1", history.Absent, 5*time.Second), 0)

	places, _ := s.places()
	require.Equal(t, s.frame("compactSavesAgain"), places[0].Site().Frame)
	require.Contains(t, places[0].Reasons[0], "had changed `state`")
}

func TestALocalReadIsSuspectedUnlessTheWriteWasSlowAndUnseen(t *testing.T) {
	for took, want := range map[time.Duration][]string{2 * ms: {"get", "put"}, time.Second: {"put", "get"}} {
		s := newScene(t)
		put, get := s.stack("chan receive", "put"), s.stack("running", "isLeader", "get")
		s.visit(trace.Visit{Node: "n1", Stack: put, To: 3 * time.Second})
		s.visit(trace.Visit{Node: "n1", Stack: get, To: 3 * time.Second})

		s.serve(writeOp("n1", "1", 100*ms, 102*ms), put)
		s.write = s.serve(writeOp("n1", "2", time.Second, time.Second+took), put)
		s.read = s.serve(readOp("n2", "1", 3*time.Second), get)

		_, names := s.places()
		require.Equal(t, want, names[:2])
	}
}

func TestAWriteThatCameBackNamesTheRetryAndTheApplier(t *testing.T) {
	const program = 8
	s := newScene(t)
	write := writeOp("n1", "77", 1000*ms, 2000*ms)
	write.ID, write.Outcome = 0, history.OK
	s.ops = append(s.ops, write)

	retry := s.stack("running", "retry", "generated")
	s.add(trace.Event{Kind: trace.Question, Node: trace.ClientHost, Process: program, At: write.Start, Data: []byte(`"k" "77"`)})
	for port, at := range []time.Duration{1000 * ms, 1990 * ms} {
		s.add(trace.Event{Kind: trace.Pass, Node: trace.ClientHost, Process: program, At: at, Goroutine: 1, Stack: retry})
		s.add(trace.Event{Kind: trace.Request, Node: "n1", Process: program, At: at, Port: uint16(port + 1), Data: []byte("77")})
	}
	s.add(trace.Event{Kind: trace.Stop, Node: "n1", At: 1991 * ms, Goroutine: 6, Stack: s.stack("chan receive", "put")})
	s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 1995 * ms, Goroutine: 5, Stack: s.stack("running", "applyLocks")})
	woke := s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 1995 * ms, Goroutine: 5, Stack: s.stack("running", "applySends")})
	s.add(trace.Event{Kind: trace.Resume, Node: "n1", At: 1995 * ms, Goroutine: 6, Waker: woke.Step})
	s.add(trace.Event{Kind: trace.Reply, Node: "n1", At: 1995 * ms, Goroutine: 6, Port: 2})
	s.add(trace.Event{Kind: trace.Receipt, Node: "n1", Process: program, At: write.End, Port: 2})
	s.add(trace.Event{Kind: trace.Answer, Node: trace.ClientHost, Process: program, At: write.End})

	s.serve(readOp("n1", "77", 1100*ms), 0)
	s.write = s.serve(writeOp("n1", "78", 1200*ms, 1202*ms), 0)
	s.read = s.serve(readOp("n1", "77", 3*time.Second), 0)
	s.repeated = s.findRepeated(nil)

	places, names := s.places()
	require.ElementsMatch(t, []string{"write", "execute", "apply"}, names)
	require.Empty(t, places[slices.Index(names, "write")].CalledBy(), "generated code is no caller")
}

func TestALibraryGivesWayToTheStoreThatCalledIt(t *testing.T) {
	s := newScene(t)
	library := gostack.Frame{Function: "example.com/db.Put", File: "example.com/db@v1.0.0/put.go", Line: 7}
	ev := newEvidence("")
	ev.add(clue{weight: strong, stack: gostack.Stack{library, s.frame("putSaves")}})

	require.Equal(t, s.frame("putSaves"), s.code.rank([]*evidence{ev})[0].Site().Frame)

	s.code.folders["example.com/db@v1.0.0"] = "testdata/replaced"
	require.Equal(t, library, s.code.rank([]*evidence{ev})[0].Site().Frame, "a local replacement is the user's")

	s.code.folders["example.com/db@v1.0.0"] = "testdata/example.com/db@v1.0.0"
	s.code.roles.storesOwners = []string{"example.com"}
	require.Equal(t, library, s.code.rank([]*evidence{ev})[0].Site().Frame, "it has the owner of the main package")
}

func TestOnlyALibraryThatStoresOrReplicatesCompetesWithTheStore(t *testing.T) {
	for module, competes := range map[string]bool{"a.org/tracing": false, "b.org/raft": true, "c.org/tree": true} {
		s := newScene(t)
		library := gostack.Frame{Function: module + ".Run", File: module + "@v1.0.0/run.go", Line: 7}
		s.code.learnWriter(gostack.Stack{{Function: "c.org/tree.Write", File: "c.org/tree@v1.0.0/write.go"}})

		ev := newEvidence("")
		ev.add(clue{weight: strong, stack: gostack.Stack{library}})
		ev.add(clue{weight: weak, stack: gostack.Stack{s.frame("putSaves")}})
		require.Equal(t, competes, s.code.rank([]*evidence{ev})[0].Site().Frame == library, module)
	}
}

func TestOneCallChainLeavesAPlaceToOtherEvidence(t *testing.T) {
	s := newScene(t)
	chain, other := newEvidence(""), newEvidence("")
	chain.add(clue{weight: proved, stack: gostack.Stack{s.frame("putSaves"), s.frame("appendSaves"), s.frame("compactSaves")}})
	other.add(clue{weight: weak / 2, stack: gostack.Stack{s.frame("load")}})

	places := s.code.rank([]*evidence{chain, other})
	require.Equal(t, s.frame("appendSaves"), places[1].Site().Frame)
	require.Equal(t, s.frame("load"), places[2].Site().Frame)
}

func TestTheHandlerOfAStaleReadKeepsAPlace(t *testing.T) {
	for isLost, hasPlace := range map[bool]bool{false: true, true: false} {
		s := newScene(t)
		s.isLost = isLost
		s.write = s.serve(writeOp("n1", "2", time.Second, 1002*ms), 0)
		s.read = s.serve(readOp("n2", "1", 3*time.Second), s.stack("running", "get"))
		s.setTrace(s.written)

		all := s.gather(nil)
		for _, mark := range []string{"putSaves", "appendSaves", "compactSaves"} {
			all = append(all, &evidence{clues: []clue{{weight: fatal, stack: gostack.Stack{s.frame(mark)}}}})
		}
		require.Equal(t, hasPlace, s.code.rank(all)[2].Site().Frame == s.frame("get"))
	}
}

func TestAPlaceShowsTheWorkRatherThanALockOrASleep(t *testing.T) {
	s := newScene(t)
	show := func(mark string, isAboutLine bool) gostack.Frame {
		only := clue{weight: weak, stack: gostack.Stack{s.frame(mark)}, isAboutLine: isAboutLine}
		return s.code.rank([]*evidence{{clues: []clue{only}}})[0].Site().Frame
	}

	require.Equal(t, s.frame("receiveChecks"), show("receive", false))
	require.Equal(t, s.frame("forward"), show("forwardSleeps", false))
	require.Equal(t, s.frame("receive"), show("receive", true))
}

func TestAFunctionThatSavesOnlyToMemoryIsSuspectedAfterAKill(t *testing.T) {
	for _, writesFile := range []bool{false, true} {
		s := newScene(t)
		s.write = s.serve(writeOp("n1", "1", 1000*ms, 1002*ms), 0)
		saves := s.stack("running", "saveState", "putSaves")
		s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 2 * time.Second, Stack: s.stack("running", "loadSaved")})
		s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 2 * time.Second, Stack: saves})
		if writesFile {
			s.add(trace.Event{Kind: trace.Write, Node: "n1", At: 2 * time.Second, Path: "state", Stack: saves})
		}
		s.add(trace.Event{Kind: trace.Kill, Node: "n1", At: 3 * time.Second})
		s.read = s.serve(readOp("n1", history.Absent, 5*time.Second), 0)

		places, _ := s.places()
		if writesFile {
			require.Empty(t, s.unsavedEvidence().clues)
			continue
		}
		require.Len(t, s.unsavedEvidence().clues, 1)
		require.Equal(t, s.frame("saveStateSets"), places[0].Site().Frame)
		require.Contains(t, places[0].Reasons[0], "n1 never wrote to a file")
	}
}

func TestAGapNamesTheSenderOfTheLostWriteAndTheCodeThatWaits(t *testing.T) {
	s := newScene(t)
	s.visit(trace.Visit{Node: "n2", Stack: s.stack("running", "receive"), To: 20 * time.Second, Count: 500})
	s.visit(trace.Visit{Node: "n2", Stack: s.stack("running", "receiveForwards"), To: 4 * time.Second, Count: 100})
	s.written.Events = append(s.written.Events,
		trace.Event{Kind: trace.Drop, Node: "n1", Peer: "n2", At: 4100 * ms, Stack: s.stack("running", "elect"), Data: []byte("ping")},
		trace.Event{Kind: trace.Drop, Node: "n1", Peer: "n2", At: 4200 * ms, Stack: s.stack("running", "putSaves"), Data: []byte("k=77")},
	)
	s.hang()
	s.ops = append(s.ops, writeOp("n1", "77", 4200*ms, 6*time.Second))
	s.run.Result.Duration = harness.Duration(20 * time.Second)

	places, names := s.places()
	require.Equal(t, []string{"put", "receive", "elect"}, names)
	require.Equal(t, s.frame("receiveForwards"), places[1].Site().Frame)
	require.NotContains(t, places[2].Reasons[0], "write")
}

func TestAWriteThatANodeSentLateNamesItsLoop(t *testing.T) {
	s := newScene(t)
	timedOut := writeOp("n1", "77", 1000*ms, 2000*ms)
	timedOut.Outcome = history.Unknown
	s.ops = append(s.ops, timedOut)

	s.serve(readOp("n3", "77", 3*time.Second), 0)
	s.write = s.serve(writeOp("n1", "78", 4000*ms, 4002*ms), 0)
	s.add(trace.Event{Kind: trace.Forward, Node: "n1", Peer: "n2", At: 4500 * ms, Stack: s.stack("running", "elect"), Data: []byte("k=177")})
	s.add(trace.Event{Kind: trace.Forward, Node: "n1", Peer: "n2", At: 4600 * ms, Stack: s.stack("running", "forward"), Data: []byte("k=77")})
	s.read = s.serve(readOp("n3", "77", 5*time.Second), 0)
	s.repeated = s.findRepeated(nil)

	places, _ := s.places()
	require.Equal(t, s.frame("forward"), places[0].Site().Frame)
	require.Contains(t, places[0].Reasons[0], "n1 sent n2 the key and the value")
}

func TestAShortHandlerIsNoHelperOfGeneratedCode(t *testing.T) {
	s := newScene(t)
	ev := newEvidence("")
	ev.add(clue{weight: strong, stack: gostack.Stack{s.frame("isLeader"), s.frame("generated")}})
	ev.add(clue{weight: plausible, stack: gostack.Stack{s.frame("putSaves")}})

	require.Contains(t, s.code.rank([]*evidence{ev})[0].Site().Function, "isLeader")
}
