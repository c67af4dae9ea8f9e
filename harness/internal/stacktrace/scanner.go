package stacktrace

import (
	"cmp"
	"regexp"
	"strings"

	"senkei/internal/base/logline"
)

// strayLinesMax is how many lines of a long message, or of other threads, may interrupt a stack trace.
const strayLinesMax = 50

var (
	// errorStart matches the first line of an exception of the JVM or of Node.js.
	errorStart = newMarker(`^[\w.$]*(?:Error|Exception)(?:$|: | \[)`, "Error", "Exception")
	// atFrame matches one of its frames.
	atFrame = newMarker(`^(?:\t+| {4,})at \S.*[:(]`, "\tat ", "  at ")
	// causeLine finds the error that has caused an exception of the JVM, of Node.js or of C++.
	causeLine = newMarker(`^(?:Caused by:| +\[cause\]:| +what\(\): ) (.+)`, "Caused by: ", "[cause]: ", "what(): ")

	nodeVersion = newMarker(`^Node\.js v\d+\.\d+\.\d+$`, "Node.js v")
	// nodeErrorEnd matches the last line of a value that Node.js prints because nobody caught it.
	nodeErrorEnd = regexp.MustCompile(`^ {4}at |[}\]]$|^\(Use .node --trace-uncaught`)

	goroutineStart = newMarker(`goroutine \d+ .*\[.*\]:$`, "goroutine ")
)

// Scanner finds the errors in one stream of lines. It may report one error twice, as when a program logs it and then
// dies of it.
type Scanner struct {
	report func(Report)

	number     int    // of the latest line
	previous   Report // the latest line that was not blank, as the report that it would make
	tracebacks tracebacks

	// Most runtimes name an error first. Its report stays open, because a cause or the notice of a death may follow.
	open          *Report
	awaitsMessage bool // the next line has the open report's error
	hasFrames     bool
	strayLines    int

	goPanic Report // the line that introduces the latest stack of a goroutine
}

// NewScanner returns a Scanner that calls report for each error, some lines after it has begun.
func NewScanner(report func(Report)) *Scanner {
	return &Scanner{report: report, tracebacks: tracebacks{report: report}}
}

// Scan takes in the next line, and reports whether that is a part of an error's report.
func (s *Scanner) Scan(line string) bool {
	s.number++
	line = logline.Plain(line)
	if strings.TrimSpace(line) == "" {
		return false
	}

	r := Report{Line: line, Number: s.number, key: line}
	isPart := s.tracebacks.scan(r) || s.extend(r) || s.begin(r)
	if !isPart {
		s.skipStrayLine()
	}
	s.previous = r
	return isPart
}

// Flush reports the errors that are still open. Call it at the end of the stream.
func (s *Scanner) Flush() {
	s.tracebacks.flush()
	s.replaceOpen(nil)
}

// extend adds a line to the open report, if it belongs there.
func (s *Scanner) extend(r Report) bool {
	// Node.js ends the report of an uncaught error with a blank line and its version. By itself, that is a banner.
	followsGap := r.Number > s.previous.Number+1
	if followsGap && nodeVersion.find(r.Line) != "" && nodeErrorEnd.MatchString(s.previous.Line) {
		r.isExact = true
		s.open = cmp.Or(s.open, &r)
		s.open.Scope = Process
		if s.open.Cause == Other && invalidJSON.MatchString(s.open.key) {
			s.open.Cause = Bug
		}
		s.replaceOpen(nil)
		return true
	}
	if s.open == nil {
		return false
	}

	if s.awaitsMessage {
		s.awaitsMessage = false
		if _, key := findNotice(r.Line); strings.Contains(key, "panicked at") { // two threads print at once
			return false
		}
		s.open.Detail, s.open.Cause = r.Line, causeOf(r.Line)
		return true
	}

	if text := causeLine.find(r.Line); text != "" {
		r.key, r.Cause = text, causeOf(text)
		if strings.HasPrefix(s.open.key, "terminate called") { // C++ has named the type in the line above
			r.Cause = causeOf(s.open.key + ": " + text)
		}
		*s.open = withCause(*s.open, r)
		return true
	}
	if s.hasFrames && s.open.Cause == Other && nodeNetworkCode.MatchString(r.Line) {
		s.open.Cause = Network
		return true
	}

	if atFrame.find(r.Line) != "" {
		s.hasFrames = true
		return true
	}
	return s.hasFrames && (isIndented(r.Line) || r.Line == "}") // the properties of an error in Node.js
}

// begin opens a report, if a line begins one.
func (s *Scanner) begin(r Report) bool {
	if key := abort.find(r.Line); key != "" {
		r.key, r.Cause, r.Scope, r.IsAbort = key, causeOf(key), Process, true
		r.isExact = r.Cause == Assertion       // its condition is in quotes
		if strings.HasPrefix(key, "panic: ") { // Go has no assertions, so the word is the program's own
			r.Cause, r.isExact = min(r.Cause, Bug), false
		}
		s.replaceOpen(&r)
		s.awaitsMessage = strings.HasPrefix(key, "thread '") && strings.HasSuffix(key, ":")
		return true
	}

	if n, key := findNotice(r.Line); key != "" {
		r.key, r.isExact, r.Cause = key, n.isExact, cmp.Or(causeOf(key), n.cause)
		r.Scope, r.MayBeHandled = n.scope, n.mayBeHandled
		s.replaceOpen(&r)
		s.awaitsMessage = n.hasMessage
		return true
	}

	if s.scanGoStack(r) {
		return true
	}

	// An indented line may quote the program's source.
	index, cause := findProgrammingError(r.Line)
	switch {
	case errorStart.find(r.Line) != "":
		r.Cause = causeOf(r.Line)
	case cause != Other && !isIndented(r.Line):
		r.key, r.Cause = r.Line[index:], cause
	case atFrame.find(r.Line) != "": // of an error whose type has an unusual name
		r = s.previous
		r.Cause = causeOf(r.Line)
	default:
		return false
	}
	s.replaceOpen(&r)
	return true
}

// scanGoStack reports a panic that a Go program has recovered from. Only a frame of its stack shows that.
func (s *Scanner) scanGoStack(r Report) bool {
	if start := goroutineStart.find(r.Line); start != "" {
		s.goPanic = r
		if start == r.Line && s.previous.Line != "" {
			s.goPanic = s.previous
		}
		return true
	}
	if !strings.HasPrefix(r.Line, "panic(") || s.goPanic.Line == "" {
		return false
	}

	isReported := s.open != nil && (s.open.Scope != Handled || s.open.Number == s.goPanic.Number)
	if !isReported {
		s.goPanic.Cause = Bug
		s.report(s.goPanic)
	}
	s.goPanic = Report{}
	return true
}

// skipStrayLine closes the open report, unless the line may be a part of its message.
func (s *Scanner) skipStrayLine() {
	s.strayLines++
	if s.hasFrames || s.strayLines > strayLinesMax {
		s.replaceOpen(nil)
	}
}

// replaceOpen reports the open report, and opens the next, which may be nil.
func (s *Scanner) replaceOpen(next *Report) {
	if s.open != nil {
		s.report(*s.open)
	}
	s.open, s.awaitsMessage, s.hasFrames, s.strayLines = next, false, false, 0
}

func isIndented(line string) bool { return line[0] == ' ' || line[0] == '\t' }
