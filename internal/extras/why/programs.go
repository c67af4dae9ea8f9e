package why

import (
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/virtual/trace"
)

// This file follows an operation through a client program, to the reply on which the program based its answer.
//
// A program may ask several nodes, talk to a coordinator or a log collector on the side, and get its result from another
// node than it has asked. To name the wrong reply is worse than to name none.

// followProgram fills in r from what a client program did between a question and its answer.
func (in *investigation) followProgram(r *reply) {
	question, end, ok := in.findQuestion(r.op)
	if !ok {
		return
	}
	during := in.events(func(e trace.Event) bool { return question.Step <= e.Step && e.Step <= end })

	var requests []trace.Event
	for _, e := range during {
		switch {
		case e.Process != question.Process:
		case e.Kind == trace.Request:
			requests = append(requests, e)
		case len(in.code.stackOf(e)) > 0:
			r.program = append(r.program, e)
		}
	}

	carriers := in.findCarriers(r.op, requests)
	r.sends = slices.CompactFunc(narrow(carriers, in.isServing), func(a, b trace.Event) bool { return a.Step == b.Step })
	if len(r.sends) == 0 {
		return
	}
	for _, send := range r.sends[:len(r.sends)-1] {
		wasRefused := slices.ContainsFunc(during, func(e trace.Event) bool {
			return e.Kind == trace.Reply && e.Port == send.Port && e.Step > send.Step && e.At-send.At < slowMin
		})
		r.isRetried = r.isRetried || !wasRefused
	}

	// The last bytes may be only a library's ping or acknowledgement, which none of the store's code has sent. Such bytes
	// are skipped, but only on the same connection.
	replies := in.findResults(r, carriers, receivedBy(question.Process, during))
	for _, sent := range slices.Backward(replies) {
		if r.sent.Kind != 0 && (sent.Node != r.sent.Node || sent.Port != r.sent.Port) {
			continue
		}

		request := requestOf(sent, r.sends)
		if hops := in.findHops(request, sent); r.sent.Kind == 0 || len(hops) > 0 {
			r.request, r.sent, r.hops = request, sent, hops
		}
		if len(r.hops) > 0 {
			return
		}
	}
}

// findQuestion returns the last line with which a client program was asked for an operation, and the step of its answer.
// There are earlier lines if nodes have said that they do not lead.
//
// The history does not name processes. So it takes the one whose questions hold the key and the value, and whose times
// fit best.
func (in *investigation) findQuestion(op *history.Op) (question trace.Event, end uint64, ok bool) {
	lines := in.events(func(e trace.Event) bool {
		return (e.Kind == trace.Question || e.Kind == trace.Answer) && op.Start <= e.At && e.At <= op.End
	})
	asksForOp := func(e trace.Event) bool {
		hasKey := op.In.Key == "" || holds(e, op.In.Key)
		return e.Kind == trace.Question && hasKey && (op.In.Value == history.Absent || holds(e, string(op.In.Value)))
	}

	var leastMisfit time.Duration
	for i, q := range lines {
		if !asksForOp(q) {
			continue
		}
		isOwn := func(e trace.Event) bool { return e.Process == q.Process }
		first := lines[slices.IndexFunc(lines, func(e trace.Event) bool { return isOwn(e) && asksForOp(e) })]

		// The harness may have given up on a program. Otherwise the answer has ended the operation.
		answer := trace.Event{Step: in.lastStepBy(op.End), At: op.End}
		if next := slices.IndexFunc(lines[i+1:], isOwn); next >= 0 {
			answer = lines[i+1+next]
		} else if op.Outcome == history.OK {
			continue
		}
		if op.End-answer.At >= slowMin {
			continue
		}

		misfit := (first.At - op.Start) + (op.End - answer.At)
		if op.Out.Value != history.Absent && !holds(answer, string(op.Out.Value)) {
			misfit += time.Hour // the result may as well have another form there
		}
		if !ok || misfit <= leastMisfit {
			question, end, ok, leastMisfit = q, answer.Step, true, misfit
		}
	}
	return question, end, ok
}

// lastStepBy returns the last step that the trace has until the given time.
func (in *investigation) lastStepBy(at time.Duration) uint64 {
	for _, e := range slices.Backward(in.trace.Events) {
		if e.At <= at {
			return e.Step
		}
	}
	return 0
}

// findCarriers returns those of a program's requests that hold an operation's value, or else its key. If the protocol
// hides both, these are the requests to serving nodes that were sent from the same stack as the last.
func (in *investigation) findCarriers(op *history.Op, requests []trace.Event) []trace.Event {
	hasKey := func(e trace.Event) bool { return holds(e, op.In.Key) }
	hasValue := func(e trace.Event) bool { return holds(e, string(op.In.Value)) }

	// A short value may be in any message by chance, but hardly together with its key.
	if carriers := narrow(filter(requests, hasValue), hasKey); len(carriers) > 0 {
		return carriers
	}
	if carriers := filter(requests, hasKey); len(carriers) > 0 {
		return carriers
	}

	requests = filter(requests, in.isServing)
	if len(requests) == 0 {
		return nil
	}
	last := in.code.stackOf(requests[len(requests)-1])
	return filter(requests, func(e trace.Event) bool { return len(last) > 0 && slices.Equal(in.code.stackOf(e), last) })
}

// receivedBy returns the replies among the events that a process went on to read.
func receivedBy(process int, events []trace.Event) (replies []trace.Event) {
	for i, e := range events {
		isItsReceipt := func(later trace.Event) bool {
			return later.Kind == trace.Receipt && later.Process == process && later.Node == e.Node && later.Port == e.Port
		}
		if e.Kind == trace.Reply && slices.ContainsFunc(events[i+1:], isItsReceipt) {
			replies = append(replies, e)
		}
	}
	return replies
}

// findResults returns the replies that may hold the result of r's operation.
func (in *investigation) findResults(r *reply, carriers, replies []trace.Event) []trace.Event {
	last := r.sends[len(r.sends)-1]

	// What came before the last attempt has not satisfied the program. A node that calls back on a connection of its own
	// must name the key or the result.
	hasResult := func(e trace.Event) bool { return holds(e, string(r.op.Out.Value)) }
	replies = filter(replies, func(e trace.Event) bool {
		isAsked := slices.ContainsFunc(carriers, func(request trace.Event) bool { return request.Port == e.Port })
		return e.Step > last.Step && (isAsked || holds(e, r.op.In.Key) || hasResult(e))
	})

	// A node of another role gives the result only if it says so, or if no serving node was asked.
	replies = filter(replies, func(e trace.Event) bool { return in.isServing(e) || hasResult(e) || !in.isServing(last) })
	return narrow(narrow(replies, hasResult), in.isServing)
}

// requestOf returns the attempt that a reply answers: the last on its connection, or else the last of all.
func requestOf(sent trace.Event, attempts []trace.Event) trace.Event {
	attempts = narrow(attempts, func(e trace.Event) bool { return e.Port == sent.Port && e.Node == sent.Node })
	return attempts[len(attempts)-1]
}

// isServing reports whether the node of an event has the role to which clients send their operations.
func (in *investigation) isServing(e trace.Event) bool {
	return len(in.serving) == 0 || slices.Contains(in.serving, history.NodeID(e.Node))
}

// filter returns the events that pass a test, in a new slice.
func filter(events []trace.Event, keep func(trace.Event) bool) (kept []trace.Event) {
	for _, e := range events {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// narrow is like filter, but keeps all events if none passes.
func narrow(events []trace.Event, prefer func(trace.Event) bool) []trace.Event {
	if kept := filter(events, prefer); len(kept) > 0 {
		return kept
	}
	return slices.Clone(events)
}
