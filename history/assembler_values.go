package history

import (
	"slices"
	"strconv"
	"strings"

	"senkei/internal/base/textfmt"
)

// This file parses the request and the result of an event. The types that they must have depend on the
// event's function, and are looked up in Assembler.signature. That field is set by Assembler.validate, so
// each event must be validated before it is parsed.

// parseInput parses the request of an invocation.
//
// For a function such as a read, which returns a result but takes no argument, the invocation's value is
// ignored. The reason is that older versions of Jepsen leave the previous operation's result in that value.
func (a *Assembler) parseInput(e *Event) (in Input, err error) {
	in.F, in.Key = Func(e.F), e.Key
	shape := &a.signature
	switch {
	case shape.request == formNone && shape.result == formNone && orAbsent(e.Value) != Absent:
		return in, a.errorf("the invocation of a %s carries the value %s; write null", e.F, e.Value)
	case shape.request == formNone:
		return in, nil
	case shape.request == formOptional:
		in.Value = orAbsent(e.Value)
		return in, nil
	case shape.request == formPair:
		in.Expect, in.Value, err = a.parseCASPair(e.Value)
	case shape.request == formTransaction:
		in.Value, err = a.parseTransaction(e)
		if err == nil {
			in.Value = in.Value.withoutReadResults()
		}
	default:
		in.Value = orAbsent(e.Value)
	}
	if err == nil && in.Value == Absent {
		return in, a.errorf("the %s carries null, which means absent; write its value", e.F)
	}
	return in, err
}

// reconstructInvocation makes up an invocation for the completion e. If the operation takes an argument, as a
// write does, e's value serves as that argument. Op.UnmarshalJSON needs this because an Op's JSON form has no
// invocation event.
func (a *Assembler) reconstructInvocation(e *Event) *Event {
	if a.signature.request == formNone {
		return &Event{Process: e.Process, Client: e.Client, F: e.F, Key: e.Key}
	}
	return e
}

// parseOutput parses the result and the outcome of the completion e. invokeLine is the line of the matching invocation.
func (a *Assembler) parseOutput(e *Event, in *Input, invokeLine int) (out Output, outcome Outcome, err error) {
	if e.Type == typeOK { // in a "fail" or "info" event, the value may be a description of the error
		if err := a.locateResult(e, in); err != nil {
			return out, Unknown, err
		}
		a.completeLock(e, in)
		if err := a.checkRepeatedRequest(e, in, invokeLine); err != nil {
			return out, Unknown, err
		}
	}
	denied := e.Type == typeOK && e.Result == "false"
	falseMayBeData := a.signature.resultRequired && in.F != Txn
	switch {
	case e.Type == typeFail && in.F == CAS && e.Observed != "": // a refused cas
		return Output{Value: orAbsent(e.Observed), Revision: e.Revision}, OK, nil
	case e.Type == typeFail:
		return out, Failed, nil
	case denied && (in.F == CAS || in.F == Acquire): // the result false means that it did not take effect
		return out, Failed, nil
	case e.Type == typeInfo, denied && !falseMayBeData:
		return out, Unknown, nil
	case in.F == CAS && e.Error != "": // the error may mean that it was refused
		return out, Unknown, nil
	}
	out.Swapped, out.Revision = in.F == CAS, e.Revision
	out.Value, err = a.parseResult(e, in)
	return out, OK, err
}

// checkRepeatedRequest returns an error if the completion e contradicts "in", the request of its invocation.
// An example is a write that begins with the value 1 and ends with the value 2. A completion need not repeat
// the request at all.
func (a *Assembler) checkRepeatedRequest(e *Event, in *Input, invokeLine int) error {
	switch {
	case a.signature.request == formNone, orAbsent(e.Value) == Absent:
		return nil
	case a.signature.request < formList && e.Value == in.Value: // the common case
		return nil
	case a.signature.result == formOptional && !a.signature.separateResult:
		if e.Type == typeOK || in.Value == Absent {
			return nil // in an ok event, the value is the result rather than the request
		}
	}
	repeated, err := a.parseInput(e)
	if err != nil {
		return err
	}
	if repeated.Value != in.Value || repeated.Expect != in.Expect {
		return a.errorf("process %s ends a %s of %s but began one of %s on line %d; make both the same",
			a.displayName(e), e.F, textfmt.Excerpt(string(requestValue(repeated))),
			textfmt.Excerpt(string(requestValue(*in))), invokeLine)
	}
	return nil
}

// parseResult parses the result of an ok event.
func (a *Assembler) parseResult(e *Event, in *Input) (Value, error) {
	shape := &a.signature
	text, field := e.Value, "value"
	if shape.separateResult {
		text, field = e.Result, "result"
	}
	if shape.resultRequired && text == "" {
		return Absent, a.errorf("the ok of a %s has no %s; write what it found, or null if that was nothing",
			e.F, field)
	}
	v := orAbsent(text)
	switch {
	case shape.result == formNone:
		return Absent, nil
	case shape.result == formTransaction:
		if read, silent := v.findReadWithoutValue(); silent {
			return Absent, a.errorf("the ok of a txn does not say what %s found; "+
				"write it as a third element, or null if that was nothing", textfmt.Excerpt(string(read)))
		}
		return a.parseTransaction(e)
	case in.pollsSeveral():
		if v != Absent && !v.IsMap() {
			return Absent, a.errorf(`the result of a poll of several logs is %s; `+
				`write a map such as {"k":[[0,"first"],[1,"second"]]}`, textfmt.Excerpt(string(v)))
		}
	case shape.result == formList && v != Absent && !v.IsList():
		return Absent, a.errorf("the %s of the %s is %s; write a list", field, e.F, textfmt.Excerpt(string(v)))
	}
	return v, nil
}

func (a *Assembler) parseTransaction(e *Event) (Value, error) {
	v, err := orAbsent(e.Value).canonicalTransaction()
	if err != nil {
		return Absent, a.errorf(`the value of a txn is %s: %v; `+
			`write a list such as [["r","x",null],["w","y",1],["append","z",2]]`, describeField(e.Value), err)
	}
	return v, nil
}

func (a *Assembler) parseCASPair(v Value) (expect, value Value, err error) {
	parts := slices.Collect(v.Elements())
	if len(parts) != 2 || v.IsSet() {
		return Absent, Absent, a.errorf("the value of a cas is %s; "+
			"write [expected, new], or pass --map cas=write if it compares versions and not values", describeField(v))
	}
	return parts[0], parts[1], nil
}

// describeField formats a field of an event for an error message.
func describeField(v Value) string {
	if v == "" {
		return "missing"
	}
	return textfmt.Excerpt(string(v))
}

func parseTerm(v Value) (uint64, error) { return strconv.ParseUint(string(v), 10, 64) }

// listFuncs lists the functions for an error message.
func listFuncs() string {
	var names []string
	for _, f := range Funcs() {
		names = append(names, string(f))
	}
	return strings.Join(names, ", ")
}
