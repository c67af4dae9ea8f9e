package form

import (
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"senkei/history"
)

const maxDepth = 64

// A Reader parses successive forms from a string. The returned forms share memory with the input.
//
// Some histories are printed as one list that encloses all events. A Reader created by [NewReader] unwraps
// such a list: if the first form is a list or a vector, the Reader returns its elements one by one. No form
// may then follow the list. A Reader created by [NewReaderOf] never unwraps a list.
type Reader struct {
	// Items is the buffer that holds the elements of nested collections. The caller may empty it to reuse the
	// memory, but that invalidates all forms read so far.
	Items []Form

	text         string
	isUTF8       bool // all of the text is UTF-8
	pos          int
	line         int
	open         []Form // stack of the elements of unfinished collections
	inCollection bool   // inside a collection

	started    bool // the first form, or the enclosing list, has begun
	listCloser byte // closing bracket of the enclosing list; 0 if there is none
	listLine   int  // line of that list
	listEnded  bool // that list has ended
}

// NewReader returns a Reader for text.
func NewReader(text string) *Reader {
	return &Reader{text: text, isUTF8: utf8.ValidString(text), line: 1}
}

// NewReaderOf returns a Reader for text that is an excerpt of a file. line is the file's line number for the
// first line of the excerpt, so that forms and errors get the right line numbers.
//
// If the text begins with a list, the Reader returns that list as one value. (A Reader from NewReader would return
// the list's elements one by one.)
func NewReaderOf(text string, line int) *Reader {
	return &Reader{text: text, isUTF8: utf8.ValidString(text), line: line, started: true}
}

// Next returns the next top-level EDN value, or io.EOF after the last one.
//
// The Reader reuses memory. If the result is a collection, its slice of elements is valid only until the next
// call of Next. Collections nested inside it last longer: they stay valid until the caller empties the Reader's
// buffer, Reader.Items.
//
// Malformed input gives a *history.LineError, which is wrapped in a *Cut if the input is truncated. The Reader
// must not be used after an error.
func (r *Reader) Next() (Form, error) {
	for {
		c, err := r.skipSpace(0)
		switch {
		case err == io.EOF && r.listCloser != 0 && !r.listEnded:
			return Form{}, &Cut{r.errorf("the file ends within the list that began on line %d; "+
				"it is incomplete: end it with %c if nothing is missing", r.listLine, r.listCloser), r.line}
		case err != nil:
			return Form{}, err
		case r.listEnded:
			return Form{}, r.errorf("something follows the list that began on line %d; "+
				"put all events into one list, or into none", r.listLine)
		case !r.started && opensList(c):
			r.listCloser, r.listLine = closingBracket(c), r.line
		case r.listCloser != 0 && c == r.listCloser:
			r.listEnded = true
		default:
			r.started = true
			var f Form
			err := r.parseForm(&f, c, 0)
			return f, err
		}
		r.pos++
		r.started = true
	}
}

func (r *Reader) errorf(format string, args ...any) error {
	return history.NewLineError(r.line, format, args...)
}

func opensList(c byte) bool { return c == '[' || c == '(' }

// closingBracket returns the bracket that closes the given opening bracket.
func closingBracket(open byte) byte {
	if open == '(' {
		return ')'
	}
	return open + 2 // in ASCII, ']' is '['+2 and '}' is '{'+2
}

// consume advances the Reader to the offset "end", and returns the text that it skipped over.
func (r *Reader) consume(end int) string {
	text := r.text[r.pos:end]
	r.line += strings.Count(text, "\n")
	r.pos = end
	return text
}

// skipSpace consumes white space, commas, comments and discarded forms, and peeks at the next byte.
func (r *Reader) skipSpace(depth int) (byte, error) {
	if depth > maxDepth {
		return 0, r.errorf("nested more than %d deep; flatten it", maxDepth)
	}
	for r.pos < len(r.text) {
		switch c := r.text[r.pos]; {
		case c == ' ', c == ',', c == '\t', c == '\r':
			r.pos++
		case c == '\n':
			r.pos++
			r.line++
		case c == ';':
			for r.pos < len(r.text) && r.text[r.pos] != '\n' {
				r.pos++
			}
		case c == '#' && strings.HasPrefix(r.text[r.pos:], "#_"):
			r.pos += 2
			if err := r.parseNext(&Form{}, depth+1); err != nil {
				return 0, err
			}
		default:
			return c, nil
		}
	}
	return 0, io.EOF
}

// parseNext parses the next form into f, which must be zero.
func (r *Reader) parseNext(f *Form, depth int) error {
	c, err := r.skipSpace(depth)
	if err != nil {
		return r.wrapEOF(err, "a form", r.line)
	}
	return r.parseForm(f, c, depth)
}

// parseForm parses the form at the current position, whose first byte is c.
func (r *Reader) parseForm(f *Form, c byte, depth int) (err error) {
	f.Line = r.line
	switch c {
	case '{':
		f.Kind = Map
		return r.parseCollection(f, depth)
	case '[', '(':
		f.Kind = List
		return r.parseCollection(f, depth)
	case ']', ')', '}':
		return r.errorf("%c closes nothing; remove it, or add what it closes", c)
	case '"':
		f.Kind = Text
		f.Text, err = r.parseString()
		return err
	case '#':
		return r.parseDispatch(f, depth)
	case '^': // metadata is discarded
		r.pos++
		if err := r.parseNext(&Form{}, depth+1); err != nil {
			return err
		}
		return r.parseNext(f, depth+1)
	}
	f.Text, err = r.readToken()
	if err != nil {
		return err
	}
	if !f.classifyAtom() && strings.Trim(f.Text, "'`~@") == "" { // a quote, unquote or deref prefix
		return r.parseMacro(f, depth)
	}
	return nil
}

// parseMacro parses the form that follows a Clojure prefix such as ' or @. On entry, f.Text holds the prefix.
// The result has the kind Other, and its Text is the prefix followed by the text of the form.
func (r *Reader) parseMacro(f *Form, depth int) error {
	var inner Form
	err := r.parseNext(&inner, depth+1)
	text := inner.String()
	if inner.Kind == List { // Form.String writes square brackets, so restore the parentheses
		text = "(" + text[1:len(text)-1] + ")"
	}
	f.Kind, f.Text = Other, f.Text+text
	return err
}

// Cut is the error for truncated input. Its Line field is the line on which the incomplete form began.
type Cut struct {
	error
	Line int
}

// Unwrap returns the *history.LineError.
func (c *Cut) Unwrap() error { return c.error }

// wrapEOF converts io.EOF to a *Cut error, and returns other errors unchanged. "what" names the unfinished
// construct for the message, as in "a form", and line is the line on which it began.
func (r *Reader) wrapEOF(err error, what string, line int) error {
	if err != io.EOF {
		return err
	}
	r.consume(len(r.text))
	return &Cut{r.errorf("the file ends within %s that began on line %d; complete it", what, line), line}
}

// parseCollection parses a list, set or map, starting at its opening bracket.
func (r *Reader) parseCollection(f *Form, depth int) error {
	closer := closingBracket(r.text[r.pos])
	openLen, itemsLen := len(r.open), len(r.Items) // the sizes of both buffers before this collection
	isTop := !r.inCollection
	r.inCollection = true
	r.pos++
	begin := r.pos
	count := 0
	isLong := false
	var keywords keywordSet // detects duplicate keys in a long map
	var item Form           // declared outside the loop to avoid an allocation per element
	for ; ; count++ {
		c, err := r.skipSpace(depth)
		if err != nil {
			return r.wrapEOF(err, f.Kind.String(), f.Line)
		}
		if c == closer {
			break
		}
		item = Form{}
		if err := r.parseForm(&item, c, depth+1); err != nil {
			return err
		}
		if count == f.Kind.maxItems() {
			return r.errorf("%s that began on line %d has more than %d elements; divide it",
				f.Kind, f.Line, history.ListItemsMax)
		}
		r.open = append(r.open, item)
		// To save memory, we discard the parsed elements of a large collection, and keep only its source text.
		// A top-level map is exempt. Such a map is an event of the history, and callers expect to find an
		// event's fields in Form.Items.
		isEvent := isTop && f.Kind == Map
		isLong = r.pos-begin > longBytes && !isEvent
		if isLong && f.Kind == Map {
			unseen := r.open[openLen:]
			keywords.addKeys(unseen, count+1-len(unseen))
		}
		if isLong {
			r.open, r.Items = r.open[:openLen], r.Items[:min(itemsLen, len(r.Items))]
		}
	}
	r.pos++
	r.inCollection = !isTop
	if f.Kind == Map && count%2 != 0 {
		return r.errorf("the map that began on line %d has a key without a value; add it", f.Line)
	}
	if keywords.hasDuplicate {
		return r.duplicateError(f, keywords.duplicate)
	}
	if isLong {
		f.count, f.Text = int32(count), r.text[begin:r.pos]
		return nil
	}
	f.Items = r.open[openLen:]
	r.open = r.open[:openLen]
	if !isTop {
		f.Items = r.storeItems(f.Items)
	}
	if f.Kind != Map {
		return nil
	}
	if key, twice := f.duplicateKeyword(); twice {
		return r.duplicateError(f, key)
	}
	return nil
}

func (r *Reader) duplicateError(f *Form, keyword string) error {
	return r.errorf("the map that began on line %d has :%s twice; remove one", f.Line, keyword)
}

// minItemsCap is the minimum capacity of the Items buffer.
const minItemsCap = 1 << 10

// storeItems copies the elements of a nested collection into the shared buffer r.Items, and returns the copy.
func (r *Reader) storeItems(items []Form) []Form {
	if cap(r.Items)-len(r.Items) < len(items) {
		r.Items = make([]Form, 0, max(minItemsCap, len(items), 2*cap(r.Items)))
	}
	begin := len(r.Items)
	r.Items = append(r.Items, items...)
	return r.Items[begin:len(r.Items):len(r.Items)]
}

// parseDispatch parses a form that starts with #.
func (r *Reader) parseDispatch(f *Form, depth int) error {
	rest := r.text[r.pos:]
	if rest == "#" {
		return r.wrapEOF(io.EOF, "a form", f.Line)
	}
	f.Kind = Other
	var err error
	switch rest[1] {
	case '{':
		r.pos++
		f.Kind = Set
		return r.parseCollection(f, depth)
	case '"': // a Clojure regular expression, in which a backslash escapes the next byte
		end := 2
		for end < len(rest) && rest[end] != '"' {
			if rest[end] == '\\' {
				end++
			}
			end++
		}
		if end >= len(rest) {
			return r.wrapEOF(io.EOF, "a regular expression", f.Line)
		}
		f.Text = r.consume(r.pos + end + 1)
		return nil
	case '(': // a function
		r.pos++
		f.Text = "#"
		return r.parseMacro(f, depth)
	case '<': // an object that cannot be written as data, see endsObject
		for end := 2; end < len(rest); end++ {
			if rest[end] != '>' {
				continue
			}
			if end+1 == len(rest) || endsObject(rest[end-1], rest[end+1]) {
				f.Text = strings.ToValidUTF8(r.consume(r.pos+end+1), string(utf8.RuneError))
				return nil
			}
		}
		return r.wrapEOF(io.EOF, "an object", f.Line)
	case '\'', '#': // a Clojure var such as #'x, or a value such as ##NaN
		f.Text, err = r.readToken()
		return err
	}
	r.pos++
	f.Text, err = r.readToken()
	if err != nil {
		return err
	}
	if f.Text == "" {
		f.Text = "#"
		return nil
	}
	f.Kind = Tagged
	f.Items = make([]Form, 1)
	return r.parseNext(&f.Items[0], depth+1)
}

// parseString parses a string, starting at its opening quote.
func (r *Reader) parseString() (string, error) {
	line, from := r.line, r.pos+1
	var before []byte // the content that precedes r.text[from], with escapes decoded
	for r.pos++; r.pos < len(r.text); r.pos++ {
		switch r.text[r.pos] {
		case '"':
			text := r.text[from:r.pos]
			if before != nil {
				text = string(append(before, text...))
			}
			if !r.isUTF8 && !utf8.ValidString(text) {
				return "", r.errorf("the string that began on line %d is not valid UTF-8; save the file as UTF-8", line)
			}
			r.pos++
			return text, nil
		case '\n':
			r.line++
		case '\\':
			before = append(before, r.text[from:r.pos]...)
			letter, err := r.parseEscape()
			if err != nil {
				return "", r.wrapEOF(err, "a string", line)
			}
			before, from = utf8.AppendRune(before, letter), r.pos+1
		}
	}
	return "", r.wrapEOF(io.EOF, "a string", line)
}

// parseEscape decodes the escape sequence at the current position, and stops on its last byte.
func (r *Reader) parseEscape() (rune, error) {
	r.pos++
	if r.pos == len(r.text) {
		return 0, io.EOF
	}
	c := r.text[r.pos]
	if i := strings.IndexByte(`trnbf\"'`, c); i >= 0 {
		return rune("\t\r\n\b\f\\\"'"[i]), nil
	}
	if c != 'u' {
		return 0, r.errorf("\\%c in a string means nothing; write \\\\ for a backslash", c)
	}
	letter, err := r.parseHex()
	if err != nil || !utf16.IsSurrogate(letter) {
		return letter, err
	}
	// A character above U+FFFF is written as a surrogate pair.
	second := rune(0)
	if strings.HasPrefix(r.text[r.pos+1:], `\u`) {
		r.pos += len(`\u`)
		second, err = r.parseHex()
		if err != nil {
			return 0, err
		}
	}
	letter = utf16.DecodeRune(letter, second)
	if letter == utf8.RuneError {
		return 0, r.errorf("a string has half a surrogate pair; write the character itself")
	}
	return letter, nil
}

// parseHex parses the four hexadecimal digits after \u.
func (r *Reader) parseHex() (rune, error) {
	from := r.pos + 1
	if from+4 > len(r.text) {
		return 0, io.EOF
	}
	r.pos += 4
	code, err := strconv.ParseUint(r.text[from:from+4], 16, 16)
	if err != nil {
		return 0, r.errorf("\\u%s in a string is not a character; write four hexadecimal digits", r.text[from:from+4])
	}
	return rune(code), nil
}

// endsToken marks the bytes that end a token.
var endsToken = func() (ends [256]bool) {
	for _, c := range []byte(" \t\r\n,;\"()[]{}") {
		ends[c] = true
	}
	return ends
}()

// readToken reads up to the next delimiter.
func (r *Reader) readToken() (string, error) {
	end := r.pos
	if r.text[end] == '\\' { // a character literal such as \( may contain a delimiter
		end = min(end+2, len(r.text))
	}
	for end < len(r.text) && !endsToken[r.text[end]] {
		end++
	}
	token := r.text[r.pos:end]
	r.pos = end
	if !r.isUTF8 && !utf8.ValidString(token) {
		return "", r.errorf("not valid UTF-8; save the file as UTF-8")
	}
	return token, nil
}

var numberPattern = regexp.MustCompile(`^[+-]?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?[NM]?$`)

// classifyAtom classifies the token in f.Text. It returns false if the kind is Other.
func (f *Form) classifyAtom() bool {
	switch token := f.Text; {
	case len(token) > 1 && token[0] == ':':
		f.Kind, f.Text = Keyword, token[1:]
	case history.IsWhole(token):
		f.Kind = Number
	case token == "nil":
		f.Text = ""
	case token == "true", token == "false":
		f.Kind = Bool
	case numberPattern.MatchString(token):
		f.Kind, f.Text = Number, strings.Trim(token, "+NM")
	default:
		f.Kind = Other
	}
	return f.Kind != Other
}
