package history

import (
	"fmt"
	"strconv"
	"time"

	"senkei/internal/base/textfmt"
)

// Event is one record of a history file: a client's invocation or completion, a phase of a fault, or a leader
// change.
//
// The field names in the file are Jepsen's. Senkei adds "observed", "result", "revision", "fault", "phase",
// "text", "targets", "links" and "error_kind", which other tools ignore.
//
// A compare-and-set that found an unexpected value is called refused. It is written as a "fail" event, whose
// field "observed" holds the value that was found. A tool that knows only Jepsen's rules drops such an
// operation. That is sound, because the operation changed nothing.
//
// The fields Value, Observed and Result hold canonical JSON text, like any [Value], with one difference.
// Elsewhere in this package, "" stands for null. Here "" means that the field is missing, and null is spelled
// "null".
type Event struct {
	Index   *int     // position in the history; nil means the next one
	Time    int64    // nanoseconds since the run began; 0 if unknown
	Process *Process // the client, Nemesis or Monitor; nil if the client has only a name
	Client  string   // the name of the client, if it has one
	Type    string   // "invoke", "ok", "fail" or "info"
	F       string   // a Func, the kind of a fault, or "leader"
	Key     string   // see KeyOf; empty for none
	// Value normally holds the operation's argument, which is [expected, new] for a compare-and-set. In the ok
	// event of an operation that returns something, such as a read, it holds the result instead. The exceptions
	// are Append, Poll, Watch, Follow and Range, whose results go in the Result field.
	Value          Value
	Observed       Value  // the value that a refused cas found
	Result         Value  // a result that is separate from Value, such as an append's offset
	Revision       uint64 // the key's revision as reported by the store; 0 for none
	Node           NodeID
	Fault          *int   // number of the fault
	Phase          string // "begin", "inject" or "heal"
	Text           string // human-readable description of the fault
	Targets, Links Value  // in an "inject" event; see [FaultInterval]
	Error          string
	Txn            string // id of the transaction, if the operation is one of its statements
	// Understood is set by a file parser that has recognized a nemesis event, such as a "kill". It matters only
	// if the parser leaves the fields Fault and Phase empty. The Assembler skips such an event, and unless
	// Understood is set, it also warns the user about an unknown kind of fault.
	Understood bool
	ErrorKind  ErrorKind // the kind of Error; 0 if none is recorded

	stamp *stamp // the parsed time, if Time cannot represent it
}

const (
	typeInvoke = "invoke"
	typeOK     = "ok"
	typeFail   = "fail"
	typeInfo   = "info"

	phaseBegin  = "begin"  // the injection begins
	phaseInject = "inject" // the fault was seen in force
	phaseHeal   = "heal"   // the healing begins

	funcLeader = "leader"
)

// isEventType reports whether name is one of the four types of events.
func isEventType(name string) bool {
	switch name {
	case typeInvoke, typeOK, typeFail, typeInfo:
		return true
	}
	return false
}

// isFromHarness reports whether e belongs to Nemesis or Monitor rather than to a client.
func (e *Event) isFromHarness() bool { return e.Process != nil && *e.Process < 0 }

// SetDetail is for file parsers. It stores the field "targets" or "links" of a fault, or the "error_kind" of an
// operation. Other tools use such names for other things, so it returns false, and stores nothing, unless v is
// what Senkei would write there.
func (e *Event) SetDetail(name string, v Value) bool {
	switch isFaultList := e.Fault != nil && e.isFromHarness() && v.IsList(); {
	case name == "targets" && isFaultList:
		e.Targets = v
	case name == "links" && isFaultList:
		e.Links = v
	case name == "error_kind":
		text, _ := v.Text()
		e.ErrorKind = errorKindOf(text)
		return e.ErrorKind != 0
	default:
		return false
	}
	return true
}

// maxLineBytes is the maximum size of one event in a file.
const maxLineBytes = 16 << 20

// maxPosition is the largest index that an event may have. Some JSON parsers would round a larger integer.
const maxPosition = 1 << 53

// invocationEvent returns the event that opens op.
func invocationEvent(op Op) Event {
	e := baseEvent(op, op.Invoke, op.Start)
	e.Type = typeInvoke
	e.Value = requestValue(op.In)
	return e
}

// completionEvent returns the event that ends op at the given position. If op's outcome is unknown, the event marks the
// moment when the client gave up.
func completionEvent(op Op, position int) Event {
	e := baseEvent(op, position, op.End)
	e.setCompletion(op)
	return e
}

// setCompletion copies op's outcome and result into e.
func (e *Event) setCompletion(op Op) {
	e.Type, e.Value, e.Error = op.Outcome.String(), requestValue(op.In), op.Err
	e.ErrorKind = op.ErrKind
	if op.Outcome != OK {
		return
	}
	e.Revision = op.Out.Revision
	switch shape := signatures[op.In.F]; {
	case op.In.F == CAS && !op.Out.Swapped:
		e.Type, e.Observed = typeFail, orJSONNull(op.Out.Value)
	case shape.result == formNone:
	case !shape.separateResult:
		e.Value = orJSONNull(op.Out.Value)
	case shape.resultRequired || op.Out.Value != Absent:
		e.Result = orJSONNull(op.Out.Value)
	}
}

// baseEvent returns an event with the fields that an invocation and a completion share.
func baseEvent(op Op, position int, at time.Duration) Event {
	return Event{
		Index: &position, Time: int64(at), Process: &op.Process,
		F: string(op.In.F), Key: op.In.Key, Node: op.Node,
	}
}

// requestValue returns the request's argument in the form that Event.Value uses: [expected, new] for a
// compare-and-set, and null if there is no argument.
func requestValue(in Input) Value {
	if in.F == CAS {
		return List(in.Expect, in.Value)
	}
	return orJSONNull(in.Value)
}

// orJSONNull returns v, or null if v is Absent. It is the inverse of orAbsent.
func orJSONNull(v Value) Value {
	if v == Absent {
		return "null"
	}
	return v
}

// finishOp completes op at the given position and time.
//
// It keeps only the data that a history file would store for this outcome. For example, a failed operation
// keeps no output, and a successful operation keeps no error text. This ensures that an operation built in
// memory equals the same operation read from a file.
func finishOp(op *Op, out Output, outcome Outcome, errText string, position int, at time.Duration) {
	op.Outcome, op.Complete, op.End = outcome, position, at
	op.Out, op.Err = Output{}, ""
	switch {
	case outcome == Unknown:
		op.Complete, op.Err = Never, errText
		return
	case outcome == Failed:
		op.Err = errText
		return
	case op.In.F == CAS && out.Swapped:
		op.Out.Swapped = true
	case op.In.F == CAS || signatures[op.In.F].result != formNone:
		op.Out.Value = out.Value
	}
	op.Out.Revision, op.ErrKind = out.Revision, 0
}

// String returns "nemesis", "monitor", or a client's process number, such as "3".
func (p Process) String() string {
	switch p {
	case Nemesis:
		return "nemesis"
	case Monitor:
		return "monitor"
	default:
		return strconv.Itoa(int(p))
	}
}

// MarshalJSON writes a client process as a number and the others by name.
func (p Process) MarshalJSON() ([]byte, error) {
	if p < 0 {
		return []byte(strconv.Quote(p.String())), nil
	}
	return []byte(p.String()), nil
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (p *Process) UnmarshalJSON(text []byte) error {
	switch string(text) {
	case `"nemesis"`:
		*p = Nemesis
	case `"monitor"`:
		*p = Monitor
	default:
		n, err := strconv.ParseUint(string(text), 10, 31)
		if err != nil {
			return fmt.Errorf("process %s is neither a number from 0 to 2147483647 nor \"nemesis\" nor \"monitor\"",
				textfmt.Excerpt(string(text)))
		}
		*p = Process(n)
	}
	return nil
}
