package table

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/history"
)

// interpreter turns rows into operations. Tables differ in where they put an operation's argument, result and
// outcome. For example, a result cell may hold data or a status word, and the result of a read may be in the
// value cell. The interpreter sorts this out row by row; see interpreter.interpret for the rules.
//
// Some ambiguities show only across rows. For example, if one row writes the string "timeout", then a read
// with the result "timeout" may have either read that string or timed out. The interpreter therefore collects
// facts about the rows, and checkContradictions uses them to reject such a table.
type interpreter struct {
	*layout
	functions        map[string]history.Func // see history.Options
	hasInitialValues bool                    // the objects' initial values are known
	factLines
}

// factLines records, for each fact about the table, the first line that showed it, or 0 if none did. For
// example, factLines[wroteEmpty] is the first line that wrote an empty string.
type factLines [factCount]int

// A fact is something that a row can reveal about the whole table, such as "an empty string was written".
type fact uint8

const (
	wroteEmpty    fact = iota // an empty string was written
	foundEmpty                // a read returned an empty string, which may mean null
	foundNull                 // a read returned an explicit null or "not found"
	wroteWord                 // a status word, such as ok or timeout, was written as a value
	readWord                  // a read's result was taken for a status word
	foundInValue              // a read's result is in the value column
	foundInResult             // a read's result is in the result column
	foundBlank                // an operation that needs a result has none
	foundAnything             // an operation that needs a result has one, possibly null
	foundOK                   // a read reports success but no result
	wroteNumber               // a number was written
	wroteDigits               // a string that looks like a number was written
	foundDigits               // a read returned a string that looks like a number
	lostTime                  // a time is unreadable, but the columns "first" and "last" give the order
	cutKey                    // a host or a query string was stripped from a key that is a URL
	factCount
)

// record notes that a fact was observed on a line. It keeps the earliest such line.
func (f *factLines) record(fact fact, line int) {
	if f[fact] == 0 || line < f[fact] {
		f[fact] = line
	}
}

// merge adds to f the facts that were observed in another range of rows.
func (f *factLines) merge(other factLines) {
	for i, line := range other {
		if line > 0 {
			f.record(fact(i), line)
		}
	}
}

// contradictions lists pairs of observations that are each harmless alone, but that make a file ambiguous if
// both occur in it. For example, if one row writes the string "timeout", and a read's result is "timeout" too,
// we cannot tell whether the read returned that string or timed out. Each pair comes with its error message.
var contradictions = []struct {
	one, other fact
	unless     fact // a third fact that resolves the ambiguity; factCount for none
	says       string
}{
	{foundInValue, foundInResult, factCount, "the result of a read is in the value column on line %d, " +
		"but in the result column on line %d; use one column for all"},
	{foundOK, foundInResult, factCount, "the read on line %d says that it worked but not what it found, " +
		"as that on line %d does; write what it found, or null for nothing"},
	{wroteWord, readWord, factCount, `line %d writes a value that, on line %d, may be what was read or say how the ` +
		`read ended; pass --columns status= if reads return only values, or else add a column status`},
	{wroteEmpty, foundEmpty, foundNull, `line %d writes an empty text, and line %d finds one or nothing; ` +
		`write null where nothing was found, or pass --initial '""' if objects begin with an empty text`},
	{wroteNumber, foundDigits, wroteDigits, "line %d writes a number, and line %d finds a text that reads like one, " +
		"which may be the same; write both with quotes of their own, or both without"},
}

// checkContradictions returns an error if the rows, taken together, make the table ambiguous. The
// contradictions list defines the cases.
func (i *interpreter) checkContradictions() error {
	for _, c := range contradictions {
		one, other := i.factLines[c.one], i.factLines[c.other]
		settled := c.unless < factCount && i.factLines[c.unless] > 0
		if c.one == wroteEmpty && i.hasInitialValues {
			settled = true // the empty string is a value
		}
		if one > 0 && other > 0 && !settled {
			return history.NewLineError(max(one, other), c.says, one, other)
		}
	}
	return nil
}

// emptyIsNull reports whether a read of the empty string means "found nothing". It returns false if the empty
// string may be real data: some operation wrote it, or the user gave initial values.
func (i *interpreter) emptyIsNull() bool { return i.factLines[wroteEmpty] == 0 && !i.hasInitialValues }

// resolveFunc returns the function that name stands for. An unknown name is returned as it is.
func (i *interpreter) resolveFunc(name string) history.Func {
	return cmp.Or(i.functions[name], functionOf(name), history.Func(name))
}

// interpret works out the argument, the result and the outcome of the row r, and returns them as an operation.
// It may modify r.
//
// Some values, such as "connection refused", "-" or 404, could be either data or a status, and one row is not
// enough to tell. interpret only sets operation.isSuspect for them, and sequencer.resolveOutcome decides later.
func (i *interpreter) interpret(r *row) (o operation, err error) {
	// Take care when reordering the rules below, or those in the helper functions. A row often matches several
	// rules, and their order decides which one applies.
	f := i.resolveFunc(r.function)
	if r.wasPresent && f.TakesArgument() && !f.RequiresResult() {
		return o, fmt.Errorf("the status says that the key was there, but not whether the %s took effect; "+
			"write ok, fail (it had no effect) or info (unknown)", clip(r.function))
	}
	isLock := f == history.Acquire || f == history.Release
	isZeroFilled := i.isZeroFilled && !f.TakesArgument() && r.value.value == "0"
	isQuotedBlank := r.value.isEmpty() && (isLock || f == history.Delete || isControl(r.function))
	if isZeroFilled || isQuotedBlank {
		r.value = cell{} // a placeholder
	}
	i.applyRollback(r, f)
	r.applyFound(f)
	if r.status == outcomeNone && i.funcsMarkedOK[f] {
		// This table marks successful operations of this kind (writes, say) with "ok" or the like. This row has
		// no such mark, so we cannot assume that its operation succeeded.
		if i.hasStatusColumn || (r.eventType == "" && r.result.isBlank(f)) {
			r.status = outcomeUnknown
		}
	}
	o = operation{plainFields: r.plainFields, f: f, argument: r.value.value, outcome: r.status}
	if f == history.CAS {
		if r.extra != nil && r.extra.expected.value != "" {
			o.argument = history.List(r.extra.expected.value, r.value.value)
		} else if i.has(roleExpected) && !r.value.isNull() && !r.value.value.IsList() {
			o.argument = history.List(history.Absent, r.value.value) // the key must not exist yet
		}
	}
	hasResult, isSeparate := o.f.Answers()
	if !hasResult {
		o.isSuspect = r.value.isError() || isMarkerOrCode(o.argument)
		if o.f == history.CAS && !o.isSuspect {
			o.isSuspect = slices.ContainsFunc(slices.Collect(o.argument.Elements()), func(v history.Value) bool {
				text, isText := v.Text()
				return isMarkerOrCode(v) || (isText && errorTextPattern.MatchString(text))
			})
		}
	}
	switch {
	case o.isFromHarness():
		return o, nil
	case r.eventType == "invoke":
		o.unused = i.unusedRoles(r, &o)
		return o, nil
	case isControl(r.function) && !isKnownFunc(o.f): // its outcome is read like that of a write
	case !isKnownFunc(o.f): // a completion may omit the function; the Assembler rejects an unknown one
		o.result = cmp.Or(r.result.value, r.value.value)
		if outcomeOfEventType[r.eventType] != outcomeOK || r.status == outcomeNone {
			o.outcome = outcomeOfEventType[r.eventType]
		}
		return o, nil
	}
	// The outcome so far comes from the status cell. If the table has no status column, a status word in the
	// result cell takes its place.
	switch {
	case !hasResult:
		err = i.interpretUpdate(r, &o)
	case isSeparate:
		o.result = r.result.value
		if !i.hasStatusColumn && r.result.outcome != outcomeNone {
			o.outcome, o.result = r.resultOutcome(), ""
		}
	default:
		err = i.interpretResult(r, &o)
	}
	// So far, o.outcome reflects only the status and result cells. Other cells can override it.
	switch {
	case r.eventType != "": // the event types "fail" and "info" take precedence
		if how := outcomeOfEventType[r.eventType]; how != outcomeOK {
			o.outcome = how
		}
	case !r.hasEnd && o.outcome != outcomeFailed: // without an end time, the operation may still be running
		o.outcome = outcomeUnknown
	}
	o.outcome = cmp.Or(o.outcome, outcomeOK) // nothing in the row says otherwise
	o.unused = i.unusedRoles(r, &o)
	return o, err
}

// unusedRoles finds the cells of r that hold data which the operation o does not use. It returns their roles
// as a bit set, with the bit 1<<role for each.
func (i *interpreter) unusedRoles(r *row, o *operation) (roles uint32) {
	if !isKnownFunc(o.f) {
		return 0
	}
	hasResult, _ := o.f.Answers()
	isRequest := r.eventType == "invoke"
	mayHoldResult := hasResult && !isRequest
	valueHasMeaning := o.f.TakesArgument() || mayHoldResult
	isPlaceholder := r.value.key == r.key || r.value.value == "0"
	if !valueHasMeaning && !isPlaceholder && r.value.isData() {
		roles |= 1 << roleValue
	}
	if o.f != history.CAS && r.extra != nil {
		if c := &r.extra.expected; c.isData() && c.value != "0" {
			roles |= 1 << roleExpected
		}
	}
	if i.contradictsFound(r, o.f) {
		roles |= 1 << roleFound
	}
	if i.mayDenyFinding(r, o) || i.mayDenySwap(r, o) {
		roles |= 1 << roleStatus
	}
	returned := &r.result
	isEcho := o.f != history.Add && returned.value == r.value.value // the result of an add may be the sum
	isFiller := i.isZeroFilled && returned.value == "0"
	switch {
	case isRequest && returned.isData() && !isFiller:
		roles |= 1 << roleResult
	case isRequest, o.outcome != outcomeOK, hasResult, isEcho, isFiller:
	case returned.isData() && !(i.hasStatusColumn && isSuccessCode(returned.value)), returned.outcome != outcomeNone &&
		returned.outcome != outcomeOK:
		roles |= 1 << roleResult
	}
	return roles
}

// outcomeOfEventType maps the types of completion events to outcomes.
var outcomeOfEventType = map[string]outcome{"ok": outcomeOK, "fail": outcomeFailed, "info": outcomeUnknown}

// errorTextPattern matches the error messages that programs log in place of a result.
var errorTextPattern = regexp.MustCompile(`(?i)\b(?:\w*time[d-]? ` +
	`?out|deadline|\w*(?:error|exception|refused)|reset|closed|broken ` +
	`pipe|eof|unavailable|unreachable|cancell?ed|not (?:the )?leader|no ` +
	`leader|disconnect\w*|aborted|failed|econn\w+|etimedout|epipe)\b|\b(?-i:Err[A-Z])`)

// isError reports whether the cell holds a string that looks like an error message, such as "connection
// refused".
func (c *cell) isError() bool {
	if len(c.value) == 0 || c.value[0] != '"' || c.isQuoted {
		return false
	}
	return c.outcome == outcomeUnknown || errorTextPattern.MatchString(c.text)
}

// resultOutcome returns the outcome that the row's result cell names. If the cell names a success but the row has an
// error text, the outcome is unknown.
func (r *row) resultOutcome() outcome {
	if r.result.outcome == outcomeOK && r.status != outcomeNone {
		return outcomeUnknown
	}
	return r.result.outcome
}

// isMarkerOrCode reports whether v may be something other than data: a marker for a missing value, such as a
// dash, or an HTTP status code.
func isMarkerOrCode(v history.Value) bool { return isMissingMarker(v) || isHTTPCode(v) }

// isMissingMarker reports whether v is a marker for a missing value, such as a dash.
func isMissingMarker(v history.Value) bool {
	text, isText := v.Text()
	return isText && missingMarkers[normalizeWord(text)]
}

// isHTTPCode reports whether v may be an HTTP status code.
func isHTTPCode(v history.Value) bool { return len(v) == 3 && httpCodePattern.MatchString(string(v)) }

// isSuccessCode reports whether v may be an HTTP status code of the class 2xx.
func isSuccessCode(v history.Value) bool { return isHTTPCode(v) && v[0] == '2' }

// interpretUpdate determines the outcome of an operation that normally returns no result, such as a write or
// a delete.
func (i *interpreter) interpretUpdate(r *row, o *operation) error {
	if r.value.outcome != outcomeNone {
		i.record(wroteWord, r.line)
	}
	switch {
	case r.value.value == `""`:
		i.record(wroteEmpty, r.line)
	case r.value.isNumericString():
		i.record(wroteDigits, r.line)
	case isNumber(string(r.value.value)):
		i.record(wroteNumber, r.line)
	}
	returned := &r.result
	showsNoError := r.status == outcomeNone || r.status == outcomeOK
	switch {
	case o.f == history.CAS && returned.value == "false" && showsNoError:
		o.outcome = outcomeFailed // the request went through, but the swap did not happen
	case i.hasStatusColumn:
		isFromEncode := r.first > 0 // in a table that Encode wrote, the result is always data
		if o.f == history.CAS && (isFromEncode || returned.isData() || (i.reportsObserved && !returned.hasValue())) {
			o.result, o.isResultEmpty = returned.value, returned.isEmpty()
		}
	case returned.isNull(), returned.isEmpty(), i.isZeroFilled && returned.value == "0":
	case o.f == history.Delete && isNumber(returned.text): // the number of deleted keys
	case o.f == history.CAS && i.has(roleSwapped) && returned.isData(): // unusedRoles reports it
	case returned.outcome != outcomeNone:
		o.outcome = r.resultOutcome()
	case returned.isError():
		o.outcome = outcomeUnknown
	case returned.value != r.value.value:
		return r.unclearResultError()
	}
	return nil
}

// interpretResult determines the result and the outcome of an operation that returns something, such as a read.
//
// The result comes from the result cell. If that is blank, null or a status, it comes from the value cell.
// Different data in the two cells is an error.
func (i *interpreter) interpretResult(r *row, o *operation) error {
	if r.status == outcomeFailed || r.status == outcomeUnknown {
		return nil // there is no result
	}
	returned := &r.result
	if i.readsRepeatKey && (r.value.key == r.key || i.keyColumns != nil || i.hasURLKeys) {
		r.value = cell{}
	}
	switch {
	case r.status == outcomeNotFound, !i.hasStatusColumn && returned.outcome == outcomeNotFound:
		i.record(foundAnything, r.line)
		i.record(foundNull, r.line)
		o.outcome = outcomeNotFound
		return nil
	case o.f.TakesArgument() && (i.hasStatusColumn || returned.outcome == outcomeNone):
		return i.interpretArgumentAndResult(r, o)
	case !i.hasStatusColumn && !i.resultsAreData && returned.outcome != outcomeNone:
		i.record(readWord, r.line)
		o.outcome = returned.outcome
		if o.outcome == outcomeOK && r.value.value == "" {
			i.record(foundOK, r.line)
		}
		returned = &r.value
	case returned.value == "", returned.isNull() && r.value.hasValue():
		returned = &r.value
		if !returned.isNull() {
			i.record(foundInValue, r.line)
		}
	case r.value.hasValue() && r.value.value != returned.value:
		return fmt.Errorf("the %s has both the value %s and the result %s, and only one can be what it returned; "+
			"pass --columns value= or --columns result= to ignore one",
			clip(r.function), clip(r.value.text), clip(returned.text))
	case !returned.isNull():
		i.record(foundInResult, r.line)
	}
	o.isSuspect = isMissingMarker(returned.value) && !returned.isQuoted
	if !o.isSuspect && !i.hasStatusColumn { // without a status column, errors may appear among the results
		mayBeCode := returned == &r.result && !i.hasInitialValues && !i.isStatusUserAssigned
		o.isSuspect = returned.isError() || (mayBeCode && isHTTPCode(returned.value))
	}
	if returned.value != "" {
		i.record(foundAnything, r.line)
	} else if o.f.RequiresResult() { // an acquire need not return a token
		i.record(foundBlank, r.line)
	}
	o.result = returned.value
	o.isResultEmpty = returned.isEmpty()
	if returned.isNumericString() || returned.hasNumericString() {
		i.record(foundDigits, r.line)
	}
	if o.isResultEmpty {
		i.record(foundEmpty, r.line)
	} else if o.result == "null" {
		i.record(foundNull, r.line)
	}
	return nil
}

// interpretArgumentAndResult sets the result of an operation that both takes a value and returns one, such as a
// transaction.
func (i *interpreter) interpretArgumentAndResult(r *row, o *operation) error {
	o.result = r.result.value
	// A string that is passed to a lock's acquire, as in acquire("alice"), names the owner. It must not be
	// mistaken for the token that the acquire returned.
	namesOwner := o.f == history.Acquire && strings.HasPrefix(string(o.argument), `"`)
	if o.result == "" && !namesOwner {
		// The table may have only a value column, which then holds both the argument and the result.
		o.result = o.argument
	}
	if o.f == history.Acquire && !i.hasStatusColumn {
		return i.interpretAcquire(r, o)
	}
	return nil
}
