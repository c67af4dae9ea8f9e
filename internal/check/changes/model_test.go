package changes

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// model is a correct store that keeps every change. It answers by going through all of them.
type model struct {
	rng      *rand.Rand
	log      []history.Change
	revision uint64
	oldest   uint64 // the revisions below are compacted
	values   int64
}

func (m *model) stateAt(prefix string, revision uint64) history.Value {
	state := map[string]history.Change{}
	for _, c := range m.log {
		if c.Revision <= revision && strings.HasPrefix(c.Key, prefix) {
			state[c.Key] = c
		}
	}
	var found []history.Change
	for _, key := range slices.Sorted(maps.Keys(state)) {
		if state[key].Value != history.Absent {
			found = append(found, state[key])
		}
	}
	return history.Changes(found...)
}

// eventsIn returns the changes after one revision, up to another.
func (m *model) eventsIn(after, until uint64) (events []Event) {
	for _, c := range m.log {
		if after < c.Revision && c.Revision <= until {
			events = append(events, Event{Change: c})
		}
	}
	return events
}

func (m *model) drawRevision() uint64 { return m.rng.Uint64N(m.revision + 3) }

func (m *model) drawInput(watch uint64) history.Input {
	m.values++
	value := func() history.Value { return []history.Value{history.Absent, history.Int(m.values)}[m.rng.IntN(2)] }
	switch m.rng.IntN(4) {
	case 0:
		return put(fmt.Sprint("k", m.rng.IntN(2)), value(), 0).In
	case 1:
		keys := m.rng.Perm(3)
		return batch(Batch(Update{fmt.Sprint("kb", keys[0]), history.Int(m.values)}, Update{fmt.Sprint("kb", keys[1]), value()}), 0).In
	case 2:
		return rangeAt([]string{"k", "kb", "k1"}[m.rng.IntN(3)], m.drawRevision(), "").In
	default:
		return history.Input{F: history.Follow, Key: "k", Value: history.Cursor{Watch: watch, After: m.drawRevision()}.Value()}
	}
}

func (m *model) apply(in history.Input) (history.Output, history.Outcome) {
	switch in.F {
	case history.Range:
		q, _ := ParseQuery(in.Value)
		switch {
		case q.Revision == 0:
			return history.Output{Value: m.stateAt(q.Prefix, m.revision), Revision: m.revision * m.rng.Uint64N(2)}, history.OK
		case q.Revision > m.revision:
			return history.Output{}, history.Failed
		case q.Revision < m.oldest:
			return history.Output{Value: Compacted}, history.OK
		}
		return history.Output{Value: m.stateAt(q.Prefix, q.Revision), Revision: m.revision}, history.OK
	case history.Follow:
		after, until := in.Value.Cursor().After, min(m.revision, m.drawRevision())
		if after+1 < m.oldest {
			return history.Output{Value: history.List(), Revision: m.oldest}, history.OK
		}
		events := m.eventsIn(after, until)
		if m.rng.IntN(2) == 0 {
			events = append(events, Progress(max(1, until)))
		}
		return history.Output{Value: EventList(events...)}, history.OK
	case history.Batch:
		return history.Output{Revision: m.commit(ParseBatch(in.Value)...)}, history.OK
	default:
		return history.Output{Revision: m.commit(Update{in.Key, in.Value})}, history.OK
	}
}

// commit returns the revision of the updates, or 0 if they change nothing. Revisions skip numbers.
func (m *model) commit(updates ...Update) (revision uint64) {
	next := m.revision + 1 + m.rng.Uint64N(2)
	for _, u := range updates {
		if u.Value != history.Absent || m.stateAt(u.Key, m.revision) != history.List() {
			m.log, revision = append(m.log, history.Change{Revision: next, Key: u.Key, Value: u.Value}), next
		}
	}
	m.revision = max(m.revision, revision)
	return revision
}

// runModel returns the history of three concurrent clients, and the log that checks it. If isLossy is set, some requests
// get no answer, and take effect later or never.
func runModel(seed uint64, isLossy bool) (*model, history.History, Log) {
	m := &model{rng: rand.New(rand.NewPCG(seed, 0)), revision: 1}
	log := fullLog
	log.Compactions = nil

	type request struct {
		process   history.Process
		in        history.Input
		out       history.Output
		outcome   history.Outcome
		isApplied bool
	}
	b := history.NewBuilder()
	var open [3]*request
	var delayed []history.Input
	const steps = 120
	for step := 0; step < steps || open != [3]*request{}; step++ {
		now, client := time.Duration(step), m.rng.IntN(len(open))
		switch r := open[client]; {
		case m.rng.IntN(60) == 0:
			m.oldest, log.Compactions = m.revision, append(log.Compactions, history.Period{From: now, To: now})
		case len(delayed) > 0 && m.rng.IntN(20) == 0:
			m.apply(delayed[0])
			delayed = delayed[1:]
		case r == nil && step >= steps:
		case r == nil:
			open[client] = &request{process: history.Process(step), in: m.drawInput(uint64(step))}
			b.Invoke(history.Process(step), "n1", open[client].in, now)
		case isLossy && m.rng.IntN(6) == 0:
			if !r.isApplied {
				delayed = append(delayed, r.in)
			}
			b.Complete(r.process, history.Output{}, history.Unknown, "timeout", now)
			open[client] = nil
		case !r.isApplied:
			r.out, r.outcome = m.apply(r.in)
			r.isApplied = true
		default:
			b.Complete(r.process, r.out, r.outcome, "", now)
			open[client] = nil
		}
	}
	return m, b.History(time.Minute), log
}

func TestACorrectStoreIsValid(t *testing.T) {
	for seed := range uint64(1000) {
		_, h, log := runModel(seed, seed%3 > 0)
		log.Rising, log.DeleteRevisions = seed%5 > 0, seed%2 > 0
		v := log.Scan(h.ByKey(), nil)
		require.Equal(t, checker.Valid, v.Status, "seed %d: %s", seed, v.Reason)
	}
}

// If every change is acknowledged, the checker knows all that the model does. So it must reject exactly the wrong answers.
func TestEveryWrongAnswerIsFoundIfNoAnswerIsLost(t *testing.T) {
	for seed := range uint64(50) {
		m, h, log := runModel(seed, false)
		for i, op := range h.Ops {
			if op.Outcome != history.OK || !op.In.F.Looks() {
				continue
			}
			out, isRight := m.drawOtherAnswer(op)
			h.Ops[i].Out = out
			v := log.Scan(h.ByKey(), nil)
			require.Equal(t, isRight, v.Status == checker.Valid, "seed %d: %v: %s", seed, h.Ops[i], v.Reason)
			h.Ops[i].Out = op.Out
		}
	}
}

// drawOtherAnswer returns an answer that differs from that of op in one point, and whether it is right too.
func (m *model) drawOtherAnswer(op history.Op) (_ history.Output, isRight bool) {
	out, events := op.Out, slices.Collect(Events(op.Out.Value))
	q, _ := ParseQuery(op.In.Value)
	switch {
	case op.In.F == history.Range && (q.Revision == 0 || out.Value == Compacted):
		return out, true
	case op.In.F == history.Range && len(events) > 0 && m.rng.IntN(2) == 0: // a key is missing
		i := m.rng.IntN(len(events))
		out.Value = EventList(slices.Delete(events, i, i+1)...)
		return out, false
	case op.In.F == history.Range: // it shows another revision
		out.Value = m.stateAt(q.Prefix, m.drawRevision())
		return out, out.Value == op.Out.Value
	}

	events = slices.DeleteFunc(events, func(e Event) bool { return e.IsProgress })
	last, n := op.In.Value.Cursor().After, len(events)
	if n > 1 && events[n-2].Revision == events[n-1].Revision && m.rng.IntN(2) == 0 { // half of a revision is missing
		out.Value = EventList(events[:n-1]...)
		return out, false
	}
	if n > 0 {
		last = events[n-1].Revision
	}
	announced := 1 + m.drawRevision()
	out.Value = EventList(append(events, Progress(announced))...)
	return out, len(m.eventsIn(last, announced)) == 0
}
