package jsonevent

import (
	"bytes"
	"errors"

	"senkei/history/internal/jsonscan"
)

var newline = []byte("\n")

// A Splitter finds the boundaries between JSON events. It implements history.Splitter.
type Splitter struct {
	lines  bool // there is one event per line
	array  bool // the events are in one array
	closed bool // that array has ended

	// These fields let the scan method resume where it stopped. They are unused if the file has one event
	// per line.
	at      int  // offset of the next byte to scan
	end     int  // end of the last complete event
	depth   int  // number of open brackets and braces
	quoted  bool // inside a string
	escaped bool // after a backslash in a string
}

// OnePerLine reports whether the file has one event per line. It is valid after Begin.
func (s *Splitter) OnePerLine() bool { return s.lines }

// Begin detects whether the file has one event per line, or an array of events. It overwrites the array's opening
// bracket with a space.
func (s *Splitter) Begin(text []byte) {
	whole := jsonscan.Scanner{Text: text}
	first, err := whole.Peek()
	if err == nil && first == '[' {
		text[whole.Pos] = ' '
		s.array = true
		return
	}
	line, _, more := bytes.Cut(text[whole.Pos:], newline)
	one := jsonscan.Scanner{Text: line}
	_, err = one.Skip(0)
	s.lines = !more || !errors.Is(err, jsonscan.ErrTruncated)
}

// Open reports whether the events are in an array whose closing bracket has not been seen yet.
func (s *Splitter) Open() bool { return s.array && !s.closed }

// Split finds where text can be cut between two events. "end" is the offset just past the last complete event.
//
// If no event is complete yet, "end" is 0. The caller must then append more input to the same text, and call
// Split again. If the text is malformed, Split returns an error, and errOffset says where the problem is.
func (s *Splitter) Split(text []byte) (end, errOffset int, err error) {
	if s.lines {
		return bytes.LastIndexByte(text, '\n') + 1, 0, nil
	}
	end, err = s.scan(text)
	if end > 0 { // the remainder starts the next piece
		*s = Splitter{array: s.array, closed: s.closed}
	}
	return end, s.at, err
}

// scan advances through text and returns the end of the last complete event.
func (s *Splitter) scan(text []byte) (end int, err error) {
	for ; s.at < len(text); s.at++ {
		switch c := text[s.at]; {
		case s.escaped:
			s.escaped = false
		case s.quoted:
			s.escaped = c == '\\'
			s.quoted = c != '"'
		case c == '"':
			s.quoted = true
		case c == '{' || c == '[':
			if s.closed {
				return 0, errors.New("something follows the list of events; put all events into one list, or into none")
			}
			s.depth++
		case c == ']' && s.depth == 0 && s.array:
			text[s.at] = ' '
			s.closed = true
		case c == '}' || c == ']':
			s.depth--
			if s.depth == 0 {
				s.end = s.at + 1
			}
		}
	}
	return s.end, nil
}

// CutLine splits off the first line, without its surrounding white space.
func CutLine(text []byte) (line, rest []byte) {
	line, rest, _ = bytes.Cut(text, newline)
	return bytes.TrimSpace(line), rest
}

// CutValue splits off the first JSON value of text. It skips any commas and white space before the value.
// skippedLines is the number of newlines that it skipped.
//
// If the value is malformed, CutValue returns all the remaining text as the value.
func CutValue(text []byte) (value, rest []byte, skippedLines int) {
	s := jsonscan.Scanner{Text: text}
	c, err := s.Peek()
	for err == nil && c == ',' {
		s.Pos++
		c, err = s.Peek()
	}
	skippedLines = bytes.Count(text[:s.Pos], newline)
	from := s.Pos
	if err == nil {
		_, err = s.Skip(0)
	}
	if err != nil {
		return text[from:], nil, skippedLines // the package-level Split function reports the error later
	}
	return text[from:s.Pos], text[s.Pos:], skippedLines
}
