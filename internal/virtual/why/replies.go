package why

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/trace"
)

// This file finds the code that answered an operation.

// wakersShown bounds the goroutines that are shown for one reply.
const wakersShown = 2

const valueRunesMax = 30

func (in *investigation) replyWindows() []trace.Window {
	var windows []trace.Window
	for _, op := range []*history.Op{in.read, in.write} {
		if op != nil {
			windows = append(windows, trace.Window{From: op.Start, To: op.End})
		}
	}
	return windows
}

// findReply returns the first bytes of an operation's request, and the last bytes of its reply.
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
	found, _ := regexp.Match(`(^|\D)`+regexp.QuoteMeta(text)+`(\D|$)`, message.Data) // fails only for invalid UTF-8
	encoded := strconv.Quote(base64.StdEncoding.EncodeToString([]byte(text)))        // as JSON holds bytes
	return text != "" && (found || bytes.Contains(message.Data, []byte(encoded)))
}

// replySection shows the goroutine that sent the reply to op, the one that woke it, and so on. The sender is often only
// a library's writer, or a proxy for another node.
func (in *investigation) replySection(op *history.Op) diagnosis.Section {
	if op == nil || in.failure.Signature().Symptom == signature.DataGone { // then no single operation went wrong
		return diagnosis.Section{}
	}
	label := op.Label(func(value string) string { return textfmt.Truncate(value, valueRunesMax) })
	section := diagnosis.Section{Title: fmt.Sprintf("The reply to %s at %s: %s", op.Subject(), facts.Seconds(op.End), label)}
	request, reply, ok := in.findReply(op)
	if !ok {
		section.Items = []diagnosis.Item{{Text: "Its connection could not be told from the others."}}
		return section
	}
	served := in.events(func(e trace.Event) bool {
		return e.Goroutine != 0 && request.Step < e.Step && e.Step <= reply.Step
	})
	role := "sent it"
	seen := map[goroutineID]bool{}
	for last, ok := reply, true; ok && len(section.Items) < wakersShown; last, ok = wakerOf(last, served) {
		if seen[goroutineOf(last)] {
			continue
		}
		seen[goroutineOf(last)] = true
		own := slices.DeleteFunc(slices.Clone(served), func(e trace.Event) bool {
			return goroutineOf(e) != goroutineOf(last) || e.Step > last.Step
		})
		calls := in.code.callTree(own, mainCallsMax)
		if len(calls) > 1 || len(section.Items) == 0 { // a single call is typically a listener's
			appendItem(&section, wakersShown, fmt.Sprintf("%s %s. Since the request, it had passed:", goroutineName(last), role), calls)
		}
		role = "led to that, by waking another"
		if len(section.Items) == 0 {
			role = "led to it, through the code of libraries"
		}
	}
	if len(section.Items) == 0 {
		section.Items = []diagnosis.Item{{Text: "None of the store's own code was seen on its way."}}
	}
	return section
}

// wakerOf returns an event of the step in which another goroutine last woke that of e.
func wakerOf(e trace.Event, events []trace.Event) (trace.Event, bool) {
	steps := map[uint64]trace.Event{}
	for _, other := range events {
		steps[other.Step] = other
	}
	for _, resumed := range slices.Backward(events) {
		isWaking := resumed.Kind == trace.Resume || resumed.Kind == trace.Relay
		if !isWaking || goroutineOf(resumed) != goroutineOf(e) || resumed.Step > e.Step {
			continue
		}
		if waker, ok := steps[resumed.Waker]; ok && goroutineOf(waker) != goroutineOf(e) {
			return waker, true
		}
	}
	return trace.Event{}, false
}
