package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/checker/consistency"
	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/trace"
)

// This file weighs the code that answered the operations of a violation. Either the read was wrong, or the write that it
// missed was acknowledged wrongly, or the write whose value it returned took effect twice.

const (
	// wakersShown bounds the goroutines that are shown for one reply.
	wakersShown = 2
	// wakerFactor lowers the weight of a goroutine for each that lies between it and the reply.
	wakerFactor = 0.8

	// An operation is slow if it took slowFactor times as long as the fastest tenth, and at least slowMin.
	slowFactor = 10
	slowMin    = 50 * time.Millisecond

	valueRunesMax = 30
)

// isSlow reports whether an operation took far longer than it does in a healthy store, as one does that spans a change of leader.
func (in *investigation) isSlow(op *history.Op) bool {
	var times []time.Duration
	for _, other := range in.ops {
		if other.Outcome == history.OK && other.Looked() == op.Looked() {
			times = append(times, other.End-other.Start)
		}
	}
	slices.Sort(times)
	return len(times) > 0 && op.End-op.Start >= max(slowMin, slowFactor*times[len(times)/10])
}

// findRepeated returns the write that may have taken effect twice, or nil. That is the write whose value the wrong read
// returned, or else the slowest other write of the proof, provided that it had the time for a retry, or that the proof
// names no missed write.
func (in *investigation) findRepeated(proof []facts.Operation) *history.Op {
	if in.read == nil || in.isLost {
		return nil
	}

	// The proof comes first, because its operations name their clients as the verdict does.
	var writes []history.Op
	for _, o := range proof {
		if isMissed := in.write != nil && o.Op.ID == in.write.ID; !o.Op.Looked() && (!isMissed || shows(*in.read, o.Op)) {
			writes = append(writes, o.Op)
		}
	}
	slices.SortStableFunc(writes, func(a, b history.Op) int { return cmp.Compare(b.End-b.Start, a.End-a.Start) })

	all := slices.Concat(writes, in.ops)
	if i := slices.IndexFunc(all, func(op history.Op) bool { return shows(*in.read, op) }); i >= 0 {
		writes = all[i:]
	}

	// Without a missed write, as when two replicas disagree, this is the only way to the code that writes.
	if len(writes) > 0 && (in.write == nil || in.isSlow(&writes[0]) || in.cameBack(&writes[0])) {
		return &writes[0]
	}
	return nil
}

// shows reports whether an operation returned the value of a write.
func shows(op, write history.Op) bool {
	isWrite := !write.Looked() && write.In.Value != history.Absent
	return isWrite && op.Outcome == history.OK && op.In.Key == write.In.Key && op.Out.Value == write.In.Value
}

// wasSeen reports whether any operation returned the value of a write.
func (in *investigation) wasSeen(write *history.Op) bool {
	return slices.ContainsFunc(in.ops, func(op history.Op) bool { return op.ID != write.ID && shows(op, *write) })
}

// cameBack reports whether a write was both seen and overwritten while it was still under way, and whether the wrong read
// returned its value afterwards.
func (in *investigation) cameBack(write *history.Op) bool {
	// A write that timed out may be under way for ever.
	end := write.End
	if write.Outcome == history.Unknown {
		end = max(end, in.read.Start)
	}

	first := slices.IndexFunc(in.ops, func(op history.Op) bool { return shows(op, *write) && op.End < end })
	if first < 0 || !shows(*in.read, *write) {
		return false
	}

	// The other write may have timed out too. A read then shows that it took effect.
	return slices.ContainsFunc(in.ops, func(other history.Op) bool {
		if other.In.Key != write.In.Key || other.Looked() || other.Start <= write.Start {
			return false
		}
		isSeenBetween := func(op history.Op) bool {
			return shows(op, other) && in.ops[first].End <= op.Start && op.End <= min(write.End, in.read.Start)
		}
		return other.Changed() && other.End < end || other.Outcome == history.Unknown && slices.ContainsFunc(in.ops, isSeenBetween)
	})
}

// isEventual reports whether the store promises only that its replicas converge. Any node may then answer a read alone.
func (in *investigation) isEventual() bool { return in.run.Spec.Test.Promised == consistency.Eventual }

// hasSurvived reports whether the missed write was seen again after the wrong read, which was then only stale.
func (in *investigation) hasSurvived() bool {
	return in.write != nil && !in.isLost && !in.isEventual() && slices.ContainsFunc(in.ops, func(op history.Op) bool {
		return op.Start >= in.read.End && shows(op, *in.write)
	})
}

// readEvidence shows the code that answered the operation which showed the failure.
func (in *investigation) readEvidence(read, write *reply) (route, handler *evidence) {
	if read == nil {
		return newEvidence(""), newEvidence("")
	}
	text := fmt.Sprintf("%s gave the wrong answer to %s through this code", read.node(), subject(read.op))

	// A node that answers by itself cannot know whether another has taken over.
	weight := (weak + plausible) / 2
	isAlone := in.isAnsweredAlone(read)
	if isAlone {
		text += ", without asking another node"
		weight = plausible + 10
		if write != nil && write.node() != "" && write.node() != read.node() {
			text += fmt.Sprintf(". %s had acknowledged a newer write", write.node())
			weight = strong
		}
	}

	// A read is right to miss a write that is gone, or to return one that has taken effect again or in spite of a refusal.
	const lostFactor = 0.6
	switch {
	case in.isEventual(), in.refused != nil, in.repeated != nil && in.cameBack(in.repeated):
		weight = weak
	case in.isLost:
		weight *= lostFactor
	}
	route = in.routeEvidence(read, weight, text+".")

	// A read that waited for another goroutine, but for no other node, has passed a wrong rule for commits.
	if isAlone && len(read.hops) > 1 {
		in.addSetters(route, read.hops[0], weight*(1+wakerFactor)/2, text+".")
	}

	isLogged := !isAlone && in.waitAlike(read, write)
	if !in.mayBeStale(isAlone) || isLogged || len(read.hops) == 0 {
		return route, newEvidence("")
	}

	weight = max(weight, plausible+5)
	if in.hasSurvived() {
		text += ". A later read returned the missed value"
		weight = strong
	}
	handler = in.handlerEvidence(read, weight, text+".")
	in.addGuard(handler, read, weight+5, text+".")

	// All functions on the way may be a library's.
	if len(handler.clues) == 0 {
		in.addHop(handler, read.hops[0], weight, read.describeHop(read.hops[0], text+"."))
	}
	handler.isReserved = true
	return route, handler
}

// mayBeStale reports whether the wrong read may have returned an old state, while the store had the right one.
func (in *investigation) mayBeStale(isAnsweredAlone bool) bool {
	switch {
	case in.isLost, in.isEventual(), in.refused != nil:
		return false
	case isAnsweredAlone:
		return true
	case in.write == nil, in.repeated != nil && in.cameBack(in.repeated):
		return false
	}
	return in.wasSeen(in.write) || !in.wasKilledBetween()
}

// writeEvidence shows the code that acknowledged the write which the read missed.
func (in *investigation) writeEvidence(write *reply) (route, handler *evidence) {
	if write == nil {
		return newEvidence(""), newEvidence("")
	}
	op := write.op
	text := fmt.Sprintf("%s acknowledged %s through this code", write.node(), subject(op))

	weight := plausible
	isAlone := in.isAnsweredAlone(write)
	isMissing := in.isLost || in.failure.Signature().IsOf(signature.Durability)
	switch {
	case in.repeated != nil && in.cameBack(in.repeated):
		weight = weak
	case in.isSlow(op) && !in.wasSeen(op):
		// This is the mark of a waiter that took another entry at its index for its own.
		text += fmt.Sprintf(". That took %s, and no read ever saw the value", textfmt.Duration(op.End-op.Start))
		weight = strong + 5
	case isAlone:
		text += ", without waiting for another node"
		weight = strong
	case in.isAcknowledgedEarly(write):
		text += ", before any of the messages in which it was seen had reached another node"
		weight = strong
	case !isMissing || in.wasSeen(op) || in.wasKilledBetween():
		weight = (weak + plausible) / 2
	}

	text += ". A later read missed it."
	route = in.routeEvidence(write, weight, text)
	if isAlone { // the rule that committed it is often in a function without a lock
		in.addSetters(route, write.hops[0], weight*wakerFactor, text)
	}

	// Unless a kill or a retry explains the failure, the handler may have acknowledged too early.
	if weight > weak && !in.wasKilledBetween() {
		weight = max(weight, plausible)
	}
	handler = in.handlerEvidence(write, weight, text)
	in.addGuard(handler, write, weight, text)
	return route, handler
}

// wasKilledBetween reports whether a node was killed between the write and the read that missed it.
func (in *investigation) wasKilledBetween() bool {
	_, found := in.firstEvent(func(e trace.Event) bool {
		return e.Kind == trace.Kill && e.Node != trace.ClientHost && in.write.End <= e.At && e.At <= in.read.End
	})
	return found
}

// unwrittenEvidence shows what nodes ran for a write without changing a file, if they were killed before it went missing.
func (in *investigation) unwrittenEvidence(write *reply) *evidence {
	// A replica that the acknowledgement did not wait for gets this much longer.
	const lagMax = 50 * time.Millisecond

	ev := newEvidence("Code that handled the write, but changed no file")
	if write == nil || write.sent.Kind == 0 {
		return ev
	}
	during := in.events(func(e trace.Event) bool {
		return isOfNode(e) && write.request.Step < e.Step && e.Step <= write.sent.Step
	})

	// The goroutine that takes a message should have saved it. Timers run code that has nothing to do with the write.
	weights := map[goroutineID]float64{}
	hasRelay := map[uint64]bool{}
	for _, e := range during {
		hasRelay[e.Step] = hasRelay[e.Step] || e.Kind == trace.Relay

		switch id := goroutineOf(e); {
		case e.Kind == trace.Relay, e.Kind == trace.Resume && hasRelay[e.Waker]:
			weights[id] = (plausible + strong) / 2
		case e.Kind == trace.Resume && e.Waker != 0:
			weights[id] = max(weights[id], (weak+plausible)/2)
		}
	}
	if len(write.hops) > 0 {
		weights[goroutineOf(write.hops[0].last)] = (plausible + strong) / 2
	}

	for _, kill := range in.events(func(e trace.Event) bool { return e.Kind == trace.Kill && e.At <= in.read.End }) {
		_, hasWritten := in.firstEvent(func(e trace.Event) bool {
			return e.Node == kill.Node && isChange(e) && write.request.Step < e.Step && e.At <= write.sent.At+lagMax
		})
		if hasWritten {
			continue
		}

		text := fmt.Sprintf("%s ran this while the missed write was under way, changed no file meanwhile, and was killed at %s.",
			kill.Node, facts.Seconds(kill.At))
		for _, e := range during {
			if e.Process == kill.Process {
				ev.add(clue{weight: weights[goroutineOf(e)], stack: in.code.stackOf(e), text: text})
			}
		}
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// repeatEvidence shows the code that served a write which may have taken effect twice.
func (in *investigation) repeatEvidence(write *reply) *evidence {
	if write == nil {
		return newEvidence("")
	}
	text := fmt.Sprintf("%s handled %s through this code.", write.node(), subject(write.op))

	weight := weak
	if write.isRetried {
		text += fmt.Sprintf(" Its client had sent it %d times.", len(write.sends))
		weight = plausible
	}
	if in.cameBack(write.op) {
		text += " Its value came back after another write, as if it had taken effect twice."
		weight = strong
	}

	// The goroutine that woke the handler has applied the write, and could have recognised it as a duplicate.
	ev := in.routeEvidence(write, weight*wakerFactor, text)
	if len(write.hops) > 0 {
		applier := write.hops[min(1, len(write.hops)-1)]
		text = write.describeHop(applier, text)
		in.addHop(ev, applier, weight, text)
		in.addSetters(ev, applier, weight+5, text)
	}
	return ev
}

// addSetters adds the functions that a goroutine on the way to a reply may have called to change the store's state.
func (in *investigation) addSetters(ev *evidence, h hop, weight float64, text string) {
	for _, e := range in.relevant(h) {
		stack := in.code.stackOf(e)
		if len(stack) == 0 {
			continue
		}

		for _, s := range in.code.silentSetters(stack) {
			text := fmt.Sprintf("%s That code calls this function, which sets `%s`.", text, s.sets[0])
			ev.add(clue{weight: weight, stack: s.stack, text: text, isExact: true})
		}
	}
}

// retryEvidence shows the loop in which a client program sent a write again.
func (in *investigation) retryEvidence(write *reply) *evidence {
	ev := newEvidence("The client's retries")
	if write == nil || len(write.sends) < 2 || !write.isRetried && !in.cameBack(write.op) {
		return ev
	}

	text := fmt.Sprintf("The client sent %s %d times from here, between %s and %s.", subject(write.op), len(write.sends),
		facts.Seconds(write.sends[0].At), facts.Seconds(write.sends[len(write.sends)-1].At))
	weight := plausible
	if shows(*in.read, *write.op) {
		text += " The wrong read returned its value."
	}
	if in.cameBack(write.op) {
		weight = strong
	}

	for _, e := range write.program {
		in.addRetry(ev, in.code.stackOf(e), weight, text)
	}

	appendItem(&ev.Section, 1, text, in.code.callTree(write.program, mainCallsMax))
	return ev
}

// addRetry adds the clues on a stack that sends something again. Its innermost loop has probably decided to do so.
func (in *investigation) addRetry(ev *evidence, stack gostack.Stack, weight float64, text string) {
	for depth, f := range stack {
		if in.code.siteOf(f).isInLoop && !in.code.fileOf(f).isGenerated {
			ev.add(clue{weight: weight + 5, stack: stack[depth:], text: text, isExact: true})
			break
		}
	}
	ev.add(clue{weight: weight * callerFactor, stack: stack, text: text})
}

// resendPeriod returns the time in which a value that came back has probably been sent for the last time.
func (in *investigation) resendPeriod() trace.Window {
	return trace.Window{From: max(in.repeated.Start, in.read.Start-stallMargin), To: in.read.End}
}

// resendEvidence shows the nodes that passed on a write just before its value came back, although its client had sent it
// only once, and long before.
func (in *investigation) resendEvidence(write *reply) *evidence {
	// The first of them has probably made the others do so.
	const laterFactor = 0.9

	ev := newEvidence("Nodes that sent the write late")
	if write == nil || write.isRetried || !in.cameBack(write.op) {
		return ev
	}
	op, period := write.op, in.resendPeriod()

	weight := strong
	seen := map[int]bool{}
	for _, e := range in.events(func(e trace.Event) bool { return e.Kind == trace.Forward && period.From <= e.At && e.At <= period.To }) {
		isLate := e.At-op.Start >= slowMin
		isToStore := in.isServing(trace.Event{Node: e.Peer})
		if seen[e.Stack] || !isLate || !isToStore || !holds(e, op.In.Key) || !holds(e, string(op.In.Value)) {
			continue
		}
		seen[e.Stack] = true

		text := fmt.Sprintf("%s sent %s the key and the value of %s from here, %s after that write began.",
			e.Node, e.Peer, subject(op), textfmt.Duration(e.At-op.Start))
		text += " The value came back after another write."
		in.addRetry(ev, in.code.stackOf(e), weight, text)
		weight *= laterFactor
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// routeEvidence shows the goroutines behind a reply. The one that sent it has the given weight.
func (in *investigation) routeEvidence(r *reply, weight float64, text string) *evidence {
	label := r.op.Label(func(value string) string { return textfmt.Truncate(value, valueRunesMax) })
	ev := newEvidence(fmt.Sprintf("The reply to %s at %s: %s", subject(r.op), facts.Seconds(r.op.End), label))

	for i, h := range r.hops {
		role := "led to that, by waking another"
		switch {
		case goroutineOf(h.last) == goroutineOf(r.sent):
			role = "sent it"
		case i == 0:
			role = "led to it, through the code of libraries"
		}
		item := fmt.Sprintf("%s %s. Since the request, it had passed:", goroutineName(h.last), role)
		appendItem(&ev.Section, wakersShown, item, in.code.callTree(h.events, mainCallsMax))

		in.addHop(ev, h, weight, r.describeHop(h, text))
		weight *= wakerFactor
	}

	switch {
	case r.sent.Kind == 0:
		ev.Items = []diagnosis.Item{{Text: "It could not be told from the other messages."}}
	case len(ev.Items) == 0:
		ev.Items = []diagnosis.Item{{Text: "None of the store's own code was seen on its way."}}
	}
	return ev
}

// describeHop returns the text of a clue on a hop. The given one is about the node that replied, and so fits only that.
func (r *reply) describeHop(h hop, text string) string {
	if h.last.Node == r.node() {
		return text
	}
	return fmt.Sprintf("%s ran this on the way to %s's reply to %s.", h.last.Node, r.node(), subject(r.op))
}

// addHop adds a clue for each stack of a goroutine on the way to a reply.
func (in *investigation) addHop(ev *evidence, h hop, weight float64, text string) {
	// A request that waited has decided there that it may go on. Its calls before and after count less.
	// Those beside its handler count less still.
	const passingFactor, asideFactor = 0.75, 0.5

	isWait := func(e trace.Event) bool {
		stack := in.code.stackOf(e)
		isOwn := len(stack) > 0 && !in.code.roles.callsRemote[stack[0].Function]
		return h.isFirst && isOwn && e.Kind == trace.Stop && e.Step < h.last.Step && in.code.isWaitForOthers(e)
	}
	passing := weight
	if slices.ContainsFunc(h.events, isWait) {
		passing *= passingFactor
	}

	handler := in.code.handlerOf(h.events)
	for _, e := range in.relevant(h) {
		switch stack := in.code.stackOf(e); {
		case isWait(e):
			ev.add(clue{weight: weight, stack: stack, text: text, isExact: true})
		case h.isFirst && in.code.isAside(stack, handler):
			ev.add(clue{weight: passing * asideFactor, stack: stack, text: text})
		default:
			ev.add(clue{weight: passing, stack: stack, text: text})
		}
	}
}

// isAnsweredAlone reports whether the node that was asked has peers, and read nothing from them between taking up the
// request and replying.
func (in *investigation) isAnsweredAlone(r *reply) bool {
	if len(r.hops) == 0 || r.request.Node != r.node() || in.nodeCount() < 2 {
		return false
	}
	if slices.ContainsFunc(r.hops, func(h hop) bool { return h.last.Node != r.node() }) {
		return false
	}

	// What was sent before the request came, and arrives in the same instant, cannot be an answer.
	const instant = time.Millisecond
	began := r.hops[0].events[0]
	_, hasHeard := in.firstEvent(func(e trace.Event) bool {
		isLater := e.Waker > began.Step || e.At >= began.At+instant
		return e.Kind == trace.Relay && e.Node == r.node() && isLater && e.Step <= r.sent.Step
	})
	return !hasHeard
}

func (in *investigation) nodeCount() int {
	nodes := map[string]bool{}
	for _, e := range in.events(func(e trace.Event) bool { return e.Kind == trace.Start && e.Node != trace.ClientHost }) {
		nodes[e.Node] = true
	}
	return len(nodes)
}
