package sim

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Trace records a run for display. It holds a list of messages and a list of "moments". A moment is a notable
// event at a single server, such as a crash. In a long run, a Trace keeps only the latest part of each list.
// A nil Trace records nothing.
type Trace struct {
	history.Trace
	turns       int
	untilBroken bool // stop recording at the first violation
}

// recorded returns the recorded trace, which is empty for a nil Trace.
func (t *Trace) recorded() history.Trace {
	if t == nil {
		return history.Trace{}
	}
	return t.Trace
}

// Turns counts the changes to the trace so far. The count grows whenever the trace records an event, such as a
// message being sent, delivered or lost, or a server crashing. If two calls return the same number, nothing
// visible happened between them.
func (t *Trace) Turns() int { return t.turns }

// traceKeepEvents is how many recent events survive when one of a trace's lists is trimmed. A list is trimmed
// whenever it has grown to twice this length.
const traceKeepEvents = 100_000

// These are the values of TraceEvent.Lost. Each gives a reason why a message has not arrived.
const (
	lostCut     = "the link is cut"
	lostDropped = "lost"
	lostDown    = "the receiver is down"
	lostFull    = "the receiver is full"
	inFlight    = "still under way"
)

// appendEvent appends e to the list "all". If the list is full, it first discards the oldest events, and
// returns how many.
func (t *Trace) appendEvent(all *[]history.TraceEvent, e history.TraceEvent) (dropped int) {
	t.turns++
	if len(*all) >= 2*traceKeepEvents {
		*all, dropped = slices.Clone((*all)[traceKeepEvents:]), traceKeepEvents
	}
	*all = append(*all, e)
	return dropped
}

// recordMessage records a message and returns its position.
func (t *Trace) recordMessage(m history.TraceEvent) int {
	if t == nil {
		return 0
	}
	t.Dropped += t.appendEvent(&t.Messages, m)
	return t.Dropped + len(t.Messages) - 1
}

// at returns the message at the given position, or nil if that message has been trimmed from the trace. The
// position must come from recordMessage.
func (t *Trace) at(position int) *history.TraceEvent {
	if t == nil || position < t.Dropped {
		return nil
	}
	return &t.Messages[position-t.Dropped]
}

func (t *Trace) recordLoss(p packet, why string) {
	if m := t.at(p.tracePos); m != nil && m.Lost == inFlight {
		t.turns++
		m.Lost = why
	}
}

// recordArrival records the delivery of a message. If the message has been delivered before, the duplicate gets a trace
// event of its own.
func (t *Trace) recordArrival(now time.Duration, p packet) {
	m := t.at(p.tracePos)
	switch {
	case m == nil:
	case m.Lost == "":
		again := *m
		again.Arrived, again.Text = now, again.Text+" (again)"
		t.recordMessage(again)
	default:
		t.turns++
		m.Lost, m.Arrived = "", now
	}
}

// messageEvent returns the trace event for a message between servers.
func (t *Trace) messageEvent(
	now time.Duration, from, to *server, describe func() (kind, text string),
) (m history.TraceEvent) {
	if t != nil {
		m = history.TraceEvent{From: from.slot.node, To: to.slot.node, At: now, Lost: inFlight}
		m.Kind, m.Text = describe()
	}
	return m
}

// requestEvent returns the trace event for a client's request.
func (t *Trace) requestEvent(o *operation) (m history.TraceEvent) {
	if t != nil {
		m = history.TraceEvent{To: o.w.slots[o.slot].node, Kind: "request", Text: o.in.String()}
	}
	return m
}

// replyEvent returns the trace event for a reply to a client.
func (t *Trace) replyEvent(o *operation, from *server, r reply) (m history.TraceEvent) {
	if t == nil {
		return m
	}
	m = history.TraceEvent{From: from.slot.node, Kind: "reply"}
	if r.err != nil {
		m.Text = string(r.err.Code)
		return m
	}
	_, out, _ := o.request.after(r) // an invalid or intermediate result is shown as empty
	m.Text = history.Op{In: o.in, Out: out, Outcome: history.OK}.String()
	return m
}

// recordMoment records a notable event at a server, such as a crash.
func (t *Trace) recordMoment(now time.Duration, s *server, kind, text string) {
	if t != nil {
		t.appendEvent(&t.Moments, history.TraceEvent{
			From: s.slot.node, To: s.slot.node, At: now, Kind: kind, Text: text,
		})
	}
}

// recordStep records the notable results of the latest step of s: a change of role, and new commits by a
// leader. role and commit are the role and commit index of s before the step.
func (t *Trace) recordStep(now time.Duration, s *server, role raft.Role, commit uint64) {
	if t == nil {
		return
	}
	if s.status.Role != role {
		t.recordMoment(now, s, s.status.Role.String(),
			fmt.Sprintf("becomes %s in term %d", s.status.Role, s.status.Term))
	}
	if s.status.Commit > commit && s.status.Role == raft.Leader {
		t.recordMoment(now, s, "commit", fmt.Sprintf("commits up to %d", s.status.Commit))
	}
}

// recordNotes copies the reference node's diagnostic logging (its replica.Note effects) into the trace.
func (t *Trace) recordNotes(now time.Duration, s *server, effects []replica.Effect) {
	if t == nil {
		return
	}
	for _, e := range effects {
		if n, is := e.(replica.Note); is {
			t.recordMoment(now, s, "note", fmt.Sprint(append([]any{n.Message}, n.Attrs...)...))
		}
	}
}
