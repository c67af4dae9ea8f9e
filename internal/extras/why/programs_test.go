package why

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/virtual/trace"
)

// session writes down what one client program sends and receives. Each of its events takes a millisecond.
type session struct {
	*scene
	process int
	now     time.Duration
}

func newSession(t *testing.T) *session {
	s := &session{scene: newScene(t), process: 8}
	s.serving = []history.NodeID{"n1", "n2", "n3"}
	return s
}

func (s *session) next(e trace.Event) {
	e.At = s.now
	s.add(e)
	s.now += ms
}

func (s *session) line(kind trace.Kind, text string) {
	s.next(trace.Event{Kind: kind, Node: trace.ClientHost, Process: s.process, Data: []byte(text)})
}

func (s *session) send(node string, port uint16, text string) {
	s.next(trace.Event{Kind: trace.Request, Node: node, Process: s.process, Port: port, Data: []byte(text)})
}

func (s *session) receive(node string, port uint16, text string) {
	id := int64(s.written.Steps)
	s.next(trace.Event{Kind: trace.Reply, Node: node, Goroutine: id, Stack: s.stack("running", "get"), Port: port, Data: []byte(text)})
	s.next(trace.Event{Kind: trace.Receipt, Node: node, Process: s.process, Port: port})
}

// finish lets the program answer, and returns the reply to an operation that has taken the whole session.
func (s *session) finish(op history.Op, answer string) *reply {
	s.line(trace.Answer, answer)
	op.End, op.Outcome = s.now, history.OK
	s.setTrace(s.written)
	return s.replyTo(&op)
}

func TestANodeThatRefusedAWriteHasNotAcknowledgedIt(t *testing.T) {
	for _, isAskedAgain := range []bool{false, true} { // by the harness, or else the library goes on by itself
		s := newSession(t)
		s.line(trace.Question, "k 77")
		s.send("n1", 1, "k 77")
		s.receive("n1", 1, "not the leader")
		if isAskedAgain {
			s.line(trace.Answer, "not-leader")
			s.line(trace.Question, "k 77")
		}
		s.send("n3", 2, "k 77")
		s.receive("n3", 2, "ok")

		r := s.finish(writeOp("n1", "77", 0, 0), "ok")
		require.Equal(t, "n3", r.node())
		require.False(t, r.isRetried)
		route, _ := s.writeEvidence(r)
		require.NotContains(t, route.clues[0].text, "n1")
	}
}

func TestALogCollectorNeitherAnswersNorCountsAsARetry(t *testing.T) {
	s := newSession(t)
	s.line(trace.Question, "k 77")
	s.send("tracer4", 1, "writing k 77")
	s.receive("tracer4", 1, "ok")
	s.send("n1", 2, "k 77")
	s.receive("n1", 2, "ok")
	s.send("tracer4", 1, "wrote k 77")
	s.receive("tracer4", 1, "ok")

	r := s.finish(writeOp("n1", "77", 0, 0), "ok")
	require.Equal(t, "n1", r.node())
	require.Len(t, r.sends, 1)
}

func TestAnotherNodeMayAnswerOnAConnectionOfItsOwn(t *testing.T) {
	for message, want := range map[string]string{"k is 77": "n3", "ping": ""} {
		s := newSession(t)
		s.line(trace.Question, "k")
		s.send("n1", 1, "k")
		s.receive("n3", 9, message)

		r := s.finish(readOp("n1", "77", 0), "77")
		require.Equal(t, want, r.node())
		require.False(t, s.isAnsweredAlone(r), "n3 has heard from n1")
	}
}

func TestAHandlerIsFoundIfTheConnectionsReaderWokeItsWriter(t *testing.T) {
	const reader, writer = 20, 21
	for handlers, hops := range map[int64]int{1: 1, 2: 0} { // one of two would be a guess
		s := newSession(t)
		s.line(trace.Question, "k")
		s.send("n1", 1, "k")

		read := s.add(trace.Event{Kind: trace.Resume, Node: "n1", Goroutine: reader})
		for id := range handlers {
			s.next(trace.Event{Kind: trace.Resume, Node: "n1", Goroutine: 30 + id, Waker: read.Step})
			s.next(trace.Event{Kind: trace.Pass, Node: "n1", Goroutine: 30 + id, Stack: s.stack("running", "get")})
		}
		s.next(trace.Event{Kind: trace.Resume, Node: "n1", Goroutine: writer, Waker: read.Step})
		s.next(trace.Event{Kind: trace.Reply, Node: "n1", Goroutine: writer, Port: 1, Data: []byte("77")})
		s.next(trace.Event{Kind: trace.Receipt, Node: "n1", Process: s.process, Port: 1})

		require.Len(t, s.finish(readOp("n1", "77", 0), "77").hops, hops)
	}
}

func TestAReplyToAnotherProgramIsNotTaken(t *testing.T) {
	s := newSession(t)
	s.line(trace.Question, "k")
	s.send("n1", 1, "k")
	s.receive("n1", 1, "k is 77")
	s.process++
	s.receive("n2", 2, "k is 77")
	s.process--

	require.Equal(t, "n1", s.finish(readOp("n1", "77", 0), "77").node())
}

func TestAQuestionForAnotherKeyIsNotTaken(t *testing.T) {
	s := newSession(t)
	s.line(trace.Question, "j")
	s.send("n1", 1, "j")
	s.receive("n1", 1, "77")

	r := s.finish(readOp("n1", "77", 0), "77")
	require.Empty(t, r.node())
	route, _ := s.readEvidence(r, nil)
	require.Empty(t, route.clues)
}

func TestCodeOfAnotherNodeIsNotSaidToHaveReplied(t *testing.T) {
	s := newSession(t)
	s.line(trace.Question, "k 77")
	s.send("n1", 1, "k 77")
	applied := s.add(trace.Event{Kind: trace.Pass, Node: "n2", Goroutine: 5, Stack: s.stack("running", "save", "appendSaves")})
	s.next(trace.Event{Kind: trace.Relay, Node: "n1", Goroutine: 6, Waker: applied.Step})
	s.next(trace.Event{Kind: trace.Reply, Node: "n1", Goroutine: 6, Stack: s.stack("running", "put"), Port: 1})
	s.next(trace.Event{Kind: trace.Receipt, Node: "n1", Process: s.process, Port: 1})

	r := s.finish(writeOp("n1", "77", 0, 0), "ok")
	s.read = &history.Op{}
	require.Len(t, r.hops, 2)
	for _, c := range s.repeatEvidence(r).clues {
		require.Equal(t, c.stack.Has(s.frame("appendSaves").Function), strings.HasPrefix(c.text, "n2 ran this"), c.text)
	}
}
