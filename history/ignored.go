package history

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// This file tracks the input that a reader does not use, so that no evidence of a violation is dropped
// silently.
//
// A reader must do one of three things with every line and every field of a file: use it, know that it is
// irrelevant, or report it in History.Ignored. When in doubt, it reports. An ignored part is called decisive
// if using it could change the verdict.

// Ignored is a part of a file that a reader did not use.
//
// "senkei check --json" prints these, so the JSON names must not change.
type Ignored struct {
	// A description of the ignored input, such as the field "shard". It is safe to print on a terminal.
	What  string `json:"what"`
	Count int    `json:"count"`          // how often it occurs
	Line  int    `json:"line,omitempty"` // line of the first occurrence; 0 if unknown
	// Decisive is set if the ignored input might have changed the verdict, had it been used. A verdict of
	// "valid" then covers only the rest of the file.
	Decisive bool `json:"decisive"`
	// MayBeKey is set for a field that may name the objects, so that even a violation is in doubt.
	MayBeKey bool `json:"-"`
	// MayBeUpdate is set for a skipped event that may be an update which other operations saw. A violation is then in
	// doubt, but a valid verdict is not.
	MayBeUpdate bool `json:"-"`
	// IsEmptyPoll is set for polls that were left out because they returned nothing.
	IsEmptyPoll bool `json:"-"`
	// IsMissingEnd is set for the lost end of compressed data. It may have held any number of operations, so the rest
	// is never valid.
	IsMissingEnd bool `json:"-"`
	// IsDisorder is set for times that contradict the order of the lines.
	IsDisorder bool `json:"-"`
	// Remedy is a sentence of advice for the user. It says how to make Senkei use the ignored input, or how
	// to declare it irrelevant.
	Remedy string `json:"remedy,omitempty"`
}

// Brief returns a short phrase that says what was ignored and where, such as the field "shard" (line 3 and
// 11 more)".
func (i Ignored) Brief() string {
	switch {
	case i.Line == 0:
		return i.What
	case i.Count > 1:
		return fmt.Sprintf("%s (line %d and %s more)", i.What, i.Line, textfmt.Number(i.Count-1))
	}
	return fmt.Sprintf("%s (line %d)", i.What, i.Line)
}

// String returns a sentence that says what was ignored, followed by i.Remedy if there is one.
func (i Ignored) String() string {
	text := "Senkei ignored " + i.Brief()
	if i.Decisive {
		text += ", which could change the verdict"
	}
	if i.Remedy == "" {
		return text + "."
	}
	return text + ". " + i.Remedy
}

// Field is a field of an input event that has no counterpart in the Event struct, such as "shard".
type Field struct {
	Name string
	Text string // its value, verbatim
}

// ignoredLog collects the lines and fields of a history file that the reader did not use, for
// History.Ignored.
type ignoredLog struct {
	parts        map[string]*Ignored // by Ignored.What
	fields       map[string]*unusedField
	clientEvents int // number of client events
	invocations  int // number of invocations that Assembler.Inspect has seen
}

// unusedField summarizes all occurrences of one unrecognized field in a history file.
type unusedField struct {
	*fields.Usage
	failedCASCount int // occurrences in the fail event of a compare-and-set
}

// maxListedFields limits how many unknown fields are listed by name. All further unknown fields share one entry.
const maxListedFields = 100

// Ignore records a part of the file that the reader does not use. Parts with the same name (Ignored.What) are
// merged, and their counts are added. A Count of 0 is treated as 1.
func (a *Assembler) Ignore(part Ignored) {
	part.Count = max(part.Count, 1)
	known := a.ignored.parts[part.What]
	if known == nil {
		if a.ignored.parts == nil {
			a.ignored.parts = map[string]*Ignored{}
		}
		a.ignored.parts[part.What] = new(part)
		return
	}
	known.Count += part.Count
	known.Line = min(known.Line, part.Line)
	known.Decisive = known.Decisive || part.Decisive
}

// IgnoreCut adds an entry to History.Ignored for a file that is cut off in the middle of an event or a row.
// line is the line on which the incomplete event or row begins.
func (a *Assembler) IgnoreCut(line int) {
	a.Ignore(Ignored{What: "the cut-off end of the file", Line: line, Decisive: true})
}

// Inspect handles the extra fields of an event, meaning those that have no counterpart in the Event struct. A
// reader calls Inspect before it calls [Assembler.Add]. Each field in "others" is treated in one of these
// ways:
//   - A transaction id is stored in e.Txn.
//   - If the field says that an ok event had no effect, as "success": false does, e.Result is set to false.
//   - If the field says that a read found nothing, as "found": false does, a zero as its value becomes null.
//   - A field that is known to be irrelevant is dropped. So is one such as "row", if its values agree with its name.
//   - Any other field is reported in History.Ignored.
func (a *Assembler) Inspect(line int, e *Event, others []Field) {
	if e.isFromHarness() {
		return // no verdict rests on the events of the nemesis
	}
	if e.Type == typeInfo && a.isForeign(e) {
		return // Add skips the event, or refuses it
	}
	if e.Type == typeInvoke {
		a.ignored.invocations++
	}
	for _, field := range others {
		if !a.interpret(e, field) {
			a.ignoreField(line, e, field)
		}
	}
	if node := (Field{"node", string(e.Node)}); node.mayBeKeyOf(e) && !slices.Contains(a.options.Ignore, node.Name) {
		a.ignoreField(line, e, node)
	}
}

// mayBeKeyOf reports whether f, whose name suggests a server, may hold the key that the invocation e lacks.
func (f Field) mayBeKeyOf(e *Event) bool {
	return e.Key == "" && e.Type == typeInvoke && fields.LooksLikeKey(f.Text) && !e.isTransaction()
}

// interpret tries to use a field that has no counterpart in the Event struct. For example, it stores a
// transaction id in e.Txn. It returns true if the field was used or is known to be irrelevant, and false if
// the field must be reported as ignored.
func (a *Assembler) interpret(e *Event, field Field) bool {
	switch {
	case fields.IsIrrelevant(field.Name), slices.Contains(a.options.Ignore, field.Name):
		return true
	case fields.KindOf(field.Name) == fields.Server:
		return !field.mayBeKeyOf(e)
	case fields.IsErrorDetail(field.Name):
		return e.Type != typeOK || field.isNull() || field.Text == `""`
	case fields.IsTransactionID(field.Name) && field.isNull():
		return true
	case fields.IsTransactionID(field.Name) && e.Txn == "":
		e.Txn = field.Text
		return true
	case fields.IsSuccessFlag(field.Name):
		return a.interpretEffect(e, field)
	case field.Text == "true" || field.Text == "false":
		if whenTrue, isFlag := fields.FoundFlag(field.Name); isFlag {
			return a.interpretFound(e, field, whenTrue == (field.Text == "true"))
		}
	}
	return false
}

// interpretEffect handles a field that says whether the operation took effect, such as "success" or
// "rows_affected". If the field says that an ok event had no effect, interpretEffect records that in e.Result.
//
// It reports whether it could make sense of the field. It cannot if the field's value is unclear or conflicts with
// the rest of the event, and the caller must then report the field as ignored.
func (a *Assembler) interpretEffect(e *Event, field Field) (understood bool) {
	denies := field.Text == "false" || field.Text == "0"
	isNonzeroCount := !denies && IsWhole(field.Text)
	affirms := field.Text == "true" || isNonzeroCount
	switch {
	case field.isNull(), e.Type == typeInvoke && denies: // the writer left the field at its zero value
		return true
	case e.Type != typeOK:
		return denies
	case !denies:
		return affirms
	}
	f := string(resolveFunc(e.F, a.options.Functions))
	if micros := a.renameMicros(e.Value); micros.isTransaction() {
		if field.Text == "0" && micros.onlyReads() {
			return true // reads affect no rows
		}
		f = string(Txn)
	}
	if !DeniesEffect(f, field.Name, field.Text) {
		if orAbsent(e.Value) == Absent || field.Text == "0" {
			return true // the field says that the read found nothing
		}
		a.discardRead(e) // it failed, or it found nothing and its value is a zero
		return false
	}
	if e.Result == "" {
		e.Result = "false"
	}
	return e.Result == "false"
}

func (f Field) isNull() bool { return f.Text == "null" || f.Text == "nil" }

// ignoreField counts an occurrence of an unknown field.
func (a *Assembler) ignoreField(line int, e *Event, field Field) {
	known := a.ignored.fields[field.Name]
	if known == nil {
		if len(a.ignored.fields) == maxListedFields {
			a.Ignore(Ignored{What: "further fields", Line: line, Decisive: true})
			return
		}
		if a.ignored.fields == nil {
			a.ignored.fields = map[string]*unusedField{}
		}
		known = &unusedField{Usage: fields.NewUsage(field.Name)}
		a.ignored.fields[field.Name] = known
	}
	if e.Type == typeFail && resolveFunc(e.F, a.options.Functions) == CAS {
		known.failedCASCount++
	}
	// In a "fail" event, even null is data: it may say that a compare-and-set failed because the register was empty.
	isNull := field.isNull() && e.Type != typeFail
	isAnswer := e.Type != typeInvoke && a.ignored.invocations > 0
	known.Add(fields.Occurrence{
		Line: line, Client: processName(e), Text: field.Text, IsNull: isNull, IsAnswer: isAnswer,
	})
}

// observedRemedy is the advice for an unused field in the fail events of compare-and-sets.
const observedRemedy = `If it holds the value that a refused cas found, call it "observed"; `

// entries returns the list for History.Ignored, in file order. It sets Ignored.Decisive on each unknown
// field that might change the verdict.
func (l *ignoredLog) entries() []Ignored {
	var all []Ignored
	for _, part := range l.parts {
		all = append(all, *part)
	}
	for name, f := range l.fields {
		if f.IsBookkeeping(l.invocations) {
			continue
		}
		remedy := `If it holds the key, the result or the transaction, call it "key", "result" or "txn"; `
		if f.failedCASCount == f.Count {
			remedy = observedRemedy
		}
		all = append(all, Ignored{
			What: fmt.Sprintf(`the field "%s"`, printable(name)), Count: f.Count, Line: f.Line,
			Decisive: f.IsDecisive(l.clientEvents),
			MayBeKey: f.MayBeKey(l.invocations),
			Remedy:   remedy + "if it is irrelevant, pass --ignore " + textfmt.ShellQuote(printable(name)) + ".",
		})
	}
	slices.SortFunc(all, func(x, y Ignored) int {
		return cmp.Or(cmp.Compare(x.Line, y.Line), cmp.Compare(x.What, y.What))
	})
	return all
}

// ignoreKnown adds a field to History.Ignored. Call it for a field that Senkei knows but that makes no sense
// in e, such as "observed" in a read.
func (a *Assembler) ignoreKnown(name string, e *Event) {
	if slices.Contains(a.options.Ignore, name) {
		return
	}
	remedy := "No model checks it; "
	if e.Type == typeFail && Func(e.F) == CAS {
		remedy = observedRemedy
	}
	a.Ignore(Ignored{
		What: fmt.Sprintf("the %s in the %s of %s", name, e.Type, e.F), Line: a.line, Decisive: true,
		Remedy: remedy + "if it is irrelevant, pass --ignore " + name + ".",
	})
}

// reportUnusedValues adds an entry to History.Ignored for any data in the client event e that was not stored in
// e's operation, op. It looks at the fields "observed", "result" and "value".
//
// The "value" of a "fail" or "info" event is never reported, because it only repeats the request or describes
// the error.
func (a *Assembler) reportUnusedValues(e *Event, op *Op) {
	isFailedCAS := e.Type == typeFail && op.In.F == CAS
	if orAbsent(e.Observed) != Absent && !isFailedCAS {
		a.ignoreKnown("observed", e)
	}
	if e.Result != "" && !a.isResultRedundant(e, op, isFailedCAS) {
		a.ignoreKnown("result", e)
	}
	value := orAbsent(e.Value)
	if a.signature.request != formNone || value == Absent || value.equalsKey(op.In.Key) {
		return
	}
	isPlaceholder := value == "0" || value == `""` || value == "[]"
	isStrayArgument := e.Type == typeInvoke && !isPlaceholder
	isStrayResult := e.Type == typeOK && a.signature.result == formNone
	if isStrayArgument || isStrayResult {
		a.ignoreKnown("value", e)
	}
}

// isResultRedundant reports whether e.Result can be dropped without losing information. That is true if op already
// holds the result, or if the result is a mere status, like "ok" for a successful write.
func (a *Assembler) isResultRedundant(e *Event, op *Op, isFailedCAS bool) bool {
	result := orAbsent(e.Result)
	switch {
	case isFailedCAS: // the result could be the value that it found, which matters unless e.Observed has it too
		repeatsObserved := e.Observed != "" && result == orAbsent(e.Observed)
		return repeatsObserved || result.isStatusWord()
	case result == Absent:
		return true
	case e.Type == typeInvoke:
		return false
	case op.Outcome != OK:
		return true
	case a.signature.result != formNone && result == op.Out.Value:
		return true
	case a.signature.result == formTransaction && result.isTransaction():
		canonical, _ := result.canonicalTransaction()
		return canonical == op.Out.Value
	case op.In.F == Write && result == op.In.Value: // the write echoes its value (an add's result might be a sum)
		return true
	}
	foundNothing := op.Out.Value == Absent && a.signature.resultRequired
	return result.isSuccessWord() || (foundNothing && result.isStatusWord())
}
