package history

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// UnwritableError reports that a history cannot be written in some file format. Its Text is one sentence that
// says which part of the history the format cannot express.
type UnwritableError struct{ Text string }

// Error returns e.Text.
func (e *UnwritableError) Error() string { return e.Text }

// Encode writes h as JSON lines, such that Decode returns h again. The positions in h must be
// distinct. Events that a History does not retain, such as failed injections, are not written.
func Encode(w io.Writer, h History) error {
	events, err := h.Events()
	if err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	out := bufio.NewWriter(w)
	var line []byte
	for i := range events {
		if line, err = appendLine(line[:0], &events[i]); err != nil {
			return fmt.Errorf("write history: %s of %s: %w", events[i].Type, events[i].F, err)
		}
		if _, err := out.Write(line); err != nil {
			return fmt.Errorf("write history: %w", err)
		}
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	return nil
}

// Events converts h back to the events from which an Assembler would rebuild h. The events are sorted by
// position. Any "info" events whose position is unknown come last. Events returns an error if two events
// share a position.
func (h History) Events() ([]Event, error) {
	events := h.positionedEvents()
	slices.SortFunc(events, func(a, b Event) int { return cmp.Compare(*a.Index, *b.Index) })
	for i := range events[min(1, len(events)):] {
		if *events[i].Index == *events[i+1].Index {
			return nil, fmt.Errorf("two events have position %d", *events[i].Index)
		}
	}
	events = append(events, h.unpositionedInfoEvents()...)
	if labels := h.processLabels(); len(labels) > 0 {
		for i := range events {
			events[i].Client = labels[*events[i].Process]
		}
	}
	return events, nil
}

// positionedEvents returns the events of h whose position in the history is known. That leaves out the "info"
// events that unpositionedInfoEvents returns.
func (h History) positionedEvents() []Event {
	var events []Event
	for i, op := range h.Ops {
		events = append(events, invocationEvent(op))
		if end := h.EndOf(i); end != Never {
			events = append(events, completionEvent(op, end))
		}
	}
	for _, s := range h.Faults {
		if s.Seen > 0 {
			events = append(events, faultEvent(s, phaseBegin, s.From, s.Start))
		}
		certain := s.Certain()
		events = append(events, faultEvent(s, phaseInject, certain.From, certain.Start))
		if s.To != Never {
			events = append(events, faultEvent(s, phaseHeal, s.To, s.End))
		}
	}
	for _, l := range h.Leaders {
		events = append(events, leaderEvent(l))
	}
	return events
}

// unpositionedInfoEvents returns the "info" events that we cannot put back in their original place. An "info"
// event records that a client gave up on an operation. An Op keeps that event's time and error, but its
// position in the history is lost, except for some transactions (see EndOf).
//
// The caller can write these events last. Their order does not matter, because an abandoned operation may take
// effect at any time after its invocation.
func (h History) unpositionedInfoEvents() []Event {
	var events []Event
	for i, op := range h.Ops {
		gaveUp := op.End != op.Start || op.Err != "" || op.ErrKind != 0
		if h.EndOf(i) == Never && gaveUp {
			e := completionEvent(op, 0)
			e.Index = nil
			events = append(events, e)
		}
	}
	return events
}

func faultEvent(s FaultInterval, phase string, position int, at time.Duration) Event {
	p := Nemesis
	e := Event{
		Index: &position, Time: int64(at), Process: &p, Type: typeInfo, F: s.Kind,
		Fault: &s.ID, Phase: phase, Text: s.Text,
	}
	if phase == phaseInject {
		e.Targets, e.Links = s.Targets, s.Links
	}
	return e
}

func leaderEvent(l LeaderChange) Event {
	p, position := Monitor, l.Position
	return Event{
		Index: &position, Time: int64(l.Time), Process: &p, Type: typeInfo, F: funcLeader,
		Node: l.Node, Value: Value(strconv.FormatUint(l.Term, 10)),
	}
}
