package why

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/consistency"
	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/signature"
	"senkei/internal/run/experiment"
	"senkei/internal/virtual/trace"
)

// serveWith adds an operation of the harness. The given events come between its request and its reply, and belong to its
// handler unless they name a node. A Relay reads the latest Forward.
func (s *scene) serveWith(op history.Op, events ...trace.Event) *history.Op {
	op.ID = len(s.ops)
	s.ops = append(s.ops, op)

	node, id := string(op.Node), int64(100+op.ID)
	s.add(trace.Event{Kind: trace.Request, Node: node, At: op.Start, Port: uint16(id)})

	var forward trace.Event
	for _, e := range events {
		e.At = op.Start
		if e.Node == "" {
			e.Node, e.Goroutine = node, id
		}
		if e.Kind == trace.Relay {
			e.Waker = forward.Step
		}
		if e = s.add(e); e.Kind == trace.Forward {
			forward = e
		}
	}

	s.add(trace.Event{Kind: trace.Relay, Node: node, At: op.End, Goroutine: 2})
	s.add(trace.Event{Kind: trace.Reply, Node: node, At: op.End, Goroutine: id, Port: uint16(id)})
	s.add(trace.Event{Kind: trace.Receipt, Node: node, At: op.End, Port: uint16(id)})
	return &op
}

// usual returns an event at a stack that the store passes all the time.
func (s *scene) usual(kind trace.Kind, state string, marks ...string) trace.Event {
	stack := s.stack(state, marks...)
	s.visit(trace.Visit{Node: "n1", Stack: stack, To: 5 * time.Second})
	return trace.Event{Kind: kind, Stack: stack}
}

// serveSet adds a write that is sent to n2, and then applied.
func (s *scene) serveSet(op history.Op, outcome history.Outcome) *history.Op {
	send := s.usual(trace.Forward, "running", "sendFromCalls", "replicate", "setReplicates", "routeSets")
	send.Peer, send.Data = "n2", []byte("k="+op.In.Value)
	receive := s.usual(trace.Pass, "running", "append", "appendEntries", "routeAppends")
	receive.Node, receive.Goroutine = "n2", 7

	op.Outcome = outcome
	return s.serveWith(op, send, trace.Event{Kind: trace.Relay, Node: "n2", Goroutine: 7}, receive,
		s.usual(trace.Pass, "running", "put", "setPuts", "routeSets"))
}

// serveRead adds a read that confirms its node's leadership.
func (s *scene) serveRead(node history.NodeID, value history.Value, at time.Duration) *history.Op {
	op := readOp(node, value, at)
	op.Outcome, op.End = history.OK, at+2*ms
	return s.serveWith(op,
		s.usual(trace.Pass, "running", "serveReads"),
		s.usual(trace.Stop, "chan receive", "confirm", "readIndex", "readAsks", "routeReads", "serve"),
		s.usual(trace.Pass, "running", "get", "readGets", "routeReads", "serve"))
}

func TestAStaleReadNamesItsHandlerAndItsGuardRatherThanThePlumbing(t *testing.T) {
	s := newScene(t)
	s.write = s.serve(writeOp("n1", "2", time.Second, 1002*ms), 0)
	s.read = s.serveRead("n2", "1", 3*time.Second)

	_, names := s.places()
	require.ElementsMatch(t, []string{"read", "readIndex"}, names[:2])
}

func TestAReadThatWaitsAsAWriteDoesHasNoRuleOfItsOwn(t *testing.T) {
	s := newScene(t)
	op := writeOp("n1", "2", time.Second, 1002*ms)
	op.Outcome = history.OK
	s.write = s.serveWith(op, s.usual(trace.Stop, "chan receive", "confirm", "readIndex", "setPuts"))
	s.read = s.serveRead("n2", "1", 3*time.Second)
	s.setTrace(s.written)

	_, handler := s.readEvidence(s.replyTo(s.read), s.replyTo(s.write))
	require.Empty(t, handler.clues)
}

func TestEachRouteOfOneFunctionIsAHandlerOfItsOwn(t *testing.T) {
	s := newScene(t)
	s.write = s.serve(writeOp("n1", "2", time.Second, 1002*ms), s.usual(trace.Pass, "running", "putRoute").Stack)
	s.read = s.serve(readOp("n2", "1", 3*time.Second), s.usual(trace.Pass, "running", "lookUp", "getRoute").Stack)

	places, _ := s.places()
	require.Equal(t, s.frame("getRoute"), places[0].Site().Frame, "however short it is")
	require.Contains(t, []gostack.Frame{places[1].Site().Frame, places[2].Site().Frame}, s.frame("putRoute"))
}

func TestARefusedWriteThatTookEffectNamesItsHandler(t *testing.T) {
	for _, isReadFirst := range []bool{false, true} {
		s := newScene(t)
		refused := s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.Failed)
		s.read = s.serveRead("n2", "7", 3*time.Second)
		if isReadFirst {
			s.read = refused
		}
		s.findSuspectWrites(nil)

		places, names := s.places()
		require.Equal(t, "set", names[0])
		require.Contains(t, places[0].Reasons[0], "n1 refused")
	}
}

func TestARefusalIsNotBlamedIfAnotherWriteHadTheValue(t *testing.T) {
	s := newScene(t)
	s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.Failed)
	s.serveSet(writeOp("n1", "7", 2*time.Second, 2002*ms), history.Unknown)
	s.read = s.serveRead("n2", "7", 3*time.Second)
	require.Nil(t, s.findRefused())
}

func TestNodesThatDisagreeOnOverlappingWritesNameTheWritesHandler(t *testing.T) {
	for start, overlaps := range map[time.Duration]bool{1001 * ms: true, 1002 * ms: false} {
		s := newScene(t)
		s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.OK)
		s.write = s.serveSet(writeOp("n1", "8", start, start+2*ms), history.OK)
		s.serveRead("n1", "8", 2*time.Second)
		s.read = s.serveRead("n2", "7", 3*time.Second)
		s.findSuspectWrites(nil)

		_, names := s.places()
		require.Equal(t, overlaps, s.race != nil)
		require.Equal(t, overlaps, names[0] == "set", names)
	}
}

func TestWritesOfDifferentKeysDoNotRace(t *testing.T) {
	s := newScene(t)
	s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.OK)
	s.serveSet(writeOp("n1", "8", time.Second, 1002*ms), history.OK)
	s.serveRead("n1", "8", 2*time.Second)
	s.ops[1].In.Key, s.ops[2].In.Key = "j", "j"

	s.read = s.serveRead("n2", "7", 3*time.Second)
	require.Nil(t, s.findRace())
}

func TestAReadCannotHaveMissedTheWriteOfAnotherKey(t *testing.T) {
	for returned, missed := range map[history.Value]history.Value{history.Absent: "8", "7": "8", "8": history.Absent} {
		s := newScene(t)
		s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.OK)
		s.serveSet(writeOp("n1", "8", 1100*ms, 1102*ms), history.OK)
		s.write = &history.Op{In: history.Input{F: history.Write, Key: "j", Value: "9"}}
		s.read = s.serveRead("n2", returned, 3*time.Second)

		s.findSuspectWrites(nil)
		require.Equal(t, missed, cmp.Or(s.write, &history.Op{}).In.Value)
	}
}

func TestReplicasThatMustOnlyConvergeMayReadAlone(t *testing.T) {
	s := newScene(t)
	s.run.Spec.Test.Promised = consistency.Eventual
	s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.OK)
	s.read = s.serve(readOp("n2", "7", 3*time.Second), s.usual(trace.Pass, "running", "get").Stack)
	s.findSuspectWrites(nil)

	_, names := s.places()
	require.ElementsMatch(t, []string{"set", "sendFrom", "handleAppendEntries"}, names)
}

func TestAStuckStoreNamesTheCodeThatReplicatedItsLastWrite(t *testing.T) {
	s := newScene(t)
	s.hang()
	s.serveSet(writeOp("n1", "7", 5*time.Second, 5002*ms), history.OK)

	_, names := s.places()
	require.Subset(t, names, []string{"handleAppendEntries", "sendFrom"})
}

func TestAValueComesBackAlsoAfterAWriteThatTimedOut(t *testing.T) {
	for between, cameBack := range map[history.Value]bool{"8": true, "7": false} {
		s := newScene(t)
		write := s.serveSet(writeOp("n1", "7", time.Second, 4*time.Second), history.Unknown)
		s.serveRead("n1", "7", 1100*ms)
		s.serveSet(writeOp("n1", "8", 1200*ms, 5*time.Second), history.Unknown)
		s.serveRead("n1", between, 1300*ms)
		s.read = s.serveRead("n1", "7", 1400*ms)

		require.Equal(t, cameBack, s.cameBack(write))
	}
}

func TestALostWriteNamesItsReceiverAndTheVoteOfALaterElection(t *testing.T) {
	for at, isBetween := range map[time.Duration]bool{500 * ms: false, 2 * time.Second: true} {
		s := newScene(t)
		s.isLost = true
		s.write = s.serveSet(writeOp("n1", "7", time.Second, 1002*ms), history.OK)
		s.visit(trace.Visit{Node: "n2", Stack: s.stack("running", "requestVote"), From: at, To: at})
		s.read = s.serveRead("n3", history.Absent, 3*time.Second)

		_, names := s.places()
		require.Equal(t, isBetween, strings.Contains(strings.Join(names, " "), "requestVote"), names)

		_, receivers := s.replicationEvidence(s.replyTo(s.write))
		require.Equal(t, s.frame("truncates"), receivers.clues[0].stack[0])
		require.Contains(t, receivers.clues[0].text, "n2 ran this function when n1 had sent it the key and the value")
	}
}

func TestAWriteIsAcknowledgedEarlyOnlyIfItsMessagesHadNotArrived(t *testing.T) {
	for receiver, isEarly := range map[string]bool{"n2": false, "n3": true} {
		s := newScene(t)
		send := s.usual(trace.Forward, "running", "sendFromCalls", "replicate")
		send.Peer, send.Data = "n2", []byte("k=7")

		op := writeOp("n1", "7", time.Second, 1002*ms)
		op.Outcome = history.OK
		s.write = s.serveWith(op, send, trace.Event{Kind: trace.Relay, Node: receiver, Goroutine: 7})
		s.read = s.serveRead("n3", history.Absent, 3*time.Second)
		s.setTrace(s.written)

		write := s.replyTo(s.write)
		require.Equal(t, isEarly, s.isAcknowledgedEarly(write))
		require.Equal(t, isEarly, len(s.successionEvidence(write).clues) > 0, "replicate sets the commit index")
	}
}

func TestEndlessElectionsNameTheHandlerOfTheLeaderOnlyIfThereIsOne(t *testing.T) {
	for until, want := range map[time.Duration]string{20 * time.Second: "handleAppendEntries", 4 * time.Second: "requestVote"} {
		s := newScene(t)
		s.visit(trace.Visit{Node: "n1", Stack: s.stack("running", "append", "appendEntries"), To: until, Count: int(until / (10 * ms))})
		for _, mark := range []string{"elect", "requestVote"} {
			s.visit(trace.Visit{Node: "n2", Stack: s.stack("running", mark), From: 5 * time.Second, To: 20 * time.Second, Count: 30})
		}
		s.hang()

		_, names := s.places()
		require.Contains(t, names, want)
		require.Contains(t, names, "elect")
		require.Equal(t, want == "handleAppendEntries", len(s.electionEvidence().clues) == 3)
	}
}

func TestAPanicNamesTheCallerThatChangedItsArgument(t *testing.T) {
	s := newScene(t)
	failing := s.stack("running", "entry", "sendFrom", "replicate", "setReplicates")
	s.die(trace.Event{Node: "n1", At: 5 * time.Second, Goroutine: 9}, s.written.Stacks[failing])

	places, names := s.places()
	require.Equal(t, []string{"entry", "replicate", "sendFrom"}, names)
	require.Contains(t, places[1].Reasons[0], "depend on `next`")
}

func TestADeathDoesNotLeadIfTheVerdictIsAboutARead(t *testing.T) {
	s := newScene(t)
	s.die(trace.Event{Node: "n3", At: 500 * ms, Goroutine: 9}, s.written.Stacks[s.stack("running", "loadChecks")])
	s.write = s.serveSet(writeOp("n1", "2", time.Second, 1002*ms), history.OK)
	s.read = s.serveRead("n2", "1", 3*time.Second)

	_, names := s.places()
	require.NotContains(t, names, "load")
}

func TestCodeThatOnlyRunsAfterRestartsIsSuspected(t *testing.T) {
	for _, runsOtherwise := range []bool{false, true} {
		s := newScene(t)
		join := s.stack("running", "addMember")
		s.add(trace.Event{Kind: trace.Start, Node: "n3", Process: 4, At: 2 * time.Second})
		s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 2010 * ms, Stack: join})
		if runsOtherwise {
			s.add(trace.Event{Kind: trace.Pass, Node: "n1", At: 2500 * ms, Stack: join})
		}
		s.read = s.serve(readOp("n3", "1", 3*time.Second), 0)

		s.setTrace(s.written)
		require.Equal(t, runsOtherwise, len(s.joinEvidence().clues) == 0)
	}
}

func TestACallIsSuspectedIfItsNodeNeverDialledAfterARestart(t *testing.T) {
	for dialledAt, isSuspect := range map[time.Duration]bool{0: true, 6 * time.Second: false} {
		s := newScene(t)
		within := func(function string) int {
			text := s.written.Stacks[s.stack("running", "sendFromCalls")]
			s.written.Stacks = append(s.written.Stacks, strings.Replace(text, ":\n", ":\n"+function+"()\n\tnet/rpc/client.go:1\n", 1))
			return len(s.written.Stacks) - 1
		}
		s.visit(trace.Visit{Node: "n1", Stack: within("net/rpc.Dial"), From: dialledAt, To: dialledAt})
		s.visit(trace.Visit{Node: "n1", Stack: within("net/rpc.(*Client).Call"), To: 20 * time.Second})
		s.add(trace.Event{Kind: trace.Start, Node: "n3", Process: 4, At: 5 * time.Second})
		s.hang()

		s.setTrace(s.written)
		require.Equal(t, isSuspect, len(s.redialEvidence().clues) > 0)
	}
}

func TestAStartIsSuspectedIfItOpensNoFileThatItsNodeHadWritten(t *testing.T) {
	for opened, isSuspect := range map[string]bool{"settings": true, "state": false} {
		s := newScene(t)
		s.faults = []history.Span{{Start: 3 * time.Second, SeenAt: 3 * time.Second}}
		s.write = s.serve(writeOp("n1", "1", 1000*ms, 1002*ms), 0)
		s.add(trace.Event{Kind: trace.Write, Node: "n1", At: 1002 * ms, Path: "state", Stack: s.stack("running", "save", "putSaves")})
		s.add(trace.Event{Kind: trace.Kill, Node: "n1", At: 3 * time.Second})

		s.add(trace.Event{Kind: trace.Start, Node: "n1", Process: 4, At: 4 * time.Second})
		load := s.stack("running", "load")
		s.add(trace.Event{Kind: trace.Open, Node: "n1", Process: 4, At: 4 * time.Second, Goroutine: mainGoroutine, Path: opened, Stack: load})
		s.read = s.serve(readOp("n1", history.Absent, 5*time.Second), 0)

		places, names := s.places()
		require.Equal(t, "load", names[0])
		require.Equal(t, isSuspect, strings.Contains(places[0].Reasons[0], "did not open it"))
	}
}

func TestMetricsLeaveTheirPlaceToTheCaller(t *testing.T) {
	s := newScene(t)
	ev := newEvidence("")
	ev.add(clue{weight: strong, stack: gostack.Stack{s.frame("updateMetrics"), s.frame("appendSaves")}})

	places := s.code.rank([]*evidence{ev})
	require.Len(t, places, 1)
	require.Equal(t, s.frame("appendSaves"), places[0].Site().Frame)
}

func TestAFewFailuresOfAnUnfinishedSearchAreNoMoment(t *testing.T) {
	for failed, isSettled := range map[int]bool{firstFailures: false, finalFailures: true} {
		s := newScene(t)
		s.failure = experiment.NewTarget(nil, nil).MovedTo(signature.Signature{Property: signature.Linearizability})
		s.read = s.serve(readOp("n1", "1", 3*time.Second), 0)
		s.before = diagnosis.Share{Step: 10, At: 500 * ms, Passed: shareRuns}
		s.after = diagnosis.Share{Step: 90, At: time.Second, Failed: failed}

		d := s.conclude([]diagnosis.Share{s.before, s.after}, nil)
		require.Equal(t, isSettled, s.moment() == s.after.At)
		require.Equal(t, isSettled, d.Found == diagnosis.Period)
	}
}
