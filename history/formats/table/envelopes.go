package table

import (
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file decides which nested objects of JSON rows are envelopes. An envelope is opened: each of its fields becomes a
// column, so that {"Input":{"Key":1}} fills the column Input.Key. Any other object is a value, and fills one cell.
//
// A field holds envelopes if --columns reaches into it, if it stands in the place of the function, or if it holds a
// request or a response in some row. Its other rows may still hold values: a store of documents answers a miss with
// {"found":false}, and a hit with the document. So [envelopes.opens] decides for each object, and a file that has two
// readings is refused; see [envelopes.checkResponses] and [sample.checkEmptiedReads].

// Common names of nested request and response objects.
var (
	requestNames  = strings.Fields("input in request req args arg params invocation invoke op operation call")
	responseNames = strings.Fields("output out response resp result reply ret return completion")
)

// envelopes holds the fields that are opened. A path names a field, as in "Output.Value". The keys of the maps are paths
// in the form of [foldPath].
type envelopes struct {
	byPath map[string]*envelope
	named  map[string]role   // the paths in --columns, and with roleNone those that lead to them
	folded map[string]string // caches foldPath

	valueShapes   map[string]bool // the [shapeOf] each object that is the value of some row
	isResultNamed bool            // --columns names the result

	variant *okVariant // nil unless --columns takes the result from a field Ok
}

// envelope describes the objects in one field that is opened.
type envelope struct {
	fields     map[string]bool // their known fields, folded
	hasValue   bool            // --columns names one of those fields as the value or the result
	isObserved bool            // some row holds an envelope here, whatever --columns says
}

// findEnvelopes returns the envelopes of a table.
func findEnvelopes(rows []jsonObject, o Options) *envelopes {
	e := &envelopes{
		byPath: map[string]*envelope{}, named: map[string]role{}, folded: map[string]string{}, valueShapes: map[string]bool{},
	}
	isFunctionNamed := false
	for name, columns := range o.Columns {
		r, _ := parseRole(name) // the layout refuses an unknown one
		isFunctionNamed = isFunctionNamed || r == roleFunction
		e.isResultNamed = e.isResultNamed || r == roleResult
		for column := range strings.SplitSeq(columns, "+") {
			e.addNamed(foldPath(column), r)
			if response, _, hasOK := strings.Cut(foldPath(column)+".", ".ok."); hasOK && r == roleResult {
				e.variant = findOKVariant(rows, response, o)
			}
		}
	}

	hasFunction := func(row jsonObject) bool { return namesFunction(row.value, o) }
	lacksFunction := !isFunctionNamed && !slices.ContainsFunc(rows, hasFunction)
	for _, row := range rows {
		e.observe("", row.value, lacksFunction)
	}
	return e
}

// addNamed records a path in --columns, and opens each field on the way to it.
func (e *envelopes) addNamed(path string, r role) {
	if _, isKnown := e.named[path]; !isKnown || r < e.named[path] {
		e.named[path] = r
	}

	if dot := strings.LastIndexByte(path, '.'); dot >= 0 {
		parent := e.open(path[:dot])
		parent.fields[path[dot+1:]] = true
		parent.hasValue = parent.hasValue || r == roleValue || r == roleResult
		e.addNamed(path[:dot], roleNone)
	}
}

func (e *envelopes) open(path string) *envelope {
	if e.byPath[path] == nil {
		e.byPath[path] = &envelope{fields: map[string]bool{}}
	}
	return e.byPath[path]
}

// observe looks for envelopes in object, which is a row or an envelope. If lacksFunction is set, a field with a name such
// as "command" holds one.
func (e *envelopes) observe(prefix string, object history.Value, lacksFunction bool) {
	for name, value := range object.Entries() {
		if !value.IsMap() {
			continue
		}
		text, _ := name.Text()
		path := e.fold(prefix + text)

		r, isNamed := e.named[path]
		isFunction := isNamed && r == roleFunction || lacksFunction && slices.Contains(commonNames[roleFunction], path)
		isEnvelope := isFunction || isRequestOrResponse(text, value)
		if isEnvelope {
			e.open(path).add(value)
		}

		holdsValues := isNamed && r == roleValue || slices.Contains(commonNames[roleValue], foldName(text))
		if holdsValues && !(isEnvelope && e.hasCells(path, value)) {
			e.addValue(value)
		}

		if isEnvelope || e.byPath[path] != nil {
			e.observe(prefix+text+".", value, false)
		}
	}
}

// addValue records the shape of an object that is a value. An object such as {"key":"a","value":1} is left out, because
// it is taken apart like an envelope; see [history.Value.Named].
func (e *envelopes) addValue(object history.Value) {
	if _, _, hasKey := object.Named(); !hasKey && object != "{}" {
		e.valueShapes[shapeOf(object)] = true
	}
}

// shapeOf returns a text that is the same for all objects with the same field names.
func shapeOf(object history.Value) string {
	var shape strings.Builder
	for name := range object.Entries() {
		shape.WriteString(string(name))
	}
	return shape.String()
}

// add records the fields of an object that is known to be an envelope.
func (e *envelope) add(object history.Value) {
	e.isObserved = true
	for name := range object.Entries() {
		text, _ := name.Text()
		e.fields[foldName(text)] = true
	}
}

// opens reports whether object, which is the field at path of some row, is opened.
func (e *envelopes) opens(path string, object history.Value) bool {
	path = e.fold(path)
	opened := e.byPath[path]
	if opened == nil {
		return false
	}

	// The user has said that the field fills one cell. Other rows may still hold an acknowledgement or a miss there.
	if r, isNamed := e.named[path]; isNamed && r != roleNone && r != roleFunction {
		isEnvelope := object == "{}" || e.hasCells(path, object)
		return opened.isObserved && isEnvelope && !e.valueShapes[shapeOf(object)]
	}
	return !opened.isValue(object)
}

// Roles that a field of an envelope may have. A field such as "name" or "date" is as likely to be part of a value.
var (
	outcomeRoles  = []role{roleStatus, roleError, roleFound, roleSwapped}
	envelopeRoles = append([]role{roleKey, roleValue, roleExpected, roleResult, roleNode, roleRevision}, outcomeRoles...)
)

// hasCells reports whether the object at the folded path has a field for one of the envelopeRoles.
func (e *envelopes) hasCells(path string, object history.Value) bool {
	for name := range object.Entries() {
		text, _ := name.Text()
		text = foldName(text)
		if r, isNamed := e.named[path+"."+text]; isNamed && slices.Contains(outcomeRoles, r) {
			return true
		}

		isNameOf := func(r role) bool { return slices.Contains(commonNames[r], text) }
		if slices.ContainsFunc(envelopeRoles, isNameOf) || isSuccessFlagName(text) || isSwapFlagName(text) {
			return true
		}
	}
	return false
}

// isValue reports whether an object is a value, although the same field of other rows holds envelopes. A bank may answer
// a transfer with {"ok":true}, and a read with its balances. That is so if the object has nothing in common with the
// envelopes, unless --columns says which of their fields holds the value.
func (e *envelope) isValue(object history.Value) bool {
	if e.hasValue || object == "{}" {
		return false
	}
	for name, value := range object.Entries() {
		text, _ := name.Text()
		if e.fields[foldName(text)] || isBool(string(value)) {
			return false
		}
	}
	return true
}

// isNamed reports whether --columns names the field at path, or a part of it.
func (e *envelopes) isNamed(path string) bool {
	_, isNamed := e.named[e.fold(path)]
	return isNamed
}

// checkResponses returns an error if a response in object, which is a row or an envelope, would be opened although it
// has the same fields as a value. It may then be that value, as {"id":1,"value":5} may be a document.
func (e *envelopes) checkResponses(prefix string, object history.Value, line int) error {
	if e.isResultNamed || len(e.valueShapes) == 0 {
		return nil
	}
	for name, value := range object.Entries() {
		text, _ := name.Text()
		path := prefix + text
		if !value.IsMap() || !e.opens(path, value) {
			continue
		}

		if slices.Contains(responseNames, foldName(text)) && e.valueShapes[shapeOf(value)] {
			return history.NewLineError(line, "the object in %s has the same fields as a value; pass\n  %s if the whole "+
				"object is the result, or\n  %s if one of its fields is", textfmt.Escape(path),
				columnsFlag([]string{path}, roleResult, 0), columnsFlag([]string{path + ".FIELD"}, roleResult, 0))
		}
		if err := e.checkResponses(path+".", value, line); err != nil {
			return err
		}
	}
	return nil
}

// fold is [foldPath] for the paths of the rows, which repeat.
func (e *envelopes) fold(path string) string {
	folded, isCached := e.folded[path]
	if !isCached {
		folded = foldPath(path)
		e.folded[path] = folded
	}
	return folded
}

// foldPath applies foldName to each name in a path.
func foldPath(path string) string {
	names := strings.Split(path, ".")
	for i, name := range names {
		names[i] = foldName(name)
	}
	return strings.Join(names, ".")
}

// namesFunction reports whether one of a row's own fields holds the name or the number of a function.
func namesFunction(row history.Value, o Options) bool {
	s := sample{functions: o.Functions}
	for name, value := range row.Entries() {
		field, _ := name.Text()
		if !slices.Contains(commonNames[roleFunction], foldName(field)) {
			continue
		}
		if text, _ := value.Text(); s.function(text) != "" || history.IsWhole(string(value)) {
			return true
		}
	}
	return false
}

// isRequestOrResponse reports whether a nested object is a request or a response rather than a value.
func isRequestOrResponse(name string, object history.Value) bool {
	name = foldName(name)
	isResponse := slices.Contains(responseNames, name)
	if !isResponse && !slices.Contains(requestNames, name) {
		return false
	}
	for inner, value := range object.Entries() {
		text, _ := inner.Text()
		text = foldName(text)
		isAnswer := isResponse && isBool(string(value)) && (isSuccessFlagName(text) || isSwapFlagName(text))
		if isAnswer || isCommonName(text) {
			return true
		}
	}
	return false
}
