package history

import "time"

// This file pairs each client's invocations with its completions. A process has at most one open
// operation, and a completion must agree with its invocation.

// invoke starts an operation for e's process. The operation stays open until its completion arrives.
func (a *Assembler) invoke(e *Event, position int) error {
	process := *e.Process
	c := a.clients.get(process)
	switch c.stage {
	case clientBusy:
		return a.errorf("process %s begins a %s while its %s of line %d is open; if the client gave that up, "+
			"end it with an event of type info, else give each concurrent operation a process of its own",
			a.displayName(e), e.F, a.h.Ops[c.opIndex].In.F, c.line)
	case clientRetired:
		if a.options.Each != nil {
			return ErrNotStreamed
		}
		c.process = a.allocateSuccessor()
	case clientIdle:
		if c.process == 0 {
			c.process = process
		}
	}
	in, err := a.parseInput(e)
	if err != nil {
		return err
	}
	at := time.Duration(e.Time)
	if _, isRequested := a.options.Lines[a.opCount]; isRequested {
		a.options.Lines[a.opCount] = a.line
	}
	slot := len(a.h.Ops)
	if last := len(a.freeSlots) - 1; last >= 0 {
		slot = a.freeSlots[last]
		a.freeSlots = a.freeSlots[:last]
	} else {
		a.h.Ops = append(a.h.Ops, Op{})
	}
	a.h.Ops[slot] = Op{
		ID: a.opCount, Process: c.process, Client: clientLabel(e, c.process), Node: e.Node, In: in, Invoke: position,
		Complete: Never, Start: at, End: at,
	}
	if a.options.Each == nil {
		a.h.Origins = append(a.h.Origins, Origin{InvokeLine: a.line, EndLine: a.line, End: Never})
	}
	a.clients.set(process, clientState{clientBusy, slot, a.line, c.process})
	a.keys.add(in.Key)
	a.statements.record(e, a.opCount)
	a.reportUnusedValues(e, &a.h.Ops[slot])
	a.opCount++
	return nil
}

// Open reports whether e's process has an operation that has not completed yet, and returns that operation's key.
func (a *Assembler) Open(e *Event) (key string, open bool) {
	process := e.Process
	if process == nil {
		named := a.processForName(e.Client)
		process = &named
	}
	if c := a.clients.get(*process); c.stage == clientBusy {
		return a.h.Ops[c.opIndex].In.Key, true
	}
	return "", false
}

// complete ends the open operation of e's process.
func (a *Assembler) complete(e *Event, position int) error {
	process := *e.Process
	c := a.clients.get(process)
	if c.stage == clientRetired {
		return a.errorf("process %s ends a %s, but the outcome of its operation of line %d was said to be unknown; "+
			"write once how it ended", a.displayName(e), e.F, c.line)
	}
	if c.stage != clientBusy {
		return a.errorf("process %s ends a %s that it did not begin; add its invocation before this line, "+
			"or take the whole file if this is a part of one", a.displayName(e), e.F)
	}
	op := &a.h.Ops[c.opIndex]
	if Func(e.F) != op.In.F {
		return a.errorf("process %s ends a %s but began a %s on line %d; make both the same",
			a.displayName(e), e.F, op.In.F, c.line)
	}
	if e.Key != "" && e.Key != op.In.Key {
		return a.errorf("process %s ends a %s of key %q but began it with key %q on line %d; make both the same",
			a.displayName(e), e.F, e.Key, op.In.Key, c.line)
	}
	out, outcome, err := a.parseOutput(e, &op.In, c.line)
	if err != nil {
		return err
	}
	if outcome == OK {
		a.notes.countOKWithError(e, a.line)
	} else if e.Type == typeOK && e.Result == "false" {
		a.notes.countDenied(a.line)
	}
	if e.Node != "" && op.Node != "" {
		op.Node = e.Node // the client may have been redirected
	}
	op.ErrKind = e.ErrorKind
	finishOp(op, out, outcome, e.Error, position, time.Duration(e.Time))
	if a.options.Each == nil {
		a.h.Origins[c.opIndex].EndLine, a.h.Origins[c.opIndex].End = a.line, position
	}
	if id := a.statements.ids[op.ID]; id != "" && e.Txn != "" && e.Txn != id {
		return a.errorf("process %s ends a %s of transaction %s but began it in transaction %s on line %d; "+
			"make both the same",
			a.displayName(e), e.F, printable(e.Txn), printable(id), c.line)
	}
	a.statements.record(e, op.ID)
	a.reportUnusedValues(e, op)
	a.balanceLists.observe(op)
	c.stage = clientIdle
	if outcome == Unknown {
		c.stage = clientRetired
	}
	a.clients.set(process, c)
	return a.emit(c.opIndex)
}
