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

const nestingMax = 64

// Reader reads the forms of a text, one after another. Where the whole text is one list or vector,
// as a history printed at once is, it reads the forms in that. What it returns holds parts of the text.
type Reader struct {
	// Items is the buffer for the elements of inner collections. Emptying it invalidates all forms
	// read so far.
	Items []Form

	text  string
	valid bool // all of the text is UTF-8
	at    int
	line  int
	open  []Form // elements of the collections that have not ended
	inner bool   // there is such a collection

	read  bool
	ends  byte // ends the list around all forms; 0 where there is none
	began int  // line of that list
	ended bool // that list has ended
}

// NewReader returns a Reader of a text.
func NewReader(text string) *Reader {
	return &Reader{text: text, valid: utf8.ValidString(text), line: 1}
}

// NewReaderOf returns a Reader of a text whose first line has this number, and in which a list
// is a form, and none around all forms.
func NewReaderOf(text string, line int) *Reader {
	return &Reader{text: text, valid: utf8.ValidString(text), line: line, read: true}
}

// Parse returns the first form of a text.
func Parse(text string) (Form, error) { return NewReaderOf(text, 1).Next() }

// Next returns the next form, and io.EOF behind the last one. The Items of the form are valid until
// the next call, theirs until r.Items is emptied. What is wrong with the text is a
// *history.LineError, and the Reader is of no more use after it.
func (r *Reader) Next() (Form, error) {
	for {
		c, err := r.skip(0)
		switch {
		case err == io.EOF && r.ends != 0 && !r.ended:
			return Form{}, &Cut{r.wrong("the file ends within the list that began on line %d; it is incomplete: end it with %c if nothing is missing", r.began, r.ends), r.line}
		case err != nil:
			return Form{}, err
		case r.ended:
			return Form{}, r.wrong("something follows the list that began on line %d; put all events into one list, or into none", r.began)
		case !r.read && (c == '[' || c == '('):
			r.ends, r.began = closing(c), r.line
		case r.ends != 0 && c == r.ends:
			r.ended = true
		default:
			r.read = true
			var f Form
			err := r.form(&f, c, 0)
			return f, err
		}
		r.at++
		r.read = true
	}
}

func (r *Reader) wrong(format string, args ...any) error {
	return history.Wrong(r.line, format, args...)
}

// closing returns the bracket that closes what another one opens.
func closing(open byte) byte {
	if open == '(' {
		return ')'
	}
	return open + 2
}

// take consumes the text up to a position.
func (r *Reader) take(end int) string {
	text := r.text[r.at:end]
	r.line += strings.Count(text, "\n")
	r.at = end
	return text
}

// skip consumes blanks, commas, comments and discarded forms, and shows the next byte.
func (r *Reader) skip(depth int) (byte, error) {
	if depth > nestingMax {
		return 0, r.wrong("nested more than %d deep; flatten it", nestingMax)
	}
	for r.at < len(r.text) {
		switch c := r.text[r.at]; {
		case c == ' ', c == ',', c == '\t', c == '\r':
			r.at++
		case c == '\n':
			r.at++
			r.line++
		case c == ';':
			for r.at < len(r.text) && r.text[r.at] != '\n' {
				r.at++
			}
		case c == '#' && strings.HasPrefix(r.text[r.at:], "#_"):
			r.at += 2
			if err := r.next(&Form{}, depth+1); err != nil {
				return 0, err
			}
		default:
			return c, nil
		}
	}
	return 0, io.EOF
}

// next reads the form that begins behind blanks into f, which is empty.
func (r *Reader) next(f *Form, depth int) error {
	c, err := r.skip(depth)
	if err != nil {
		return r.torn(err, "a form", r.line)
	}
	return r.form(f, c, depth)
}

// form reads the form that begins with c, where the reader stands.
func (r *Reader) form(f *Form, c byte, depth int) (err error) {
	f.Line = r.line
	switch c {
	case '{':
		f.Kind = Map
		return r.collection(f, depth)
	case '[', '(':
		f.Kind = List
		return r.collection(f, depth)
	case ']', ')', '}':
		return r.wrong("%c closes nothing; remove it, or add what it closes", c)
	case '"':
		f.Kind = Text
		f.Text, err = r.quoted()
		return err
	case '#':
		return r.dispatch(f, depth)
	case '^': // metadata belongs to no value
		r.at++
		if err := r.next(&Form{}, depth+1); err != nil {
			return err
		}
		return r.next(f, depth+1)
	}
	if f.Text, err = r.token(); err != nil {
		return err
	}
	if !f.atom() && strings.Trim(f.Text, "'`~@") == "" { // a form that is quoted or asked for its value
		return r.macro(f, depth)
	}
	return nil
}

// macro reads a form behind the sign in f that makes it code, which means nothing in data.
func (r *Reader) macro(f *Form, depth int) error {
	var inner Form
	err := r.next(&inner, depth+1)
	text := inner.String()
	if inner.Kind == List { // which String writes as a vector
		text = "(" + text[1:len(text)-1] + ")"
	}
	f.Kind, f.Text = Other, f.Text+text
	return err
}

// Cut is the error of a file that ends too early, within what began on a line.
type Cut struct {
	error
	Line int
}

// Unwrap returns the *history.LineError.
func (c *Cut) Unwrap() error { return c.error }

// torn says in what a file ends that ends too early.
func (r *Reader) torn(err error, what string, line int) error {
	if err != io.EOF {
		return err
	}
	r.take(len(r.text))
	return &Cut{r.wrong("the file ends within %s that began on line %d; complete it", what, line), line}
}

// collection reads what has brackets; the reader stands at the opening one.
func (r *Reader) collection(f *Form, depth int) error {
	ends, from, kept := closing(r.text[r.at]), len(r.open), len(r.Items)
	isTop := !r.inner
	r.inner = true
	r.at++
	begin, count, isLong := r.at, 0, false
	var item Form // outside the loop, or each one would be an allocation
	for ; ; count++ {
		c, err := r.skip(depth)
		if err != nil {
			return r.torn(err, f.Kind.String(), f.Line)
		}
		if c == ends {
			break
		}
		item = Form{}
		if err := r.form(&item, c, depth+1); err != nil {
			return err
		}
		if count == f.Kind.itemsMax() {
			return r.wrong("%s that began on line %d has more than %d elements; divide it", f.Kind, f.Line, history.ListItemsMax)
		}
		r.open = append(r.open, item)
		// A map at the top is an event, and has its elements however long it is.
		if isLong = r.at-begin > longBytes && (!isTop || f.Kind != Map); isLong {
			r.open, r.Items = r.open[:from], r.Items[:min(kept, len(r.Items))]
		}
	}
	r.at++
	r.inner = !isTop
	if f.Kind == Map && count%2 != 0 {
		return r.wrong("the map that began on line %d has a key without a value; add it", f.Line)
	}
	if isLong {
		f.count, f.Text = int32(count), r.text[begin:r.at]
		return nil
	}
	f.Items = r.open[from:]
	if r.open = r.open[:from]; !isTop {
		f.Items = r.keep(f.Items)
	}
	if f.Kind != Map {
		return nil
	}
	if key, twice := f.repeated(); twice {
		return r.wrong("the map that began on line %d has :%s twice; remove one", f.Line, key)
	}
	return nil
}

// roomForItems is how many forms get their room at once, at least.
const roomForItems = 1 << 10

// keep copies the elements of an inner collection.
func (r *Reader) keep(items []Form) []Form {
	if cap(r.Items)-len(r.Items) < len(items) {
		r.Items = make([]Form, 0, max(roomForItems, len(items), 2*cap(r.Items)))
	}
	begin := len(r.Items)
	r.Items = append(r.Items, items...)
	return r.Items[begin:len(r.Items):len(r.Items)]
}

// dispatch reads what a # begins.
func (r *Reader) dispatch(f *Form, depth int) error {
	rest := r.text[r.at:]
	if rest == "#" {
		return r.torn(io.EOF, "a form", f.Line)
	}
	f.Kind = Other
	var err error
	switch rest[1] {
	case '{':
		r.at++
		f.Kind = Set
		return r.collection(f, depth)
	case '"': // a regular expression of Clojure, in which a backslash means what follows it
		end := 2
		for end < len(rest) && rest[end] != '"' {
			if rest[end] == '\\' {
				end++
			}
			end++
		}
		if end >= len(rest) {
			return r.torn(io.EOF, "a regular expression", f.Line)
		}
		f.Text = r.take(r.at + end + 1)
		return nil
	case '(': // a function
		r.at++
		f.Text = "#"
		return r.macro(f, depth)
	case '<': // an object that cannot be written as data, see endsObject
		for end := 2; end < len(rest); end++ {
			if rest[end] == '>' && (end+1 == len(rest) || endsObject(rest[end-1], rest[end+1])) {
				f.Text = strings.ToValidUTF8(r.take(r.at+end+1), string(utf8.RuneError))
				return nil
			}
		}
		return r.torn(io.EOF, "an object", f.Line)
	case '\'', '#': // a variable of Clojure, and ##NaN
		f.Text, err = r.token()
		return err
	}
	r.at++
	if f.Text, err = r.token(); err != nil {
		return err
	}
	if f.Text == "" {
		f.Text = "#"
		return nil
	}
	f.Kind = Tagged
	f.Items = make([]Form, 1)
	return r.next(&f.Items[0], depth+1)
}

// quoted reads a string; the reader stands at its opening quote.
func (r *Reader) quoted() (string, error) {
	line, from := r.line, r.at+1
	var before []byte // what stands before from, without its escapes
	for r.at++; r.at < len(r.text); r.at++ {
		switch r.text[r.at] {
		case '"':
			text := r.text[from:r.at]
			if before != nil {
				text = string(append(before, text...))
			}
			if !r.valid && !utf8.ValidString(text) {
				return "", r.wrong("the string that began on line %d is not valid UTF-8; save the file as UTF-8", line)
			}
			r.at++
			return text, nil
		case '\n':
			r.line++
		case '\\':
			before = append(before, r.text[from:r.at]...)
			letter, err := r.escape()
			if err != nil {
				return "", r.torn(err, "a string", line)
			}
			before, from = utf8.AppendRune(before, letter), r.at+1
		}
	}
	return "", r.torn(io.EOF, "a string", line)
}

// escape returns the letter that an escape means. The reader stands at its first byte, and then at
// its last one.
func (r *Reader) escape() (rune, error) {
	if r.at++; r.at == len(r.text) {
		return 0, io.EOF
	}
	c := r.text[r.at]
	if i := strings.IndexByte(`trnbf\"'`, c); i >= 0 {
		return rune("\t\r\n\b\f\\\"'"[i]), nil
	}
	if c != 'u' {
		return 0, r.wrong("\\%c in a string means nothing; write \\\\ for a backslash", c)
	}
	letter, err := r.code()
	if err != nil || !utf16.IsSurrogate(letter) {
		return letter, err
	}
	// A letter beyond 16 bits is written as two codes.
	second := rune(0)
	if strings.HasPrefix(r.text[r.at+1:], `\u`) {
		r.at += len(`\u`)
		if second, err = r.code(); err != nil {
			return 0, err
		}
	}
	if letter = utf16.DecodeRune(letter, second); letter == utf8.RuneError {
		return 0, r.wrong("a string has half a letter; write the letter itself")
	}
	return letter, nil
}

// code reads four hexadecimal digits behind a u.
func (r *Reader) code() (rune, error) {
	from := r.at + 1
	if from+4 > len(r.text) {
		return 0, io.EOF
	}
	r.at += 4
	code, err := strconv.ParseUint(r.text[from:from+4], 16, 16)
	if err != nil {
		return 0, r.wrong("\\u%s in a string is not a character; write four hexadecimal digits", r.text[from:from+4])
	}
	return rune(code), nil
}

// isEnd are the bytes that end a token.
var isEnd = func() (ends [256]bool) {
	for _, c := range []byte(" \t\r\n,;\"()[]{}") {
		ends[c] = true
	}
	return ends
}()

// token reads up to a blank or a bracket.
func (r *Reader) token() (string, error) {
	end := r.at
	if r.text[end] == '\\' { // the letter of a character such as \( may be a bracket
		end = min(end+2, len(r.text))
	}
	for end < len(r.text) && !isEnd[r.text[end]] {
		end++
	}
	token := r.text[r.at:end]
	r.at = end
	if !r.valid && !utf8.ValidString(token) {
		return "", r.wrong("not valid UTF-8; save the file as UTF-8")
	}
	return token, nil
}

var number = regexp.MustCompile(`^[+-]?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?[NM]?$`)

// atom says what the token in f is, and returns false for a symbol and the like.
func (f *Form) atom() bool {
	switch token := f.Text; {
	case len(token) > 1 && token[0] == ':':
		f.Kind, f.Text = Keyword, token[1:]
	case history.IsWhole(token):
		f.Kind = Number
	case token == "nil":
		f.Text = ""
	case token == "true", token == "false":
		f.Kind = Bool
	case number.MatchString(token):
		f.Kind, f.Text = Number, strings.Trim(token, "+NM")
	default:
		f.Kind = Other
	}
	return f.Kind != Other
}
