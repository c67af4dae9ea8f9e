package files

import (
	"slices"
	"strings"
	"unsafe"

	"senkei/history"
	"senkei/history/edn/form"
	"senkei/history/internal/fields"
	"senkei/history/txn"
)

// fastParser parses transactions in JSON or EDN as tools commonly print them: with integers, keywords and
// strings without escapes. It rejects any other input, which is left to the general readers in packages
// history and edn. Whenever fastParser accepts an input, it must give the same result as those readers.
//
// The parser avoids copies. It may rewrite its input in place, and its results point into the text and ops
// slices. Its methods return false on failure, and pos is then unspecified.
type fastParser struct {
	isEDN bool
	text  []byte
	pos   int
	line  int // line number of text[pos]
	ops   []history.Micro
	names []string // extra field names of the current event
}

// event is one event of the file.
type event struct {
	txn.Event
	text          []byte
	index         int64 // -1 for none
	time          int64 // 0 for none
	typ           string
	f             string
	isFromHarness bool // a nemesis or monitor event
	isTxn         bool // its value holds operations
	// hasErrors is set if the event has a field that describes an error, such as "error".
	hasErrors bool
	// hasUnknown is set if the event has a nonstandard field that fastParser must not skip. The full parsers in
	// packages history and edn would use that field, or warn the user about it.
	hasUnknown bool
}

// parseEvent parses the next event.
func (u *fastParser) parseEvent(e *event) bool {
	*e = event{index: -1}
	if u.isEDN && strings.HasPrefix(unsafeString(u.text[u.pos:]), jepsenOpTag) {
		u.pos += len(jepsenOpTag)
	}
	u.names = u.names[:0]
	more, ok := u.openCollection('{', '}')
	for seen := 0; more && ok; more, ok = u.nextElement('}') {
		name, isName := u.parseName()
		field, isValue := u.parseField(name, e)
		if !isName || !isValue || seen&field != 0 {
			return false
		}
		seen |= field
	}
	if !ok {
		return false
	}
	if e.isFromHarness {
		// The processes "nemesis" and "monitor" normally report faults and changes of leader. But in EDN, an
		// event from "monitor" with a type such as invoke or ok may come from an ordinary client of that name.
		// Leave such an event to the full parser, edn.Decode.
		mayBeClient := u.isEDN && e.Client != "nemesis" && e.typ != "info"
		return !mayBeClient && !e.isTxn
	}
	e.Begins = e.typ == "invoke"
	switch e.typ {
	case "ok":
		e.Outcome = txn.Committed
	case "fail":
		e.Outcome = txn.Aborted
	case "invoke", "info":
	default:
		return false
	}
	isOKWithError := e.hasErrors && e.typ == "ok"
	isOtherFunction := e.f != "txn" && e.f != ""
	if e.hasUnknown || isOKWithError || isOtherFunction {
		return false
	}
	if e.typ == "info" || e.typ == "fail" {
		return true
	}
	provesTxn := e.f != "" || len(e.Ops) > 0 // an empty list alone could be any value
	return e.isTxn && provesTxn
}

// parseField parses the value of a field. For a standard field, it returns a bit that identifies the field, so that the
// caller can detect duplicates.
func (u *fastParser) parseField(name string, e *event) (bit int, ok bool) {
	switch name {
	case "index":
		const indexMax = 1 << 53
		e.index, ok = u.parseInt()
		return 1, ok && e.index <= indexMax
	case "type":
		e.typ, ok = u.parseWord()
		return 2, ok
	case "f":
		e.f, ok = u.parseWord()
		return 4, ok
	case "process":
		if c := u.peek(); '0' <= c && c <= '9' {
			e.Client, ok = u.parseDigits()
			return 8, ok
		}
		e.Client, ok = u.parseWord()
		e.isFromHarness = e.Client == "nemesis" || e.Client == "monitor"
		isPlainName := e.Client == "" || e.Client[0] > ':' // a string of digits may mean a number
		return 8, ok && isPlainName
	case "value":
		// Choose the parser by looking ahead. Trying parseTxnOps first and then falling back would not work,
		// because parseTxnOps may rewrite the text in place (see parseList).
		if !e.isFromHarness && startsTransaction(u.text[u.pos:]) {
			e.Ops, e.isTxn = u.parseTxnOps()
			return 16, e.isTxn
		}
		return 16, u.skipValid()
	case "time":
		e.time, ok = u.parseInt()
		return 32, ok
	}
	if slices.Contains(u.names, name) {
		return 0, false
	}
	u.names = append(u.names, name)
	switch {
	case name == "error" || fields.IsErrorDetail(name):
		e.hasErrors = true
	case name == "timestamp" || name == "ts" || !fields.IsIrrelevant(name):
		e.hasUnknown = true
	}
	return 0, u.skipValid()
}

// startsTransaction reports whether text seems to start with a transaction's list of operations. It looks
// only at the first two bytes, and accepts "[[", "[]", and "[" followed by white space.
func startsTransaction(text []byte) bool {
	if len(text) < 2 || text[0] != '[' {
		return false
	}
	return text[1] == '[' || text[1] == ']' || text[1] <= ' '
}

const jepsenOpTag = "#jepsen.history.Op"

// unsafeString returns a string that shares its memory with text.
func unsafeString(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

func (u *fastParser) peek() byte {
	if u.pos < len(u.text) {
		return u.text[u.pos]
	}
	return 0
}

// openCollection consumes the opening bracket of a list or a map. more reports whether an element follows. If
// the collection is empty, openCollection consumes the closing bracket too.
func (u *fastParser) openCollection(open, end byte) (more, ok bool) {
	if u.peek() != open {
		return false, false
	}
	u.pos++
	u.skipSpace()
	if u.peek() == end {
		u.pos++
		return false, true
	}
	return true, true
}

// skipSpace skips white space, which includes commas in EDN.
func (u *fastParser) skipSpace() {
	for u.pos < len(u.text) {
		switch c := u.text[u.pos]; {
		case c == '\n':
			u.line++
		case c == ' ', c == '\r', c == '\t', c == ',' && u.isEDN:
		default:
			return
		}
		u.pos++
	}
}

// nextElement consumes the separator or the closing bracket after an element. more reports whether another
// element follows.
func (u *fastParser) nextElement(end byte) (more, ok bool) {
	from := u.pos
	u.skipSpace()
	switch c := u.peek(); {
	case c == end:
		u.pos++
		return false, true
	case u.isEDN:
		return true, u.pos > from
	case c != ',':
		return false, false
	}
	u.pos++
	u.skipSpace()
	return true, u.peek() != end
}

// parseName reads the name of a field.
func (u *fastParser) parseName() (string, bool) {
	if u.isEDN {
		name, ok := u.parseKeyword()
		u.skipSpace()
		return strings.TrimPrefix(name, ":"), ok
	}
	name, ok := u.parseString()
	if u.peek() == ' ' {
		u.skipSpace()
	}
	if !ok || u.peek() != ':' {
		return "", false
	}
	u.pos++
	u.skipSpace()
	return name[1 : len(name)-1], true
}

// parseString reads a string without escapes, including its quotes.
func (u *fastParser) parseString() (string, bool) {
	if u.peek() != '"' {
		return "", false
	}
	for i := u.pos + 1; i < len(u.text); i++ {
		switch c := u.text[i]; {
		case c == '"':
			from := u.pos
			u.pos = i + 1
			return unsafeString(u.text[from:u.pos]), true
		case c < ' ' || c == '\\' || c >= 0x7f:
			return "", false
		}
	}
	return "", false
}

// parseKeyword reads a keyword of EDN, with its colon.
func (u *fastParser) parseKeyword() (string, bool) {
	token := u.readToken()
	return token, len(token) > 1 && token[0] == ':' && !strings.ContainsAny(token, "\\\"")
}

// readToken reads up to the next delimiter.
func (u *fastParser) readToken() string {
	from := u.pos
	for u.pos < len(u.text) && !endsToken[u.text[u.pos]] {
		u.pos++
	}
	return unsafeString(u.text[from:u.pos])
}

var endsToken = func() (ends [256]bool) {
	for c := range ends {
		ends[c] = c <= ' ' || c >= 0x7f || strings.IndexByte(",;()[]{}", byte(c)) >= 0
	}
	return ends
}()

// parseWord reads a string or a keyword and returns its name, or "" for null.
func (u *fastParser) parseWord() (string, bool) {
	switch c := u.peek(); {
	case c == ':' && u.isEDN:
		word, ok := u.parseKeyword()
		return strings.TrimPrefix(word, ":"), ok
	case c == '"':
		word, ok := u.parseString()
		return strings.Trim(word, `"`), ok && len(word) > 2
	case c == 'n':
		return "", u.parseNull()
	default:
		return "", false
	}
}

func (u *fastParser) parseNull() bool {
	token := u.readToken()
	if u.isEDN {
		return token == "nil"
	}
	return token == "null"
}

// parseInt reads a non-negative integer, such as an event's index or time.
func (u *fastParser) parseInt() (n int64, ok bool) {
	text, ok := u.parseDigits()
	for i := range len(text) {
		n = 10*n + int64(text[i]-'0')
	}
	return n, ok
}

// parseDigits reads a whole number that is not negative.
func (u *fastParser) parseDigits() (string, bool) {
	const limit = 18
	from := u.pos
	for u.pos < len(u.text) && u.text[u.pos]-'0' <= 9 {
		u.pos++
	}
	n := u.pos - from
	isMultiDigit := n > 1 && n <= limit && u.text[from] != '0'
	return unsafeString(u.text[from:u.pos]), n == 1 || isMultiDigit
}

// skipValid skips an irrelevant value, and reports whether it is well formed.
func (u *fastParser) skipValid() bool {
	from, line := u.pos, u.line
	if _, ok := u.parseDigits(); ok && endsToken[u.peek()] {
		return true
	}
	u.pos = from
	if _, ok := u.parseString(); ok {
		return true
	}
	u.pos = from
	if !u.skipValue() {
		return false
	}
	text := string(u.text[from:u.pos])
	if u.isEDN {
		_, err := form.NewReaderOf(text, line).Next()
		return err == nil
	}
	_, err := history.ParseValue([]byte(text))
	return err == nil
}

// skipValue finds the end of a value.
func (u *fastParser) skipValue() bool {
	from, depth := u.pos, 0
	for u.pos < len(u.text) {
		switch c := u.text[u.pos]; c {
		case '"':
			if !u.skipQuoted() {
				return false
			}
			continue
		case '[', '{', '(':
			depth++
		case ']', '}', ')':
			if depth == 0 {
				return u.pos > from
			}
			depth--
		case ' ', ',', '\n':
			if depth == 0 {
				return u.pos > from
			}
			if c == '\n' {
				u.line++
			}
		case '\\', ';':
			return false
		}
		u.pos++
	}
	return false
}

// skipQuoted skips a string, which may have escapes.
func (u *fastParser) skipQuoted() bool {
	for u.pos++; u.pos < len(u.text); u.pos++ {
		switch u.text[u.pos] {
		case '"':
			u.pos++
			return true
		case '\\':
			u.pos++
		case '\n':
			return false
		}
	}
	return false
}
