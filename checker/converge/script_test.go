package converge

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// script records a history in which each event takes a millisecond. Client i talks to node ni.
type script struct {
	builder *history.Builder
	now     time.Duration
	retired [4]int // by client: the processes that ended with an unknown outcome
	unnamed bool   // the history names no nodes
}

func newScript() *script { return &script{builder: history.NewBuilder()} }

func (s *script) process(client int) history.Process {
	return history.Process(client + len(s.retired)*s.retired[client])
}

func (s *script) invoke(client int, in history.Input) {
	s.now += time.Millisecond
	node := history.NodeID(fmt.Sprint("n", client))
	if s.unnamed {
		node = ""
	}
	s.builder.Invoke(s.process(client), node, in, s.now)
}

func (s *script) complete(client int, result history.Value, outcome history.Outcome) {
	s.now += time.Millisecond
	s.builder.Complete(s.process(client), history.Output{Value: result}, outcome, "", s.now)
	if outcome == history.Unknown {
		s.retired[client]++
	}
}

func (s *script) do(client int, in history.Input, result history.Value, outcome history.Outcome) *script {
	s.invoke(client, in)
	s.complete(client, result, outcome)
	return s
}

func (s *script) add(client int, v history.Value, outcome history.Outcome) *script {
	return s.do(client, history.Input{F: history.Add, Value: v}, history.Absent, outcome)
}

func (s *script) read(client int, result history.Value) *script {
	return s.do(client, history.Input{F: history.Read}, result, history.OK)
}

// send appends to the log 7.
func (s *script) send(client int, v, offset history.Value, outcome history.Outcome) *script {
	return s.do(client, history.Input{F: history.Append, Key: "7", Value: v}, offset, outcome)
}

// poll polls the log 7 in the form that names offsets.
func (s *script) poll(client int, from, entries history.Value) *script {
	return s.do(client, history.Input{F: history.Poll, Value: `{"7":` + from + `}`}, `{"7":`+entries+`}`, history.OK)
}

// wait makes the next operation begin 10 s after the last one ended.
func (s *script) wait() *script {
	s.now += 10*time.Second - time.Millisecond
	return s
}

// partition begins a fault that lasts 20 s, or forever.
func (s *script) partition(heals bool) *script {
	s.builder.Inject(1, "partition", "partition: n0 cut off from n1", s.now)
	if heals {
		s.now += 20 * time.Second
		s.builder.Heal(1, s.now)
	}
	return s
}

func (s *script) withoutNodes() *script {
	s.unnamed = true
	return s
}

func (s *script) history() history.History { return s.builder.History(s.now) }

var testOptions = Options{Settle: DefaultSettle, Maelstrom: true}

// check also requires that a violation's evidence consists of operations of the history.
func check(t *testing.T, p checker.Property, h history.History) checker.Verdict {
	t.Helper()
	v := p.Check(t.Context(), h, checker.Limits{})
	if v.Status != checker.Invalid {
		return v
	}
	core := checker.CoreOf(v.Evidence)
	require.Equal(t, v.Reason, core.Sentences[0])
	require.Contains(t, core.Named, core.Culprit)
	for _, op := range core.Ops {
		require.Equal(t, h.Ops[op.ID].Invoke, op.Invoke)
	}
	return v
}
