package why

import (
	"senkei/internal/base/gostack"
	"senkei/internal/virtual/trace"
)

// This file finds the handler of an operation: the function that puts its steps in order, and decides on the reply. A
// trace sees mostly the functions that it calls, but a missing check or a missing wait belongs in the handler.

// handlerOf returns the stack from the handler outwards, given the events of the goroutine that served a request. It may
// be empty.
func (c *code) handlerOf(events []trace.Event) (handler gostack.Stack) {
	isShared := false
	for _, e := range events {
		switch stack := c.skipPlumbing(c.stackOf(e)); {
		case len(stack) > len(handler):
			handler, isShared = stack, false
		case len(stack) == len(handler) && len(stack) > 1:
			isShared = isShared || stack[0].Function != handler[0].Function
		}
	}

	// A case that calls several functions handles the request itself.
	if isShared {
		return handler[1:]
	}
	return handler
}

// skipPlumbing returns the part of a stack from the outermost function of the store that does more than to read, wrap or
// dispatch a request. It may be empty.
func (c *code) skipPlumbing(stack gostack.Stack) gostack.Stack {
	var outer gostack.Stack
	for depth, f := range stack {
		if c.isStoreLogic(f) {
			outer = stack[depth:]
		}
	}
	if len(outer) == 0 {
		return nil
	}

	for {
		inner := c.nextDecider(stack, len(outer))
		if len(inner) == 0 || c.siteOf(inner[0]).function == c.siteOf(outer[0]).function { // as for a deferred literal
			return outer
		}

		isLeaf := len(inner) == len(stack) && c.isShort(inner[0])
		feedsDispatcher := c.siteOf(outer[0]).isInLoop && c.isDispatch(inner[0])
		isPlumbing := c.isAccessor(outer[0]) || c.isDispatch(outer[0]) || feedsDispatcher
		if isLeaf || !isPlumbing {
			return outer
		}
		outer = inner
	}
}

// isShort reports whether a function is too short to handle a request. Unless it calls another, it is then only the map
// behind the handler.
func (c *code) isShort(f gostack.Frame) bool {
	return 0 <= c.siteOf(f).statements && c.siteOf(f).statements <= 2*accessorStatements
}

// isAside reports whether a stack is in the plumbing around a handler, or in the map behind it.
func (c *code) isAside(stack, handler gostack.Stack) bool {
	if len(handler) == 0 || len(stack) == 0 {
		return false
	}
	return !stack.Has(handler[0].Function) || len(stack) == len(handler)+1 && c.isShort(stack[0])
}

// nextDecider returns the part of a stack from its outermost function that decides something, apart from so many outer
// frames. It is empty if there is none.
func (c *code) nextDecider(stack gostack.Stack, outer int) gostack.Stack {
	for depth := len(stack) - outer - 1; depth >= 0; depth-- {
		if f := stack[depth]; c.isStoreLogic(f) && !c.isAccessor(f) {
			return stack[depth:]
		}
	}
	return nil
}

// handlerEvidence suspects the handler of a reply. It has no section, because that of the reply shows the same code.
func (in *investigation) handlerEvidence(r *reply, weight float64, text string) *evidence {
	ev := newEvidence("")
	if len(r.hops) > 0 {
		h := r.hops[0]
		ev.add(clue{weight: weight, stack: in.code.handlerOf(h.events), text: r.describeHop(h, text), isAboutRole: true})
	}
	return ev
}

// guardOf returns the stack from the function through which the handler of a reply waited for others. That holds the rule
// by which the request may go on, such as Raft's ReadIndex, and often leaves the waiting itself to a further function. The
// stack may be empty.
func (in *investigation) guardOf(r *reply) gostack.Stack {
	if r == nil || len(r.hops) == 0 {
		return nil
	}
	events := r.hops[0].events
	handler := in.code.handlerOf(events)

	for _, e := range events {
		stack := in.code.stackOf(e)
		if e.Kind != trace.Stop || !in.code.isWaitForOthers(e) || len(handler) == 0 || !stack.Has(handler[0].Function) {
			continue
		}
		if guard := in.code.nextDecider(stack, len(handler)); len(guard) > 0 {
			return guard
		}
	}
	return nil
}

// addGuard suspects that function together with the handler.
func (in *investigation) addGuard(ev *evidence, r *reply, weight float64, text string) {
	if guard := in.guardOf(r); len(guard) > 0 {
		ev.add(clue{weight: weight, stack: guard, text: r.describeHop(r.hops[0], text), isAboutRole: true})
		ev.isPair = true
	}
}

// waitAlike reports whether a read and a write waited through the same function, as they do if both go through the log.
func (in *investigation) waitAlike(read, write *reply) bool {
	a, b := in.guardOf(read), in.guardOf(write)
	return len(a) > 0 && len(b) > 0 && a[0].Function == b[0].Function
}
