package edn

import (
	"cmp"
	"regexp"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file tracks the input that DecodeText does not use, and detects lines that may be damaged or cut off.

// lineTally counts the lines of one kind.
type lineTally struct {
	count int
	first int // number of the first such line; 0 if there is none
}

func (l *lineTally) add(lineNumber int) {
	l.count++
	l.first = cmp.Or(l.first, lineNumber)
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
	if t.malformed.count > 0 {
		a.Ignore(history.Ignored{
			What: "lines that resemble operations", Count: t.malformed.count, Line: t.malformed.first, Decisive: true,
			Remedy: `Write each as "3 :invoke :write 4".`,
		})
	}
	if t.overlong.count > 0 {
		a.Ignore(history.Ignored{
			What: "text after the value of an invocation", Count: t.overlong.count, Line: t.overlong.first,
			Decisive: true, Remedy: `Write each as "3 :invoke :write 4".`,
		})
	}
	if t.hasUnevenNumbering {
		a.Ignore(history.Ignored{
			What:  "the first of two numbers before the type",
			Count: t.twoNumberLines.count, Line: t.twoNumberLines.first,
			Decisive: true, Remedy: "Not all lines have as many numbers there; number all lines, or none.",
		})
	}
	if t.quoted.count > 0 {
		a.Ignore(history.Ignored{What: "messages that quote an operation", Count: t.quoted.count, Line: t.quoted.first})
	}
	if t.prose.count > 0 {
		a.Ignore(history.Ignored{What: "lines without an operation", Count: t.prose.count, Line: t.prose.first})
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
	// operationLogger matches the text before an operation in a log, which ends in the name of Jepsen's logger
	// or in numbers after it.
	operationLogger = regexp.MustCompile(`\bj(?:epsen)?\.(?:util|print|core)[\s\d:\]|-]*$`)
	// messagePrefix matches the beginning of a log line that is a warning, or that has words after a logger's name.
	messagePrefix = regexp.MustCompile(`\b(?:WARN|WARNING|ERROR)\b|` +
		`\b[a-z]+\.[a-z][\w.-]*:?\s[\s-]*[A-Za-z].*[A-Za-z:]$`)
	// loggedOperation matches a line of a log that may have been an operation: it comes from Jepsen's logger, or
	// begins with a process.
	loggedOperation = regexp.MustCompile(`\bj(?:epsen)?\.(?:util|print)\b|^\d+\s`)
)

// isQuoted reports whether e is not an event, but the end of a log message such as "retrying 3 :invoke :write 2".
func (t *textReader) isQuoted(e textEvent) bool {
	isInLog := (t.isLog || e.isLogged) && e.prefix != ""
	if !isInLog || operationLogger.MatchString(e.prefix) {
		return false
	}
	return t.hasOperationLogger || messagePrefix.MatchString(e.prefix)
}

// skip counts a line that holds no operation.
func (t *textReader) skip(line string) {
	t.isLog = t.isLog || (t.previous == nil && logStartPattern.MatchString(line))
	t.skipped.add(t.lineNumber)
	if t.skipped.count == 1 {
		t.firstSkippedText = textfmt.Shorten(textfmt.Escape(line), 60)
	}
	if t.resemblesOperation(line) {
		t.malformed.add(t.lineNumber)
	} else {
		t.prose.add(t.lineNumber)
	}
}

// resemblesOperation reports whether a line that we could not parse may be a damaged operation.
func (t *textReader) resemblesOperation(line string) bool {
	// Jepsen logs the test's settings before the first operation, and other messages and its analysis after it.
	isMessage := t.isLog && (t.previous == nil || t.hasOperationLogger) && !loggedOperation.MatchString(line)
	if !isMessage && operationLike.MatchString(line) {
		return true
	}
	if !t.isLog {
		return eventLike.MatchString(line)
	}
	// In a log, a line may be a damaged operation if it starts as the previous operation's line did: with the
	// same logger prefix, such as "INFO jepsen.util -", and then a number that could be a process.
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

// countNumbering records whether the line of a client's event has an extra number before the process, like
// the 12 in "12 3 :invoke :read nil".
func (t *textReader) countNumbering(e textEvent) {
	if !isDigits(e.process) {
		return
	}
	extra := countTrailingNumbers(e.prefix)
	if extra > 0 {
		t.twoNumberLines.add(t.lineNumber)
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
