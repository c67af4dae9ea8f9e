package why

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"slices"
	"strconv"
	"time"

	"senkei/history"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/trace"
)

// This file finds the messages of an operation in a trace, and the goroutines that answered it.

const (
	// hopsMax bounds the goroutines that are followed back from one reply. It reaches from a Raft leader's handler to a
	// follower's.
	hopsMax = 6
	// hopTime is how much of a waker's past belongs to the waking.
	hopTime = 2 * time.Millisecond
)

// reply is the way on which an operation was answered.
type reply struct {
	op *history.Op
	// request holds the first bytes of the request, and sent the last bytes of the reply. Both are zero unless the reply
	// is known. They may be on different nodes and connections.
	request, sent trace.Event
	hops          []hop // from the reply backwards

	// These are empty unless a client program carried out the operation.
	program []trace.Event // of its goroutines meanwhile
	sends   []trace.Event // one Request for each attempt
	// isRetried is set if an attempt before the last got no prompt answer, such as a refusal, and so may have had an effect.
	isRetried bool
}

// node returns the node that answered, or "" if that is not known. It need not be the operation's own node, because a
// client's library may choose another.
func (r *reply) node() string { return r.sent.Node }

// subject names an operation without its node, as in "client 2's write of k1"; see [reply.node].
func subject(op *history.Op) string {
	anywhere := *op
	anywhere.Node = ""
	return anywhere.Subject()
}

// hop is a goroutine that ran the store's code on the way to a reply.
type hop struct {
	last    trace.Event   // in the step in which it replied, or woke the next
	events  []trace.Event // since the request
	isFirst bool          // it is the closest to the reply, and so usually the request's handler
}

// relevant returns the events of a hop that served the request. A loop that wakes a handler has done other work before,
// and goes on to other work after its last send.
func (in *investigation) relevant(h hop) []trace.Event {
	if h.isFirst {
		return h.events
	}

	events := slices.DeleteFunc(slices.Clone(h.events), func(e trace.Event) bool { return h.last.At-e.At > hopTime })
	for i, e := range slices.Backward(events) {
		if e.Step == h.last.Step && in.code.isWaking(e) {
			return events[:i+1]
		}
	}
	return events
}

func (in *investigation) replyWindows() []trace.Window {
	var windows []trace.Window
	if in.read != nil {
		windows = append(windows, trace.Window{From: in.read.Start, To: in.read.End})
	}
	for _, write := range []*history.Op{in.write, in.repeated, in.refused, in.raced(), in.lastUpdate()} {
		if write != nil {
			windows = append(windows, trace.Window{From: write.Start, To: write.End + replicationTime})
		}
	}
	if in.repeated != nil && in.cameBack(in.repeated) {
		windows = append(windows, in.resendPeriod())
	}
	return windows
}

// replyTo returns nil if op is nil, or if no single operation went wrong.
func (in *investigation) replyTo(op *history.Op) *reply {
	if op == nil || in.failure.Signature().Symptom == signature.DataGone {
		return nil
	}

	r := &reply{op: op}
	isQuestion := func(e trace.Event) bool { return e.Kind == trace.Question && op.Start <= e.At && e.At <= op.End }
	if slices.ContainsFunc(in.trace.Events, isQuestion) {
		in.followProgram(r)
	} else if request, sent, ok := in.findReply(op); ok {
		r.request, r.sent, r.hops = request, sent, in.findHops(request, sent)
	}
	return r
}

// findReply returns the first bytes of a request that the harness itself sent, and the last bytes of its reply.
//
// The history does not name connections. So it takes the one on which the harness received something in the turn in
// which the operation ended. If several qualify, the request must also hold the key, have been sent as the operation
// began, and hold no other operation's value, and the reply must hold the result. If that still leaves several, any will
// do, provided that as many operations had the same request and the same result.
func (in *investigation) findReply(op *history.Op) (request, reply trace.Event, ok bool) {
	during := in.events(func(e trace.Event) bool { return e.Port != 0 && op.Start <= e.At && e.At <= op.End })
	holdsOtherValue := func(e trace.Event) bool {
		return slices.ContainsFunc(in.ops, func(other history.Op) bool {
			return other.End == op.End && other.In.Value != op.In.Value && holds(e, string(other.In.Value))
		})
	}
	var ports []uint16
	for _, e := range during {
		if e.Kind == trace.Receipt && e.At == op.End && !slices.Contains(ports, e.Port) {
			ports = append(ports, e.Port)
		}
	}
	prefer := func(kind trace.Kind, fits func(trace.Event) bool) {
		fitting := slices.DeleteFunc(slices.Clone(ports), func(port uint16) bool {
			return !slices.ContainsFunc(during, func(e trace.Event) bool { return e.Kind == kind && e.Port == port && fits(e) })
		})
		if len(fitting) > 0 {
			ports = fitting
		}
	}
	prefer(trace.Request, func(e trace.Event) bool { return holds(e, op.In.Key) })
	prefer(trace.Request, func(e trace.Event) bool { return e.At == op.Start })
	prefer(trace.Request, func(e trace.Event) bool { return e.Node == string(op.Node) })
	prefer(trace.Request, func(e trace.Event) bool { return holds(e, string(op.In.Value)) })
	prefer(trace.Request, func(e trace.Event) bool { return !holdsOtherValue(e) })
	prefer(trace.Reply, func(e trace.Event) bool { return holds(e, string(op.Out.Value)) })
	twins := 0
	for _, other := range in.ops {
		if other.End == op.End && other.Node == op.Node && other.In == op.In && other.Out == op.Out && other.Outcome == op.Outcome {
			twins++
		}
	}
	if len(ports) == 0 || len(ports) > max(1, twins) {
		return request, reply, false
	}
	for _, e := range during {
		switch {
		case e.Port != ports[0]:
		case e.Kind == trace.Request && request.Kind == 0:
			request = e
		case e.Kind == trace.Reply:
			reply = e
		}
	}
	return request, reply, request.Kind != 0 && reply.Step > request.Step
}

// holds reports whether a request or a reply has the given text, other than as a part of a longer number.
func holds(message trace.Event, text string) bool {
	// A trace keeps only the beginning of a message, and so of a long value.
	const textMax = 64
	if len(text) > textMax {
		return bytes.Contains(message.Data, []byte(text[:textMax]))
	}

	found, _ := regexp.Match(`(^|\D)`+regexp.QuoteMeta(text)+`(\D|$)`, message.Data) // fails only for invalid UTF-8
	encoded := strconv.Quote(base64.StdEncoding.EncodeToString([]byte(text)))        // as JSON holds bytes
	return text != "" && (found || bytes.Contains(message.Data, []byte(encoded)))
}

// findHops returns the goroutine that sent a reply, the one that woke it, and so on. It leaves out those that ran none of
// the store's code: the sender is often only a library's writer.
func (in *investigation) findHops(request, sent trace.Event) (hops []hop) {
	served := in.events(func(e trace.Event) bool {
		return isOfNode(e) && request.Step < e.Step && e.Step <= sent.Step
	})
	steps := lastOfSteps(served)

	seen := map[goroutineID]bool{}
	var nodes []string // on the way
	follow := func(from trace.Event) {
		for last, ok := from, true; ok && len(hops) < hopsMax; last, ok = in.wakerOf(last, served, steps) {
			if seen[goroutineOf(last)] {
				continue
			}
			seen[goroutineOf(last)] = true
			nodes = append(nodes, last.Node)

			events := filter(served, func(e trace.Event) bool { return goroutineOf(e) == goroutineOf(last) && e.Step <= last.Step })
			calls := in.code.callTree(events, mainCallsMax)
			isListener := len(calls) == 1 && len(hops) > 0 || slices.ContainsFunc(events, in.code.isAccepting)
			if len(calls) > 0 && !isListener {
				hops = append(hops, hop{last: last, events: events, isFirst: len(hops) == 0})
			}
		}
	}
	follow(sent)

	// A handler wakes nobody if the library's writer is awake already, as gRPC's is when the reader has queued a ping.
	for _, node := range slices.Compact(slices.Clone(nodes)) {
		if slices.ContainsFunc(hops, func(h hop) bool { return h.last.Node == node }) {
			continue
		}

		onNode := filter(served, func(e trace.Event) bool { return e.Node == node })
		if handler, ok := in.findHandler(onNode, seen, steps); ok {
			follow(handler)
		}
	}
	return hops
}

// lastOfSteps returns the last of the events in each step.
func lastOfSteps(events []trace.Event) map[uint64]trace.Event {
	steps := map[uint64]trace.Event{}
	for _, e := range events {
		steps[e.Step] = e
	}
	return steps
}

// findHandler returns the last event of the goroutine that a connection's goroutines woke, and that ran the store's code.
// It fails unless there is exactly one. steps is as for wakerOf.
func (in *investigation) findHandler(
	served []trace.Event, connection map[goroutineID]bool, steps map[uint64]trace.Event,
) (last trace.Event, ok bool) {
	isWoken := map[goroutineID]bool{}
	handlers := map[goroutineID]bool{}
	for _, e := range served {
		id := goroutineOf(e)
		if e.Kind == trace.Resume && connection[goroutineOf(steps[e.Waker])] && !connection[id] {
			isWoken[id] = true
		}
		if isWoken[id] && len(in.code.stackOf(e)) > 0 {
			handlers[id] = true
		}
		if handlers[id] {
			last = e
		}
	}
	return last, len(handlers) == 1
}

// isOfNode reports whether an event belongs to a goroutine of a node.
func isOfNode(e trace.Event) bool {
	return e.Goroutine != 0 && e.Node != trace.ClientHost && e.Kind != trace.Request
}

// wakerOf returns the last event of the step in which another goroutine last woke that of e. To be handed a lock does not
// count, because its holder may have nothing to do with the request. steps holds the last of the events of each step.
func (in *investigation) wakerOf(e trace.Event, events []trace.Event, steps map[uint64]trace.Event) (trace.Event, bool) {
	for _, resumed := range slices.Backward(events) {
		isWaking := resumed.Kind == trace.Resume || resumed.Kind == trace.Relay
		if !isWaking || goroutineOf(resumed) != goroutineOf(e) || resumed.Step > e.Step {
			continue
		}

		waker, ok := steps[resumed.Waker]
		if ok && goroutineOf(waker) != goroutineOf(e) && !in.code.isLockWait(resumed) {
			return waker, true
		}
	}
	return trace.Event{}, false
}
