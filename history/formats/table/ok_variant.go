package table

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
)

// This file handles a response that is a tagged union, as Rust's Result is in JSON: {"Ok":1} or {"Err":"timeout"}. Its
// field Ok holds the result, although the same name is a success flag elsewhere, as in {"ok":1,"value":5}.

// checkOKVariant returns an error if the status column may be such a field. That is so if reads have data in it, and
// nowhere else.
func (s *sample) checkOKVariant(l *layout) error {
	column := l.column[roleStatus]
	response, isNestedOK := strings.CutSuffix(foldPath(cellAt(s.names, column)), ".ok")
	if !isNestedOK || s.isUserAssigned(roleStatus) || s.isUserAssigned(roleResult) {
		return nil
	}

	// The response has another field for the result, even if no read has found a value.
	if strings.HasPrefix(foldPath(cellAt(s.names, l.column[roleResult])), response+".") {
		return nil
	}

	reads := s.rowsOf(l, lookups...)
	hasResult := func(row []string) bool { return l.cell(row, roleResult) != "" || !isNullText(l.cell(row, roleValue)) }
	hasData := func(row []string) bool { return !isNullOrStatus(cellAt(row, column)) }
	if slices.ContainsFunc(reads, hasResult) || !slices.ContainsFunc(reads, hasData) {
		return nil
	}
	return history.NewLineError(0, "the column %s has the only data of the reads; pass\n  %s if it is the result, or\n"+
		"  %s if it says whether an operation worked", columnName(s.names, column),
		columnsFlag(s.names, roleResult, column), columnsFlag(s.names, roleStatus, column))
}

// okVariant describes the responses of a table whose result --columns takes from their field Ok.
type okVariant struct {
	path      string                  // of the responses, in the form of [foldPath]
	functions map[string]history.Func // see [Options]

	answersOK      map[history.Func]bool // the functions of the responses whose only field is Ok
	answersEmptyOK map[history.Func]bool // those of {"Ok":null}
}

func findOKVariant(rows []jsonObject, path string, o Options) *okVariant {
	v := &okVariant{
		path: path, functions: o.Functions, answersOK: map[history.Func]bool{}, answersEmptyOK: map[history.Func]bool{},
	}
	for _, row := range rows {
		response, _ := fieldAt(row.value, path)
		if name, payload, isVariant := variantOf(response); isVariant && name == "ok" {
			f := v.functionIn(row.value)
			v.answersOK[f] = true
			v.answersEmptyOK[f] = v.answersEmptyOK[f] || payload == history.Absent
		}
	}
	return v
}

// isSilentFailure reports whether the response of a row is a failure that no error text shows. It must not pass for a
// success without a result.
//
// But null and {"Err":null} are also how many programs acknowledge a write, or report a miss. So they are failures only of a
// function that spells such a success otherwise.
func (v *okVariant) isSilentFailure(row history.Value) bool {
	response, hasResponse := fieldAt(row, v.path)
	if !hasResponse {
		return false
	}
	if response == history.Absent {
		return v.answersEmptyOK[v.functionIn(row)]
	}

	name, payload, isVariant := variantOf(response)
	if _, isText := payload.Text(); !isVariant || name != "err" || isText {
		return false
	}
	isEmpty := payload == history.Absent || payload == "0" || payload == "false"
	return !isEmpty || v.answersOK[v.functionIn(row)]
}

// functionIn returns the function that a field of object names, at any depth, or "". The columns have no roles yet.
func (v *okVariant) functionIn(object history.Value) history.Func {
	s := sample{functions: v.functions}
	var nested history.Func
	for name, value := range object.Entries() {
		field, _ := name.Text()
		text, isText := value.Text()
		if !isText {
			text = string(value) // a function may have a number
		}

		if value.IsMap() {
			nested = cmp.Or(nested, v.functionIn(value))
		} else if slices.Contains(commonNames[roleFunction], foldName(field)) && s.function(text) != "" {
			return s.function(text)
		}
	}
	return nested
}

// fieldAt returns the field of object at a path in the form of [foldPath].
func fieldAt(object history.Value, path string) (field history.Value, found bool) {
	for name, value := range object.Entries() {
		text, _ := name.Text()
		folded := foldPath(text)
		if folded == path {
			return value, true
		}
		if rest, isInside := strings.CutPrefix(path, folded+"."); isInside && value.IsMap() {
			return fieldAt(value, rest)
		}
	}
	return history.Absent, false
}

// variantOf returns the folded name and the value of an object's field, and whether it is the only one.
func variantOf(object history.Value) (name string, payload history.Value, isVariant bool) {
	count := 0
	for field, value := range object.Entries() {
		name, _ = field.Text()
		payload = value
		count++
	}
	return foldName(name), payload, count == 1
}
