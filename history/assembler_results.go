package history

import (
	"slices"

	"senkei/history/internal/fields"
)

// This file finds the result of an operation. The result is normally in the "value" field of the "ok" event.
// However, some files report the result in a separate field, and their "value" holds the request, the key or
// null.

// DeniesEffect reports whether an event's field says that the operation had no effect. Examples are
// "success": false and "rows_affected": 0. f is the operation's function, field is the field's name, and
// text is the field's value.
func DeniesEffect[T ~string | []byte](f string, field, text T) bool {
	isFalse := string(text) == "false"
	if !isFalse && string(text) != "0" {
		return false
	}
	if !fields.IsSuccessFlag(field) {
		return false
	}
	// A read that finds nothing has still succeeded, yet many programs log it with "ok": false or with a count
	// of 0. So for a read, a dequeue and the like, we do not take those two as signs of failure.
	if guess := guessFunc(f); guess.RequiresResult() && guess != Txn {
		return isFalse && string(field) != "ok"
	}
	return true
}

// resultLocations records where a file puts the results of each function: in the field "value", or in a
// separate field such as "result". It learns this mainly from the events passed to Assembler.Preview.
type resultLocations struct {
	inValue           map[Func]bool
	inResult          map[Func]bool
	firstSeparateLine map[Func]int // line of the first result found in a field other than "value"
}

// observe records whether the event e has its result in the field "value" or in a separate field. It skips all
// events except "ok" events. invocation is the event that began e's operation.
func (l *resultLocations) observe(e, invocation *Event, functions map[string]Func) {
	if e.Type != typeOK || e.isFromHarness() {
		return
	}
	f := resolveFunc(e.F, functions)
	v := orAbsent(e.Value)
	if parts := slices.Collect(v.Elements()); len(parts) == 2 && !v.isTransaction() { // may be a [key, value] pair
		v = parts[1]
	}
	if l.inValue == nil {
		l.inValue, l.inResult = map[Func]bool{}, map[Func]bool{}
	}
	if v != Absent && !v.isUnansweredTransaction() && !v.equalsKey(invocation.Key) {
		l.inValue[f] = true
	}
	if result := orAbsent(e.Result); result != Absent && !result.isStatusWord() {
		l.inResult[f] = true
	}
}

// equalsKey reports whether v, converted to a key, equals the given key. It returns false for the empty key.
func (v Value) equalsKey(key string) bool { return key != "" && KeyOf(v) == key }

// isUnansweredTransaction reports whether v is a transaction in which every read has the value null, as in an
// invocation.
func (v Value) isUnansweredTransaction() bool {
	if !v.isTransaction() {
		return false
	}
	v, _ = v.canonicalTransaction()
	return v == v.withoutReadResults()
}

// locateResult finds the result of the ok event e, and moves it to where parseResult expects it. That is
// e.Result for Append, Poll, Watch, Follow and Range, and e.Value for all other functions. It returns an error if it
// can't tell which field holds the result.
func (a *Assembler) locateResult(e *Event, in *Input) error {
	if a.signature.separateResult {
		onlyResultIsList := a.signature.result == formList && a.signature.request != formList
		if onlyResultIsList && e.Result == "" && e.Value.IsList() {
			e.Result, e.Value = e.Value, ""
		}
		return nil
	}
	mayBeSeparate := e.Result != "" || a.results.firstSeparateLine != nil || a.results.inResult[in.F]
	if !mayBeSeparate || a.signature.result == formNone {
		return nil
	}

	value, result := orAbsent(e.Value), orAbsent(e.Result)
	line, wasSeparate := a.results.firstSeparateLine[in.F]
	repeatsKey := value.equalsKey(in.Key) && a.results.inResult[in.F] && !a.results.inValue[in.F]
	repeatsRequest := value == in.Value || value.isUnansweredTransaction() || repeatsKey
	valueIsResult := value != Absent && !repeatsRequest
	switch {
	case valueIsResult && wasSeparate && value != result:
		return a.errorf("the ok of a %s has the value %s, but the one on line %d has another field for what it "+
			"found; write that as the value of each", e.F, describeField(value), line)
	case repeatsKey && result == Absent:
		e.Value = "null"
		return nil
	case valueIsResult, result == Absent:
		return nil
	case in.F == Acquire && !IsWhole(result): // not a token
		return nil
	case in.F == Txn && !result.IsList():
		return nil
	case in.F != Acquire && a.results.inValue[in.F]: // other events have their results in the value
		return nil
	case result.isStatusWord():
		return a.errorf("the ok of a %s has no value but the result %s, which may be what it found or how it ended; "+
			"write what it found as its value, and leave out the result", e.F, describeField(result))
	}
	if a.results.firstSeparateLine == nil {
		a.results.firstSeparateLine = map[Func]int{}
	}
	if !wasSeparate {
		a.results.firstSeparateLine[in.F] = a.line
	}
	e.Value = result
	return nil
}

// isStatusWord reports whether v may be a status word, such as "ok" or "not found", rather than data.
func (v Value) isStatusWord() bool {
	text, isText := v.Text()
	if !isText {
		return v == "true" || v == "false"
	}
	return fields.IsStatusWord(text)
}

// isSuccessWord reports whether v is a status word that means success.
func (v Value) isSuccessWord() bool {
	text, _ := v.Text()
	return v == "true" || (fields.IsSuccessWord(text) && v.isStatusWord())
}
