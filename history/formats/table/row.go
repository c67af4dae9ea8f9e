package table

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"senkei/history"
	"senkei/history/instant"
)

// row holds the parsed cells of one row. In most tables, a row describes a whole operation. In others, it
// describes a single event, that is, an invocation or a completion. An event's time is stored in start, and
// "end" is unused.
type row struct {
	plainFields
	function      string // verbatim
	value, result cell
	status        outcome
	isFalse       bool    // the status is a boolean false, or 0
	rolledBack    bool    // the status is a word for a rollback
	wasPresent    bool    // the status is one of presenceWords
	found         outcome // outcomeOK or outcomeNotFound, if a column says whether the key was found
}

// plainFields holds the parts of a row that need no interpretation, and pass unchanged into its operation.
type plainFields struct {
	line        int
	eventType   string // invoke, ok, fail or info if the row is an event; otherwise empty
	client      string
	key         string // see history.KeyOf; empty for none
	hasEnd      bool   // the row has an end time, a duration or an end position
	swapped     swapFlag
	isRejected  bool // the status or the result is the word "rejected"
	start, end  instant.Time
	first, last int // positions of its two events in the history, from 1; 0 for none
	node        history.NodeID
	extra       *extraFields
}

// extraFields holds the parts of a row that are usually absent, such as a compare-and-set's expected value or
// an error message. Keeping them behind a pointer makes ordinary rows smaller.
type extraFields struct {
	expected    cell
	failure     string
	revision    uint64
	transaction string // the transaction's id
}

// rowReader turns the raw fields of one table row into an operation. It parses the fields, and leaves it to the
// embedded interpreter to work out what they mean. A rowReader is not safe for concurrent use, so each
// goroutine needs its own.
type rowReader struct {
	interpreter
	cells cellParser
}

// read parses and interprets one row.
func (r *rowReader) read(fields []field, line int) (operation, error) {
	to := row{plainFields: plainFields{line: line}}
	if r.onlyTransactions {
		to.function = string(history.Txn)
	}
	for as, at := range r.column {
		if at < 0 || at >= len(fields) {
			continue
		}
		switch err := r.parseField(role(as), fields[at], &to); {
		case err == nil:
		case r.hasPositions() && (role(as) == roleStart || role(as) == roleEnd): // positions give the order, so times are optional
			r.record(lostTime, line)
		default:
			return operation{}, fmt.Errorf("the column %s: %w", r.names[as], err)
		}
	}
	var zero instant.Time
	hasZeroEnd := r.has(roleEnd) && to.end == zero && to.start != zero
	if hasZeroEnd && !r.hasPositions() { // a zero end means unknown
		to.hasEnd = false
	}
	for _, at := range r.extraErrorColumns {
		if at < len(fields) {
			r.applyErrorCell(at, r.cells.text(fields[at]), &to)
		}
	}
	if err := cmp.Or(r.readNewValue(fields, &to), r.readTransfer(fields, &to)); err != nil {
		return operation{}, err
	}
	if r.keyColumns != nil {
		var parts []history.Value
		for _, at := range r.keyColumns {
			if at < len(fields) {
				c, err := r.cells.parse(fields[at])
				if err != nil {
					return operation{}, err
				}
				parts = append(parts, c.keyValue())
			}
		}
		to.key = history.KeyOf(history.List(parts...))
	}
	if r.hasEmbeddedKeys {
		if err := to.extractEmbeddedKey(&r.cells); err != nil {
			return operation{}, err
		}
	}
	o, err := r.interpret(&to)
	o.spare = r.spareCells(fields)
	return o, err
}

// parseField parses the field of one role into a row.
func (r *rowReader) parseField(as role, f field, to *row) (err error) {
	var c cell
	if as == roleClient || as == roleKey || as == roleStatus {
		c, err = r.cells.parse(f)
	}
	switch as {
	case roleClient:
		to.client = foldWidth(c.key)
		if c.isNumericString() {
			to.client = c.text // the string "1" and the number 1 name the same client
		}
		if history.IsWhole(c.value) { // also 1.0 and 1E+00
			to.client = string(c.value)
		}
	case roleFunction:
		to.function = r.cells.text(f)
		if f.kind == fieldJSON && to.function == "null" {
			to.function = ""
		}
	case roleKey:
		to.key = r.keyForURL(c.key)
		if to.key != c.key {
			r.record(cutKey, to.line)
		}
	case roleValue:
		to.value, err = r.cells.parse(f)
	case roleResult:
		to.result, err = r.cells.parse(f)
		to.isRejected = to.result.isRejection()
	case roleStatus:
		if err == nil {
			to.status, err = r.parseStatus(&c)
		}
		to.wasPresent = c.outcome == outcomeNone && slices.Contains(presenceWords, normalizeWord(c.text))
		if to.status == outcomeUnknown {
			to.isRejected = c.isRejection()
			word := normalizeWord(c.text)
			to.isFalse, to.rolledBack = isFlag(word), slices.Contains(rollbackWords, word)
			if to.rolledBack && !slices.Contains(abortWords, word) {
				to.status = outcomeFailed
			}
		}
	case roleFound:
		to.found, err = r.parseFound(r.cells.text(f))
	case roleSwapped:
		to.swapped, err = parseSwapFlag(r.cells.text(f))
	case roleError:
		r.applyErrorCell(r.column[roleError], r.cells.text(f), to)
	case roleEventType:
		to.eventType = eventTypeWords[normalizeWord(r.cells.text(f))]
		if to.eventType == "" {
			err = fmt.Errorf("%q is not a kind of event; write invoke, ok, fail or info", clip(string(f.text)))
		}
	case roleStart, roleTime:
		to.start, err = r.parseTime(f)
	case roleEnd, roleDuration:
		to.hasEnd = hasEnd(f)
		if to.hasEnd {
			to.end, err = r.parseTime(f)
		}
	case roleFirst:
		to.first, err = parsePosition(f)
	case roleLast:
		to.last, err = parsePosition(f)
		to.hasEnd = to.last > 0
	case roleNode:
		to.node = history.NodeID(r.cells.text(f))
	default:
		err = r.parseExtraField(as, f, to)
	}
	return err
}

// parseExtraField parses a field with one of the rarer roles, such as roleRevision, whose values are kept in
// row.extra. It ignores a null field.
func (r *rowReader) parseExtraField(as role, f field, to *row) (err error) {
	word := r.cells.text(f)
	if isNullText(word) {
		return nil
	}
	if to.extra == nil {
		to.extra = &extraFields{}
	}
	switch as {
	case roleExpected:
		to.extra.expected, err = r.cells.parse(f)
	case roleRevision:
		to.extra.revision, err = strconv.ParseUint(word, 10, 64)
	case roleTxnID:
		to.extra.transaction = word
	}
	return err
}

// text returns the text of a field, without JSON quotes.
func (c *cellParser) text(f field) string {
	if read, err := c.parse(f); err == nil {
		return read.text
	}
	return string(f.text)
}

// parseTime parses a time, which must be present.
func (r *rowReader) parseTime(f field) (instant.Time, error) {
	if f.kind == fieldJSON && f.text[0] == '"' {
		f.text = []byte(f.string())
	}
	mayBeNull := len(f.text) == 0 || f.text[0] > '9' // skip the lookup for numbers
	if mayBeNull && isNullText(string(f.text)) {
		return instant.Time{}, errors.New("the time is missing; write when the operation began")
	}
	return parseTime(f.text, r.cells.decimalComma)
}

// noEndPattern matches placeholders for the end time of an operation that never ended: infinity, the
// maximum int64 as Go and JavaScript print it, and times before any run, such as Go's zero time.
var noEndPattern = regexp.MustCompile(`^(?i:\+?inf(inity)?|∞|-|-1|0001-01-01.*|never|9\.?2233720368547[\d]*(e\+?18)?)$`)

// hasEnd reports whether f holds an actual end time, as opposed to null or a placeholder such as "never".
func hasEnd(f field) bool {
	startsWithDigit := len(f.text) > 0 && '0' <= f.text[0] && f.text[0] <= '8' // the maximum int64 starts with 9
	if startsWithDigit && !bytes.HasPrefix(f.text, []byte("0001-")) {
		return true // the common case
	}
	text := f.string()
	return !isNullText(text) && !noEndPattern.MatchString(text)
}

// parsePosition parses an event's position in the history. Positions in the file count from 0. parsePosition
// returns the position plus 1, so that it can return 0 for a blank field.
func parsePosition(f field) (int, error) {
	text := f.text
	if len(text) == 0 {
		return 0, nil
	}
	n, ok := parseDigits(text)
	if !ok {
		v, _ := history.ParseValue(text) // such as 12.0
		n, ok = parseDigits(v)
	}
	if !ok {
		return 0, fmt.Errorf("%q is not a whole number", clip(string(text)))
	}
	return int(n) + 1, nil
}
