// Package logline interprets the lines of other programs' logs.
package logline

import (
	"regexp"
	"slices"
	"strings"
)

var colour = regexp.MustCompile(`\x1b\[[0-9;:?]*[A-Za-z]`)

// Plain removes a terminal's colour codes from text.
func Plain(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text
	}
	return colour.ReplaceAllString(text, "")
}

// TailLines is the number of lines from the end of a log that [Fatal] needs.
const TailLines = 1000

// farewellLines is how many ordinary lines may lie between an error and the announcement of the exit.
const farewellLines = 4

var (
	// stackLine matches a line of a stack trace of Go, Java, JavaScript, Python or Rust.
	stackLine = regexp.MustCompile(`^(\s*$|\t|  |goroutine \d|created by |runtime stack:|stack backtrace:|\[signal |` +
		`\.\.\.|\}$|[\w./*()\[\]%-]+\(.*\)$|[\w./%-]+\.[\w.*()\[\]]+$)`)
	// farewell matches a line that announces an exit.
	farewell = regexp.MustCompile(`(?i)\b(exiting|exit (status|code)|shut(ting)? ?down|abort(ed|ing)|terminating|bye)\b|` +
		`^note: .*RUST_BACKTRACE|^Node\.js v`)
	// abort matches a panic, an exception, or a message of the level "fatal".
	abort = regexp.MustCompile(`^panic: |^fatal error: |panicked at |\w(Exception|Error)(:|$)|^Error: |` +
		`\b(FATAL|PANIC|FTL)\b|level"?[=:] ?"?(fatal|panic)`)
	// rustPanic matches the place of a panic whose message is on the next line.
	rustPanic = regexp.MustCompile(`panicked at .*:$`)
	// complaint matches a line that gives a reason of its own.
	complaint = regexp.MustCompile(`(?i)\b(cannot|can't|could not|unable|failed|corrupt\w*|invalid|bad|missing|due to|because)\b`)
)

// IsStack reports whether a line belongs to a stack trace.
func IsStack(line string) bool { return stackLine.MatchString(line) }

// Fatal finds the line that best explains why a program exited, given the end of its log, which must not be empty. That
// is the last line, unless the log ends in a stack trace or a mere farewell. Then it is the panic or the innermost
// exception just above.
func Fatal(lines []string) (index int, text string) {
	index = len(lines) - 1
	reach := 1
	for i, line := range slices.Backward(lines) {
		line = Plain(line)
		isAbort := abort.MatchString(line) && strings.TrimLeft(line, " \t") == line
		if !isAbort && IsStack(line) {
			reach = max(reach, 2) // a message may have a second line
			continue
		}
		if isAbort || complaint.MatchString(line) && !continuesPanic(lines, i) {
			index = i
			break
		}
		reach--
		if farewell.MatchString(line) {
			reach = farewellLines + 1
		}
		if reach == 0 {
			break
		}
	}
	text = Plain(lines[index])
	if index+1 < len(lines) && continuesPanic(lines, index+1) {
		text += " " + Plain(lines[index+1])
	}
	return index, text
}

// continuesPanic reports whether line i is the message that Rust prints below the place of a panic.
func continuesPanic(lines []string, i int) bool {
	return i > 0 && rustPanic.MatchString(lines[i-1])
}

// QuoteFatal returns a clause that quotes the line that [Fatal] finds in the end of a log, and that line's [Start].
func QuoteFatal(lastLines func(count int) string) (clause, start string) {
	lines := strings.Split(lastLines(TailLines), "\n")
	index, text := Fatal(lines)
	if len(lines) == 1 && text == "" {
		return "its log is empty", ""
	}
	if index == len(lines)-1 {
		return "its last line: " + text, Start(text)
	}
	return "its last error line: " + text, Start(text)
}

// verbatimStart matches the start of a line up to the first place where it was shortened or masked.
var verbatimStart = regexp.MustCompile(`^…?([^…$]{0,200})`)

// Start returns the start of a quoted line, as far as it can be found in the log. Signatures are made of it, so its
// length must not change.
func Start(line string) string { return strings.TrimSpace(verbatimStart.FindStringSubmatch(line)[1]) }

var quotation = regexp.MustCompile(`(?s); its last [a-z ]*line: (.*)`)

// Quoted returns the [Start] of the log line in a text that ends with a clause of [QuoteFatal], or "". Earlier releases
// stored only such a text.
func Quoted(text string) string {
	if match := quotation.FindStringSubmatch(text); match != nil {
		return Start(match[1])
	}
	return ""
}
