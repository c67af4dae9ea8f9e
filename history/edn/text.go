package edn

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"senkei/history"
	"senkei/history/edn/form"
	"senkei/internal/textfmt"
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
	if t.skipped > 0 && !t.isLog {
		h.Notes = append(h.Notes, fmt.Sprintf("Lines that hold no operation, and are left out: %d. "+
			"The first is line %d: %s", t.skipped, t.firstSkipped, t.firstSkippedText))
	}
	if t.isTruncated {
		h.Notes = append(h.Notes, fmt.Sprintf("The file ends within line %d: it is cut off and was left out.",
			t.lineNumber))
	}
	return h, nil
}

// reportIgnored reports the unused lines to the Assembler. It marks a skipped line as decisive (able to
// change the verdict) only if the line resembles an operation. Other skipped lines are normal, especially in
// a log.
func (t *textReader) reportIgnored(a *history.Assembler) {
	if t.isTruncated {
		a.IgnoreCut(t.lineNumber)
	}
	if t.mayBeCut {
		a.MayBeCut(t.lineNumber)
	}
	if t.malformed > 0 {
		a.Ignore(history.Ignored{
			What: "lines that resemble operations", Count: t.malformed, Line: t.firstMalformed, Decisive: true,
			Remedy: `Write each as "3 :invoke :write 4".`,
		})
	}
	if t.overlong > 0 {
		a.Ignore(history.Ignored{
			What: "text after the value of an invocation", Count: t.overlong, Line: t.firstOverlong, Decisive: true,
			Remedy: `Write each as "3 :invoke :write 4".`,
		})
	}
	if t.hasUnevenNumbering {
		a.Ignore(history.Ignored{
			What: "the first of two numbers before the type", Count: t.numbered, Line: t.firstNumbered, Decisive: true,
			Remedy: "Not all lines have as many numbers there; number all lines, or none.",
		})
	}
	if n := t.skipped - t.malformed; n > 0 {
		a.Ignore(history.Ignored{What: "lines without an operation", Count: n, Line: t.firstProse})
	}
}

var (
	// operationLike matches a line that may be a malformed operation. It looks for one of these signs, in the
	// text before the line's first opening brace:
	//   - a process number followed by a keyword or a tab;
	//   - an event type such as :invoke;
	//   - tab-separated columns like those of an operation.
	operationLike = regexp.MustCompile(`^[^{]*?(?:(?:^|\s)\d+(?:\s+:\w|\t)|(?:^|\s):(?:invoke|ok|fail|info)(?:\s|$)|\b(?:invoke|ok|fail)\s+:\w|\d\t\w+\t|:\w+\t:\w)`)
	// eventLike matches an event that is written as an EDN map or a JSON object, rather than as a line of
	// Jepsen's text format. Jepsen prints such events in the analysis at the end of its log.
	eventLike = regexp.MustCompile(`[":]type"?:?\s*[":](?:invoke|ok|fail|info)\b`)
)

// skip counts a line that holds no operation.
func (t *textReader) skip(line string) {
	t.skipped++
	if t.skipped == 1 {
		t.firstSkipped, t.firstSkippedText = t.lineNumber, textfmt.Shorten(textfmt.Escape(line), 60)
	}
	if t.resemblesOperation(line) {
		t.malformed++
		t.firstMalformed = cmp.Or(t.firstMalformed, t.lineNumber)
	} else {
		t.firstProse = cmp.Or(t.firstProse, t.lineNumber)
	}
}

// resemblesOperation reports whether a line that we could not parse may be a damaged operation.
func (t *textReader) resemblesOperation(line string) bool {
	if operationLike.MatchString(line) {
		return true
	}
	if !t.isLog {
		return eventLike.MatchString(line)
	}
	// In a log, suspect any line that starts like the previous operation's line: with the same logger prefix,
	// such as "INFO jepsen.util -", and then a number that could be a process.
	rest, hasPrefix := strings.CutPrefix(maskNumbers(line), maskNumbers(t.previousPrefix))
	return hasPrefix && t.previousPrefix != "" && strings.HasPrefix(strings.TrimSpace(rest), "0")
}

// endsInBareValue reports whether e is an ok event whose line ends in a value without a closing bracket or
// quote, such as a number. Such a value may have been truncated unnoticed: 123 cut to 12 is still
// well-formed.
func (e *textEvent) endsInBareValue() bool {
	if e.kind != ":ok" || e.error != "" {
		return false
	}
	if e.value == "" || e.value == "nil" {
		return false
	}
	return !strings.ContainsAny(e.value[len(e.value)-1:], `])}"`)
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
	in               *bufio.Reader
	lineNumber       int // number of the current line
	line             []byte
	out              []byte // EDN that Read has not returned yet
	latestTime       string // latest timestamp in the log
	isLog            bool
	isTruncated      bool
	skipped          int    // lines that hold no operation
	firstSkipped     int    // number of the first such line
	firstSkippedText string // excerpt of that line

	previous       []byte // the latest line that held an operation
	previousPrefix string // that line's text before the process

	mayBeCut                   bool // see history.Assembler.MayBeCut
	malformed                  int  // number of skipped lines that resemble an operation
	firstMalformed, firstProse int
	overlong, firstOverlong    int // invocations with text after the value, and the line of the first

	// `numbered` counts the lines with two numbers before the type, as in "12 3 :invoke :read nil".
	// firstNumbered is the first of those lines.
	//
	// If every line has two numbers, 12 is a line number and 3 is the process. Otherwise either number could
	// be the process.
	numbered, firstNumbered int
	extraNumbers            int // the count in the latest client event; valid if hasClientEvent is set
	hasClientEvent          bool
	hasUnevenNumbering      bool
}

// countNumbering records whether the line of a client's event has an extra number before the process, like
// the 12 in "12 3 :invoke :read nil".
func (t *textReader) countNumbering(e textEvent) {
	if !isDigits(e.process) {
		return
	}
	extra := countTrailingNumbers(e.prefix)
	if extra > 0 {
		t.numbered++
		t.firstNumbered = cmp.Or(t.firstNumbered, t.lineNumber)
	}
	if t.hasClientEvent && extra != t.extraNumbers {
		t.hasUnevenNumbering = true
	}
	t.extraNumbers, t.hasClientEvent = extra, true
}

// countTrailingNumbers returns the number of consecutive words at the end of text that consist of digits.
func countTrailingNumbers(text string) int {
	for n := 0; ; n++ {
		start := strings.LastIndexAny(text, " \t") + 1
		if !isDigits(text[start:]) {
			return n
		}
		text = strings.TrimRight(text[:start], " \t")
	}
}

func isDigits(word string) bool { return word != "" && strings.TrimLeft(word, "0123456789") == "" }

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
	isTerminated := t.line[len(t.line)-1] == '\n'
	lacksResult := e.value == "" && e.kind == ":ok"
	isIncomplete := err != nil || lacksResult
	switch {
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
			t.overlong++
			t.firstOverlong = cmp.Or(t.firstOverlong, t.lineNumber)
		}
		t.appendEDN(e)
		t.previous = append(t.previous[:0], t.line...)
		t.previousPrefix = e.prefix
	}
	t.out = append(t.out, '\n')
	return nil
}

var digitsPattern = regexp.MustCompile(`\d+`)

// maskNumbers replaces every number in text with 0.
func maskNumbers(text string) string { return digitsPattern.ReplaceAllString(text, "0") }

// mayBeginOperation reports whether the current line, which holds no complete operation, could be the beginning
// of an operation that was cut off.
func (t *textReader) mayBeginOperation() bool {
	if t.isLog && strings.Contains(string(t.line), "jepsen worker") {
		return true
	}
	// Does the line start like the previous operation's line? We mask the numbers because times and processes
	// vary, so "4 :inv" matches "3 :invoke :read nil".
	return strings.HasPrefix(maskNumbers(string(t.previous)), maskNumbers(string(t.line)))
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

// textEvent is a parsed line of Jepsen's text format. The fields `process`, `kind`, `f` and `value` hold EDN
// source text.
type textEvent struct {
	process, kind, f, value string
	error, time             string
	prefix                  string // the text before the process, such as a logger's name
	isLogged                bool
}

var (
	// ansiEscapePattern matches ANSI escape sequences, such as colours.
	ansiEscapePattern = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]`)
	// logTime matches the time of a log line.
	logTime = regexp.MustCompile(`\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z\b|\{GMT\})?`)
	// processPattern matches a process number or name.
	processPattern = regexp.MustCompile(`^(?:\d+|:?[A-Za-z][\w-]*)$`)
)

// parseLine parses one line of Jepsen's text format. `found` is false if the line holds no event.
func parseLine(line string) (e textEvent, found bool, err error) {
	if strings.Contains(line, "\x1b") {
		line = ansiEscapePattern.ReplaceAllString(line, "")
	}
	line = strings.TrimSpace(strings.ReplaceAll(line, "\u00a0", " ")) // non-breaking spaces, as from a web page
	before, kind, rest := cutKind(line)
	if kind == "" {
		line = spreadsheetToTabs(line)
		if line == "" {
			return e, false, nil
		}
		before, kind, rest = cutKind(line)
	}
	at := strings.LastIndexAny(before, " \t") + 1
	prefix, process := strings.TrimSpace(before[:at]), before[at:]
	isNumber := process[0] >= '0' && process[0] <= '9'
	isWordInProse := !isNumber && prefix != "" && process != ":nemesis"
	isInsideMap := strings.ContainsAny(strings.ReplaceAll(prefix, "{GMT}", ""), `{}"`)
	if !processPattern.MatchString(process) || isWordInProse || isInsideMap {
		return e, false, nil
	}
	f, rest := cutWord(rest)
	if f == "" && isNumber && prefix == "" {
		return e, true, errors.New("no event of the form \"3 :invoke :write 4\"; correct the line")
	}
	isFunction := strings.HasPrefix(f, ":") || strings.HasPrefix(f, `"`) || f == "nil"
	if !isFunction {
		return e, false, nil
	}
	rest = trimSpreadsheetQuotes(rest)
	e = textEvent{process: process, kind: kind, f: f, value: rest, prefix: prefix}
	if prefix != "" {
		e.time, e.isLogged = logTime.FindString(prefix), strings.Contains(prefix, "jepsen")
	}
	if end := ednValueEnd(rest); end < 0 {
		err = fmt.Errorf("the value %s is not complete; if the line was wrapped, join it with the next one",
			textfmt.Shorten(rest, 40))
	} else {
		e.value, e.error = rest[:end], strings.TrimSpace(rest[end:])
	}
	return e, true, err
}

// quotedKind matches an event type such as :invoke between two cell separators, with or without quotes. That
// is how the type appears in a line that a spreadsheet has saved.
var quotedKind = regexp.MustCompile(`([\t;,])"?:(?:invoke|ok|fail|info)"?[\t;,]`)

// spreadsheetToTabs converts a line that a spreadsheet saved, with quotes or other separators, to tab-separated
// form. It returns "" for any other line.
func spreadsheetToTabs(line string) string {
	found := quotedKind.FindStringSubmatch(line)
	if found == nil {
		return ""
	}
	var all []string
	for rest, more := line, true; more; {
		end := 0
		for quoted := false; end < len(rest) && (quoted || rest[end] != found[1][0]); end++ {
			quoted = quoted != (rest[end] == '"')
		}
		cell := rest[:end]
		if len(cell) > 1 && cell[0] == '"' && cell[len(cell)-1] == '"' {
			cell = strings.ReplaceAll(cell[1:len(cell)-1], `""`, `"`)
		}
		all = append(all, cell)
		more = end < len(rest)
		if more {
			rest = rest[end+1:]
		}
	}
	return strings.Join(all, "\t")
}

// trimSpreadsheetQuotes removes the quotes that a spreadsheet put around the value at the start of text. For example,
// it turns "[""a"" 1]" into ["a" 1]. No EDN form has such doubled quotes, so real EDN is not affected.
func trimSpreadsheetQuotes(text string) string {
	if !strings.HasPrefix(text, `"`) {
		return text
	}
	if end := ednValueEnd(text); end < 0 || end == len(text) || text[end] != '"' {
		return text
	}
	cell, rest, _ := strings.Cut(text, "\t")
	return strings.ReplaceAll(strings.TrimSuffix(cell[1:], `"`), `""`, `"`) + "\t" + rest
}

// cutKind splits a line around its event type, such as :invoke. It returns the text before the type, the type
// itself, and the text after it. All three are empty if the line has no event type.
func cutKind(line string) (before, kind, rest string) {
	for at := 0; at < len(line); {
		next := strings.IndexByte(line[at:], ':')
		if next < 0 {
			break
		}
		at += next
		if at > 0 && isBlank(line[at-1]) {
			switch word, rest := cutWord(line[at:]); word {
			case ":invoke", ":ok", ":fail", ":info":
				return strings.TrimRight(line[:at], " \t"), word, rest
			}
		}
		at++
	}
	return "", "", ""
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

func cutWord(text string) (word, rest string) {
	end := strings.IndexAny(text, " \t")
	if end < 0 {
		return text, ""
	}
	return text[:end], strings.TrimLeft(text[end:], " \t")
}

// ednValueEnd returns the offset at which the first EDN value in text ends, or -1 if that value is incomplete.
func ednValueEnd(text string) int {
	depth := 0
	for at := 0; at < len(text); at++ {
		switch c := text[at]; c {
		case '"':
			for at++; at < len(text) && text[at] != '"'; at++ {
				if text[at] == '\\' {
					at++
				}
			}
			if at >= len(text) {
				return -1
			}
		case '\\':
			at++
			continue
		case '[', '(', '{':
			depth++
			continue
		case ']', ')', '}':
			depth--
		case ' ', '\t', ',':
			if depth == 0 && !isTag(text[:at]) {
				return at
			}
			continue
		default:
			continue
		}
		if depth <= 0 {
			return at + 1
		}
	}
	if depth > 0 {
		return -1
	}
	return len(text)
}

// isTag reports whether text is a tag such as #inst, without the form that the tag applies to.
func isTag(text string) bool { return text[0] == '#' && !strings.ContainsAny(text, "\"[({ \t") }
