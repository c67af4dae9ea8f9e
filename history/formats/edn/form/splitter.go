package form

import (
	"errors"
	"strings"
)

// This file finds the places at which an EDN file can be cut into pieces for parallel parsing. It only tracks
// brackets and builds no forms. It must agree with Reader on where strings, comments and #<…> objects end, or
// it could cut an event in two.

var errTrailingData = errors.New("something follows the list of events; put all events into one list, or into none")

// Splitter implements history.Splitter for EDN. It finds the ends of top-level forms.
type Splitter struct {
	list, closed                 bool // the forms are in one list; that list has ended
	pos, end                     int
	depth                        int
	inString, escaped, inComment bool
	inObject                     bool // within #<…>, see endsObject
	prefixed                     int  // number of upcoming forms that follow ^ or #_, and so are not events
}

// Begin detects whether a list encloses all events. It overwrites the list's opening bracket with a space.
func (s *Splitter) Begin(text []byte) {
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case ' ', '\t', '\r', '\n', ',':
		case ';':
			for i < len(text) && text[i] != '\n' {
				i++
			}
		case '[', '(':
			text[i], s.list = ' ', true
			return
		default:
			return
		}
	}
}

// Open reports whether an enclosing list has been opened but not closed.
func (s *Splitter) Open() bool { return s.list && !s.closed }

// isSyntaxByte marks the bytes that Split must look at outside strings and comments, such as brackets and
// quotes.
var isSyntaxByte = [256]bool{'\\': true, '"': true, ';': true, '{': true, '[': true, '(': true, ']': true, ')': true,
	'}': true, '^': true, '_': true, '<': true}

// Split returns in "end" the offset just after the last complete top-level collection in text, or 0 if
// there is none. On an error, "at" is the offset of the problem.
func (s *Splitter) Split(text []byte) (end, at int, err error) {
	for ; s.pos < len(text); s.pos++ {
		inLiteral := s.escaped || s.inString || s.inObject
		if !inLiteral && !s.inComment {
			s.pos = nextSyntaxByte(text, s.pos)
			if s.pos == len(text) {
				break
			}
		}
		c := text[s.pos]
		switch {
		case s.inComment:
			s.inComment = c != '\n'
		case s.inObject && c == '>' && s.pos+1 == len(text):
			return s.takeEnd(), s.pos, nil // the next byte decides whether the object ends
		case s.inObject:
			s.inObject = c != '>' || !endsObject(text[s.pos-1], text[s.pos+1])
		case s.escaped:
			s.escaped = false
		case c == '\\':
			s.escaped = true
		case c == '"':
			s.inString = !s.inString
		case s.inString:
		case c == ';':
			s.inComment = true
		case c == '{' || c == '[' || c == '(':
			if s.closed {
				return 0, s.pos, errTrailingData
			}
			s.depth++
		case s.closesEnclosingList(c):
			text[s.pos], s.closed = ' ', true
		case c == '}' || c == ']' || c == ')':
			s.depth = max(0, s.depth-1)
			if s.depth == 0 && s.prefixed > 0 {
				s.prefixed--
			} else if s.depth == 0 {
				s.end = s.pos + 1
			}
		case c == '<':
			s.inObject = s.followsHash(text)
		case s.depth == 0 && c == '^': // metadata
			s.prefixed++
		case s.depth == 0 && c == '_' && s.followsHash(text): // a discarded form
			s.prefixed++
		}
	}
	return s.takeEnd(), s.pos, nil
}

// closesEnclosingList reports whether c is the closing bracket of the outer list, in a file whose events are
// all wrapped in one list.
func (s *Splitter) closesEnclosingList(c byte) bool {
	closesList := c == ']' || c == ')'
	return closesList && s.depth == 0 && s.Open()
}

// followsHash reports whether the current byte comes directly after a #.
func (s *Splitter) followsHash(text []byte) bool { return s.pos > 0 && text[s.pos-1] == '#' }

// takeEnd returns the offset just after the last complete top-level collection that Split has found, and resets
// the Splitter for the text after that offset. If no collection is complete yet, it returns 0 and resets nothing.
func (s *Splitter) takeEnd() (end int) {
	end = s.end
	if end > 0 {
		// The caller will remove text[:end] and call Split on the rest, so the scan must start afresh.
		*s = Splitter{list: s.list, closed: s.closed}
	}
	return end
}

// endsObject reports whether a '>' ends a #<…> form. Clojure prints such a form for an object that has no
// data notation. The decision depends on the bytes before and after the '>', because the form may also
// contain a '>' in the middle:
//
//	#<IOException java.io.IOException: "x" -> y>
func endsObject(before, next byte) bool {
	return before != '-' && before != '=' && strings.IndexByte(" \t\r\n,)]}", next) >= 0
}

// nextSyntaxByte skips ahead to the next bracket, quote or other byte that Split must look at. It starts at
// text[at], and returns that byte's index in text, or len(text) if there is none.
//
// This loop must be fast, because it sees most of the file, and a single goroutine splits the input for all
// workers.
func nextSyntaxByte(text []byte, at int) int {
	for at < len(text) && !isSyntaxByte[text[at]] {
		at++
	}
	return at
}
