package nodelog

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"senkei/harness/internal/stacktrace"
	"senkei/harness/record/rundir"
	"senkei/history"
)

// Error is a death or a failed assertion in a node's log, or a gap that may hide one. Its lines have no secrets.
type Error struct {
	stacktrace.Report
	Node history.NodeID
	// Expression is a regular expression for Line, and for the lines of the same error with other data.
	Expression string
	// IsGap is set if a part of the log was not searched. Only Line and Number of the report are set then.
	IsGap bool
}

// IsCrash reports whether the node aborted, or whether a part of it died of a failed assertion.
func (e Error) IsCrash() bool {
	isAbort := e.IsAbort && IsFatal(e.Line) && !Shortage.In(e.Detail)
	return isAbort || e.Died() && e.Cause == stacktrace.Assertion
}

// String quotes the error's line, and says where it is.
func (e Error) String() string {
	text := e.Line
	if e.Detail != "" && strings.HasSuffix(e.Line, ":") { // the message is on the next line
		text += " " + e.Detail
	}
	return placeLine(e.Node, text, e.Number)
}

// The notices that stand in a log for missing lines begin with these words. Stored logs have them too.
const (
	trimmedWords = "senkei: the log is too long"
	DroppedWords = "senkei: Docker has dropped"
)

// EachError calls do for each [Error] in a node's log that matches no pattern in allowed. A missing log has none.
func EachError(dir rundir.Dir, n history.NodeID, allowed Patterns, do func(Error)) error {
	mask := dir.Masker()
	visit := func(r stacktrace.Report, expression string, isGap bool) {
		r.Line = strings.TrimSpace(clean(mask, r.Line, quotedRunesMax))
		r.Detail = strings.TrimSpace(clean(mask, r.Detail, quotedRunesMax))
		do(Error{Report: r, Node: n, Expression: expression, IsGap: isGap})
	}
	scanner := stacktrace.NewScanner(func(r stacktrace.Report) {
		isRoutine := r.Scope == stacktrace.Handled && r.Cause != stacktrace.Assertion
		if !isRoutine && !r.IsListed(allowed.Match) {
			visit(r, r.Pattern(mask), false)
		}
	})

	number := 0
	err := eachWholeLine(dir, n, func(line string) bool {
		number++
		scanner.Scan(line)
		if expression, isGap := findGap(line, mask); isGap && !allowed.Match(line) {
			visit(stacktrace.Report{Line: line, Number: number}, expression, true)
		}
		return true
	})
	scanner.Flush()

	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the log of %s was not read: %w", n, err)
	}
	return nil
}

// findGap reports whether a line stands for missing lines, or is too long to be searched whole. It also returns a regular
// expression for such a line.
func findGap(line string, mask func(string) string) (expression string, isGap bool) {
	for _, words := range []string{trimmedWords, DroppedWords} {
		if strings.HasPrefix(line, words) {
			return words, true
		}
	}

	// The cut may have left a carriage return at the end, which is not passed on.
	if len(line) >= wholeLineBytesMax-1 {
		return stacktrace.Generalize(line, mask), true
	}
	return "", false
}
