package table

import (
	"cmp"
	"strconv"

	"senkei/history"
)

// operation is a row after the interpreter has worked out its request, result and outcome. If the table's rows are
// events, an operation holds only one invocation or one completion. The methods in this file convert an operation to
// events for the history.Assembler.
type operation struct {
	plainFields
	f                history.Func
	argument, result history.Value
	isResultEmpty    bool // the result is an empty string, which may mean null
	isSuspect        bool // the argument or the result looks like an error or a status
	outcome          outcome
	unused           uint32   // a bit for each role whose cell holds data that the operation does not keep
	spare            []string // see layout.spareCells
}

// harnessProcesses maps the reserved client names to their processes. These "clients" are parts of the test
// harness: the nemesis injects faults, and the monitor reports changes of leader.
var harnessProcesses = map[string]history.Process{"nemesis": history.Nemesis, ":nemesis": history.Nemesis,
	"monitor": history.Monitor}

// isFromHarness reports whether the row is a fault or a leader change rather than a client operation.
func (o *operation) isFromHarness() bool { return harnessProcesses[o.client] != 0 }

// harnessEvent returns the event for a row that describes a fault or a change of leader, rather than a client's
// operation.
//
// A fault's row stands for two events, the injection and the healing. Set ends to get the healing. For a
// change of leader, ends is ignored.
func (o *operation) harnessEvent(ends bool) history.Event {
	e := history.Event{Type: "info", F: string(o.f), Value: o.argument, Node: o.node}
	if harnessProcesses[o.client] == history.Monitor {
		return e
	}
	// The fault needs an ID. Use the row's key if that is an integer, and the row's line number otherwise.
	number, err := strconv.Atoi(o.key)
	if err != nil {
		number = o.line
	}
	e.Text, _ = o.argument.Text()
	e.Fault, e.Phase, e.Value = &number, "inject", ""
	if ends {
		e.Phase = "heal"
	}
	return e
}

// invocation returns the event that begins the operation.
func (o *operation) invocation() history.Event {
	e := history.Event{Type: "invoke", F: string(o.f), Key: o.key, Node: o.node}
	if o.f.TakesArgument() {
		e.Value = o.argument
	}
	if o.extra != nil {
		e.Txn = o.extra.transaction
	}
	return e
}

// completion returns the event that ends the operation. If emptyIsNull is set, an empty result
// becomes null.
func (o *operation) completion(emptyIsNull bool) history.Event {
	e := history.Event{
		Type: cmp.Or(eventTypeOfOutcome[o.outcome], o.eventType), F: string(o.f), Key: o.key, Node: o.node,
	}
	if o.extra != nil {
		e.Revision, e.Error, e.Txn = o.extra.revision, o.extra.failure, o.extra.transaction
	}
	result := o.result
	if o.isResultEmpty && emptyIsNull {
		result = "null"
	}
	switch hasResult, isSeparate := o.f.Answers(); {
	case o.f == history.CAS && o.outcome == outcomeFailed:
		e.Observed = result
	case o.outcome != outcomeOK || !hasResult:
	case isSeparate:
		e.Result = result
	default:
		e.Value = cmp.Or(result, "null")
	}
	return e
}

// eventTypeOfOutcome maps outcomes to the types of completion events.
var eventTypeOfOutcome = map[outcome]string{outcomeOK: "ok", outcomeFailed: "fail", outcomeUnknown: "info"}
