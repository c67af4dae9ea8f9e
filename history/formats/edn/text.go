package edn

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// DecodeText reads Jepsen's human-readable format, as found in history.txt, jepsen.log and terminal output.
// Each line has a process, a type, a function, a value and optionally an error:
//
//	3	:invoke	:write	7
//
// Such lines are often pasted, so spaces may replace the tabs. A prefix, such as a line number or a
// timestamp, may precede the process.
//
// Lines without an operation are skipped, and History.Notes says how many there were. That note is omitted
// for a log file, where such lines are expected. In all other respects, DecodeText works like Decode.
func DecodeText(r io.Reader, o Options) (history.History, error) {
	t := &textReader{in: bufio.NewReaderSize(r, 64<<10)}
	d := newDecoder(o)
	if err := d.read(t, o); err != nil {
		return history.History{}, err
	}
	t.reportIgnored(d.assembler)
	h, err := d.finish()
	if err != nil {
		return h, err
	}
	if t.skipped.count > 0 && !t.isLog {
		h.Notes = append(h.Notes, fmt.Sprintf("Lines that hold no operation, and are left out: %d. "+
			"The first is line %d: %s", t.skipped.count, t.skipped.first, t.firstSkippedText))
	}
	if t.isTruncated {
		h.Notes = append(h.Notes, fmt.Sprintf("The file ends within line %d: it is cut off and was left out.",
			t.lineNumber))
	}
	return h, nil
}

// BeginsText reports whether head is the start of a file that DecodeText reads. It recognizes a jepsen.log by the log's
// first line alone, because the first operation may come much later.
func BeginsText(head string) bool {
	if logStartPattern.MatchString(head) {
		return true
	}
	for line := range strings.Lines(head) {
		if _, found, err := parseLine(line); found && err == nil {
			return true
		}
	}
	return false
}

// logStartPattern matches the first line of a jepsen.log.
var logStartPattern = regexp.MustCompile(`^(?:[A-Z]+\s+)?\[?\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d[^\n]*\bjepsen\b`)

// textReader converts the text format to EDN, preserving line numbers.
type textReader struct {
	in          *bufio.Reader
	lineNumber  int // number of the current line
	line        []byte
	out         []byte // EDN that Read has not returned yet
	latestTime  string // latest timestamp in the log
	isLog       bool
	isTruncated bool
	mayBeCut    bool // see history.Assembler.MayBeCut

	previous       []byte // the latest line that held an operation
	previousPrefix string // that line's text before the process
	// hasOperationLogger is set once an operation came from the logger that Jepsen uses for all of them.
	hasOperationLogger bool

	skipped          lineTally // lines that hold no operation; each is also in malformed or in prose
	firstSkippedText string    // excerpt of the first such line
	malformed        lineTally // skipped lines that resemble an operation
	prose            lineTally // the other skipped lines
	quoted           lineTally // messages of a log that end in an operation; see isQuoted
	overlong         lineTally // invocations with text after the value

	// twoNumberLines counts the lines with two numbers before the type, as in "12 3 :invoke :read nil". We take
	// 3 as the process, and ignore 12 as a line number. If only some lines have the extra number, it may be
	// something else, so we warn the user and quote this count.
	twoNumberLines     lineTally
	extraNumbers       int // the count in the latest client event; valid if hasClientEvent is set
	hasClientEvent     bool
	hasUnevenNumbering bool
}

// Read implements io.Reader.
func (t *textReader) Read(to []byte) (int, error) {
	for len(t.out) == 0 {
		if err := t.next(); err != nil {
			return 0, err
		}
	}
	n := copy(to, t.out)
	t.out = t.out[n:]
	return n, nil
}

// next converts the next line to EDN and stores it in t.out. A line without an operation becomes an empty line.
func (t *textReader) next() error {
	t.line = t.line[:0]
	for {
		part, err := t.in.ReadSlice('\n')
		t.line = append(t.line, part...)
		switch {
		case len(t.line) > maxLineBytes:
			return history.NewLineError(t.lineNumber+1, "longer than %d MiB; shorten its value", maxLineBytes>>20)
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF) && len(t.line) > 0:
		case err != nil:
			return err
		}
		break
	}
	t.lineNumber++
	e, found, err := parseLine(string(t.line))
	isQuoted := found && t.isQuoted(e)
	isTerminated := t.line[len(t.line)-1] == '\n'
	lacksResult := e.value == "" && e.kind == ":ok"
	isIncomplete := err != nil || lacksResult
	switch {
	case isQuoted && loggedOperation.MatchString(e.prefix): // it may be a damaged operation instead
		t.malformed.add(t.lineNumber)
		found = false
	case isQuoted:
		t.quoted.add(t.lineNumber)
		found = false
	case !isTerminated && found && isIncomplete:
		t.isTruncated, found = true, false
	case err != nil:
		return history.NewLineError(t.lineNumber, "%v", err)
	case !found && strings.TrimSpace(string(t.line)) != "":
		t.skip(strings.TrimSpace(string(t.line)))
		t.isTruncated = !isTerminated && t.mayBeginOperation()
	case !isTerminated && found:
		t.mayBeCut = e.endsInBareValue() && !unicode.IsSpace(rune(t.line[len(t.line)-1]))
	}
	t.out = t.out[:0]
	if found {
		t.countNumbering(e)
		if e.kind == ":invoke" && e.error != "" && isDigits(e.process) {
			t.overlong.add(t.lineNumber)
		}
		t.appendEDN(e)
		t.previous = append(t.previous[:0], t.line...)
		t.hasOperationLogger = t.hasOperationLogger || operationLogger.MatchString(e.prefix)
		t.previousPrefix = e.prefix
	}
	t.out = append(t.out, '\n')
	return nil
}

// maxLineBytes is the maximum length of a line in Jepsen's text format.
const maxLineBytes = 16 << 20

// appendEDN appends e to t.out as an EDN map.
//
// Timestamps never go backwards in the output: a timestamp that is too early is raised to the latest one so
// far. The order of the lines is trusted more than the timestamps, because concurrent threads may read the
// clock in one order and write their lines in another.
func (t *textReader) appendEDN(e textEvent) {
	t.out = append(append(append(t.out, "{:process "...), e.process...), " :type "...)
	t.out = append(append(append(t.out, e.kind...), " :f "...), e.f...)
	if e.value != "" {
		t.out = append(append(t.out, " :value "...), e.value...)
	}
	t.isLog = t.isLog || e.isLogged
	if e.time != "" {
		t.latestTime = max(t.latestTime, e.time)
		t.out = append(append(t.out, " :time "...), form.Quote(t.latestTime)...)
	}
	if e.error != "" {
		t.out = append(append(t.out, " :error "...), form.Quote(e.error)...)
	}
	t.out = append(t.out, '}')
}
