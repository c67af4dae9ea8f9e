package txnfiles

import (
	"slices"
	"strings"
	"unsafe"

	"senkei/history"
	"senkei/history/formats/edn/form"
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
func (p *fastParser) parseEvent(e *event) bool {
	*e = event{index: -1}
	if p.isEDN && strings.HasPrefix(unsafeString(p.text[p.pos:]), jepsenOpTag) {
		p.pos += len(jepsenOpTag)
	}
	p.names = p.names[:0]
	more, ok := p.openCollection('{', '}')
	for seen := 0; more && ok; more, ok = p.nextElement('}') {
		name, isName := p.parseName()
		field, isValue := p.parseField(name, e)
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
		mayBeClient := p.isEDN && e.Client != "nemesis" && e.typ != "info"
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
func (p *fastParser) parseField(name string, e *event) (bit int, ok bool) {
	switch name {
	case "index":
		const indexMax = 1 << 53
		e.index, ok = p.parseInt()
		return 1, ok && e.index <= indexMax
	case "type":
		e.typ, ok = p.parseWord()
		return 2, ok
	case "f":
		e.f, ok = p.parseWord()
		return 4, ok
	case "process":
		if c := p.peek(); '0' <= c && c <= '9' {
			e.Client, ok = p.parseDigits()
			return 8, ok
		}
		e.Client, ok = p.parseWord()
		e.isFromHarness = e.Client == "nemesis" || e.Client == "monitor"
		isPlainName := e.Client == "" || e.Client[0] > ':' // a string of digits may mean a number
		return 8, ok && isPlainName
	case "value":
		// Choose the parser by looking ahead. Trying parseTxnOps first and then falling back would not work,
		// because parseTxnOps may rewrite the text in place (see parseList).
		if !e.isFromHarness && startsTransaction(p.text[p.pos:]) {
			e.Ops, e.isTxn = p.parseTxnOps()
			return 16, e.isTxn
		}
		return 16, p.skipValid()
	case "time":
		e.time, ok = p.parseInt()
		return 32, ok
	}
	if slices.Contains(p.names, name) {
		return 0, false
	}
	p.names = append(p.names, name)
	isHarmless := fields.IsIrrelevant(name) || fields.KindOf(name) == fields.Server
	switch {
	case name == "error" || fields.IsErrorDetail(name):
		e.hasErrors = true
	case name == "timestamp" || name == "ts" || !isHarmless:
		e.hasUnknown = true
	}
	return 0, p.skipValid()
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

func (p *fastParser) peek() byte {
	if p.pos < len(p.text) {
		return p.text[p.pos]
	}
	return 0
}

// openCollection consumes the opening bracket of a list or a map. more reports whether an element follows. If
// the collection is empty, openCollection consumes the closing bracket too.
func (p *fastParser) openCollection(open, end byte) (more, ok bool) {
	if p.peek() != open {
		return false, false
	}
	p.pos++
	p.skipSpace()
	if p.peek() == end {
		p.pos++
		return false, true
	}
	return true, true
}

// skipSpace skips white space, which includes commas in EDN.
func (p *fastParser) skipSpace() {
	for p.pos < len(p.text) {
		switch c := p.text[p.pos]; {
		case c == '\n':
			p.line++
		case c == ' ', c == '\r', c == '\t', c == ',' && p.isEDN:
		default:
			return
		}
		p.pos++
	}
}

// nextElement consumes the separator or the closing bracket after an element. more reports whether another
// element follows.
func (p *fastParser) nextElement(end byte) (more, ok bool) {
	from := p.pos
	p.skipSpace()
	switch c := p.peek(); {
	case c == end:
		p.pos++
		return false, true
	case p.isEDN:
		return true, p.pos > from
	case c != ',':
		return false, false
	}
	p.pos++
	p.skipSpace()
	return true, p.peek() != end
}

// parseName reads the name of a field.
func (p *fastParser) parseName() (string, bool) {
	if p.isEDN {
		name, ok := p.parseKeyword()
		p.skipSpace()
		return strings.TrimPrefix(name, ":"), ok
	}
	name, ok := p.parseString()
	if p.peek() == ' ' {
		p.skipSpace()
	}
	if !ok || p.peek() != ':' {
		return "", false
	}
	p.pos++
	p.skipSpace()
	return name[1 : len(name)-1], true
}

// parseString reads a string without escapes, including its quotes.
func (p *fastParser) parseString() (string, bool) {
	if p.peek() != '"' {
		return "", false
	}
	for i := p.pos + 1; i < len(p.text); i++ {
		switch c := p.text[i]; {
		case c == '"':
			from := p.pos
			p.pos = i + 1
			return unsafeString(p.text[from:p.pos]), true
		case c < ' ' || c == '\\' || c >= 0x7f:
			return "", false
		}
	}
	return "", false
}

// parseKeyword reads a keyword of EDN, with its colon.
func (p *fastParser) parseKeyword() (string, bool) {
	token := p.readToken()
	return token, len(token) > 1 && token[0] == ':' && !strings.ContainsAny(token, "\\\"")
}

// readToken reads up to the next delimiter.
func (p *fastParser) readToken() string {
	from := p.pos
	for p.pos < len(p.text) && !endsToken[p.text[p.pos]] {
		p.pos++
	}
	return unsafeString(p.text[from:p.pos])
}

var endsToken = func() (ends [256]bool) {
	for c := range ends {
		ends[c] = c <= ' ' || c >= 0x7f || strings.IndexByte(",;()[]{}", byte(c)) >= 0
	}
	return ends
}()

// parseWord reads a string or a keyword and returns its name, or "" for null.
func (p *fastParser) parseWord() (string, bool) {
	switch c := p.peek(); {
	case c == ':' && p.isEDN:
		word, ok := p.parseKeyword()
		return strings.TrimPrefix(word, ":"), ok
	case c == '"':
		word, ok := p.parseString()
		return strings.Trim(word, `"`), ok && len(word) > 2
	case c == 'n':
		return "", p.parseNull()
	default:
		return "", false
	}
}

func (p *fastParser) parseNull() bool {
	token := p.readToken()
	if p.isEDN {
		return token == "nil"
	}
	return token == "null"
}

// parseInt reads a non-negative integer, such as an event's index or time.
func (p *fastParser) parseInt() (n int64, ok bool) {
	text, ok := p.parseDigits()
	for i := range len(text) {
		n = 10*n + int64(text[i]-'0')
	}
	return n, ok
}

// parseDigits reads a whole number that is not negative.
func (p *fastParser) parseDigits() (string, bool) {
	const limit = 18
	from := p.pos
	for p.pos < len(p.text) && p.text[p.pos]-'0' <= 9 {
		p.pos++
	}
	n := p.pos - from
	isMultiDigit := n > 1 && n <= limit && p.text[from] != '0'
	return unsafeString(p.text[from:p.pos]), n == 1 || isMultiDigit
}

// skipValid skips an irrelevant value, and reports whether it is well formed.
func (p *fastParser) skipValid() bool {
	from, line := p.pos, p.line
	if _, ok := p.parseDigits(); ok && endsToken[p.peek()] {
		return true
	}
	p.pos = from
	if _, ok := p.parseString(); ok {
		return true
	}
	p.pos = from
	if !p.skipValue() {
		return false
	}
	text := string(p.text[from:p.pos])
	if p.isEDN {
		_, err := form.NewReaderOf(text, line).Next()
		return err == nil
	}
	_, err := history.ParseValue([]byte(text))
	return err == nil
}

// skipValue finds the end of a value.
func (p *fastParser) skipValue() bool {
	from, depth := p.pos, 0
	for p.pos < len(p.text) {
		switch c := p.text[p.pos]; c {
		case '"':
			if !p.skipQuoted() {
				return false
			}
			continue
		case '[', '{', '(':
			depth++
		case ']', '}', ')':
			if depth == 0 {
				return p.pos > from
			}
			depth--
		case ' ', ',', '\n':
			if depth == 0 {
				return p.pos > from
			}
			if c == '\n' {
				p.line++
			}
		case '\\', ';':
			return false
		}
		p.pos++
	}
	return false
}

// skipQuoted skips a string, which may have escapes.
func (p *fastParser) skipQuoted() bool {
	for p.pos++; p.pos < len(p.text); p.pos++ {
		switch p.text[p.pos] {
		case '"':
			p.pos++
			return true
		case '\\':
			p.pos++
		case '\n':
			return false
		}
	}
	return false
}
