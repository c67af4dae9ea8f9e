package why

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/virtual/trace"
)

// This file follows a write from the node that took it to the other nodes. If it is lost, or if replicas disagree, then it
// was sent or stored by a wrong rule.

// replicationTime is how long after its reply a write is followed. Many stores send it only with their next heartbeat.
const replicationTime = 150 * time.Millisecond

// replicationEvidence shows the code that sent a write to other nodes, and the code that took it there.
func (in *investigation) replicationEvidence(write *reply) (senders, receivers *evidence) {
	// The function that takes a message has more to decide than those that it wakes, and than the sender.
	const laterFactor, senderFactor = 0.7, 0.85

	senders, receivers = newEvidence("Code that sent to other nodes during the write"), newEvidence("Code that took those messages")
	if write == nil || write.sent.Kind == 0 {
		return senders, receivers
	}
	op := write.op
	during := in.eventsAround(write)

	// If the protocol hides the write, any message of that time may have held it.
	messages := filter(during, func(e trace.Event) bool { return e.Kind == trace.Forward && e.Node == write.node() })
	content := fmt.Sprintf("a message during or just after %s", subject(op))
	if carriers := write.carriersAmong(messages); len(carriers) > 0 {
		messages, content = carriers, "the key and the value of "+subject(op)
	}

	// A write that is still there has been replicated well enough. That of a stuck store is only an example.
	weight := plausible
	switch {
	case in.isStuck():
		weight -= 5
		content += ", the last write in the history that succeeded"
	case in.isLost, in.isEventual():
		weight += 10
	case in.hasSurvived():
		weight = weak
	}
	weight *= in.protocolFactor()

	steps := lastOfSteps(during)
	for _, message := range messages[:min(len(messages), waitersShown)] {
		text := fmt.Sprintf("From here, %s sent %s %s.", message.Node, message.Peer, content)
		senders.add(clue{weight: weight * senderFactor, stack: in.senderOf(message, during, steps), text: text})
	}

	seen := map[string]bool{}
	for _, work := range in.findReceipts(messages, during) {
		node, stack := work[0].Node, in.code.findReceiver(work)
		if len(stack) == 0 || seen[stack[0].Function] {
			continue
		}
		seen[stack[0].Function] = true

		text := fmt.Sprintf("%s ran this when %s had sent it %s.", node, write.node(), content)
		c := clue{weight: weight, stack: stack, text: text, isAboutRole: true}
		if line := in.code.siteOf(stack[0]).truncation; line != 0 {
			c.weight += 10
			c.stack = slices.Clone(stack)
			c.stack[0].Line = line
			c.text = fmt.Sprintf("%s ran this function when %s had sent it %s. This line of it can discard entries.",
				node, write.node(), content)
		}
		receivers.add(c)
		weight *= laterFactor
	}

	in.listClues(senders, wakersShown)
	in.listClues(receivers, wakersShown)
	return senders, receivers
}

// eventsAround returns the events of nodes from the request of a write until replicationTime after its end.
func (in *investigation) eventsAround(write *reply) []trace.Event {
	return in.events(func(e trace.Event) bool {
		return isOfNode(e) && write.request.Step < e.Step && e.At <= write.op.End+replicationTime
	})
}

// carriersAmong returns the messages to other nodes in which the node that replied to a write sent its key and its value.
func (r *reply) carriersAmong(events []trace.Event) []trace.Event {
	return filter(events, func(e trace.Event) bool {
		return e.Kind == trace.Forward && e.Node == r.node() && holds(e, r.op.In.Key) && holds(e, string(r.op.In.Value))
	})
}

// isAcknowledgedEarly reports whether a write was seen in messages to other nodes, of which none had arrived at its reply.
func (in *investigation) isAcknowledgedEarly(write *reply) bool {
	during := in.eventsAround(write)
	carriers := write.carriersAmong(during)

	// A read tells only the step of its first bytes, so that of an older message may include the carrier.
	mayHaveArrived := func(carrier trace.Event) bool {
		return slices.ContainsFunc(during, func(e trace.Event) bool {
			isRead := e.Kind == trace.Relay && e.Node == carrier.Peer && e.Waker <= carrier.Step
			return isRead && carrier.Step < e.Step && e.Step < write.sent.Step
		})
	}
	return len(carriers) > 0 && !slices.ContainsFunc(carriers, mayHaveArrived)
}

// protocolFactor lowers the weight of the protocol's rules if a majority of the nodes was killed between the missed write
// and the read. The write has then depended on their disks.
func (in *investigation) protocolFactor() float64 {
	const killedFactor = 0.8

	killed := map[string]bool{}
	for _, e := range in.trace.Events {
		if in.write != nil && e.Kind == trace.Kill && e.Node != trace.ClientHost && in.write.End <= e.At && e.At <= in.read.End {
			killed[e.Node] = true
		}
	}

	if 2*len(killed) > in.nodeCount() {
		return killedFactor
	}
	return 1
}

// senderOf returns the stack that sent a message. With HTTP and gRPC, that has only woken the library's writer.
func (in *investigation) senderOf(message trace.Event, events []trace.Event, steps map[uint64]trace.Event) gostack.Stack {
	if stack := in.code.stackOf(message); len(stack) > 0 {
		return stack
	}

	waker, ok := in.wakerOf(message, events, steps)
	if !ok || waker.Node != message.Node {
		return nil
	}
	return in.code.stackOf(waker)
}

// findReceipts returns the work of each goroutine that read one of the messages, or that such a goroutine woke.
func (in *investigation) findReceipts(messages, events []trace.Event) (work [][]trace.Event) {
	isSent := map[uint64]bool{}
	for _, message := range messages {
		isSent[message.Step] = true
	}

	// A goroutine works for a message until it reads another, or for burstTime.
	until := map[goroutineID]time.Duration{}
	wakers := map[uint64]goroutineID{}
	index := map[goroutineID]int{} // of work
	for _, e := range events {
		id := goroutineOf(e)
		waker, isWoken := wakers[e.Waker]
		switch {
		case e.Kind == trace.Relay && isSent[e.Waker]:
			until[id] = e.At + burstTime
		case e.Kind == trace.Relay:
			delete(until, id)
		case e.Kind == trace.Resume && isWoken && !in.code.isLockWait(e):
			until[id] = until[waker]
		}

		if end, ok := until[id]; !ok || e.At > end {
			continue
		}
		wakers[e.Step] = id

		if _, ok := index[id]; !ok {
			index[id] = len(work)
			work = append(work, nil)
		}
		work[index[id]] = append(work[index[id]], e)
	}
	return work
}

// findReceiver returns the stack of the function that took a message, given the work of one goroutine. It may be empty.
//
// That is the goroutine's handler if it takes several steps. Otherwise it often only decodes the message, for a function
// that changes the state. A handler that calls nothing only reads from a socket.
func (c *code) findReceiver(work []trace.Event) gostack.Stack {
	handler := c.handlerOf(work)
	callees, takesLock := map[string]bool{}, false
	for _, e := range work {
		stack := c.stackOf(e)
		if len(handler) == 0 || len(stack) < len(handler) || !stack.Has(handler[0].Function) {
			continue
		}

		if len(stack) == len(handler) {
			takesLock = takesLock || strings.HasSuffix(c.sourceOf(stack[0]), "Lock()")
		} else if callee := stack[len(stack)-len(handler)-1]; c.isStoreLogic(callee) {
			callees[callee.Function] = true
		}
	}
	if len(callees) > 1 || len(callees) == 1 && takesLock {
		return handler
	}

	for _, e := range work {
		isWork := e.Kind != trace.Resume && e.Kind != trace.Stop
		if stack := c.receiverOf(c.stackOf(e)); isWork && len(stack) > 0 {
			return stack
		}
	}

	if len(callees) == 0 {
		return nil
	}
	return handler
}

// receiverOf returns the part of a stack from its outermost function that changes its receiver's state, and does not only
// dispatch. Those further out decode a message, and those further in act for that function. It may be empty.
func (c *code) receiverOf(stack gostack.Stack) gostack.Stack {
	for depth, f := range slices.Backward(stack) {
		if c.isStoreLogic(f) && c.siteOf(f).setsState && (depth == 0 || !c.isDispatch(f)) {
			return stack[depth:]
		}
	}
	return nil
}
