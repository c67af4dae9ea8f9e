package table

import (
	"slices"
	"strings"

	"senkei/history"
)

// This file decides which nested objects of JSON rows are envelopes. An envelope is opened: each of its fields becomes a
// column, so that {"Input":{"Key":1}} fills the column Input.Key. Any other object is a value, and fills one cell.
//
// A field holds envelopes if --columns reaches into it, if it stands in the place of the function, or if it holds a
// request or a response in some row. It is then opened in all rows; [envelope.isValue] has the one exception.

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
}

// envelope describes the objects in one field that is opened.
type envelope struct {
	fields   map[string]bool // their known fields, folded
	hasValue bool            // one of those fields holds the value or the result
	// isAlsoColumn is set if --columns names the field as well as a part of it, as in value=value,key=value.id. Only
	// the named parts are then columns too.
	isAlsoColumn bool
}

// findEnvelopes returns the envelopes of a table.
func findEnvelopes(rows []jsonObject, o Options) *envelopes {
	e := &envelopes{byPath: map[string]*envelope{}, named: map[string]role{}, folded: map[string]string{}}
	isFunctionNamed := false
	for name, columns := range o.Columns {
		r, _ := parseRole(name) // the layout refuses an unknown one
		isFunctionNamed = isFunctionNamed || r == roleFunction
		for column := range strings.SplitSeq(columns, "+") {
			e.addNamed(foldPath(column), r)
		}
	}
	for path, opened := range e.byPath {
		opened.isAlsoColumn = e.named[path] != roleNone && e.named[path] != roleFunction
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
		if isEnvelope || e.byPath[path] != nil {
			e.observe(prefix+text+".", value, false)
		}
	}
}

// add records the fields of an object that is known to be an envelope.
func (e *envelope) add(object history.Value) {
	e.isAlsoColumn = false
	for name := range object.Entries() {
		text, _ := name.Text()
		text = foldName(text)
		if !e.fields[text] {
			e.fields[text] = true
			e.hasValue = e.hasValue || slices.Contains(commonNames[roleValue], text)
		}
	}
}

// opens reports whether object, which is the field at path of some row, is opened.
func (e *envelopes) opens(path string, object history.Value) bool {
	opened := e.byPath[e.fold(path)]
	return opened != nil && !opened.isValue(object)
}

// isValue reports whether an object is a value, although the same field of other rows holds envelopes. A bank may answer
// a transfer with {"ok":true}, and a read with its balances. That is possible only if the envelopes have no place for a
// value, and the object has nothing in common with them.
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

// isColumn reports whether the field at path fills a cell. prefix is the part of path before the field's own name.
func (e *envelopes) isColumn(prefix, path string, isOpened bool) bool {
	if isOpened {
		return e.byPath[e.fold(path)].isAlsoColumn
	}
	if prefix == "" || !e.byPath[e.fold(strings.TrimSuffix(prefix, "."))].isAlsoColumn {
		return true
	}
	_, isNamed := e.named[e.fold(path)]
	return isNamed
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
