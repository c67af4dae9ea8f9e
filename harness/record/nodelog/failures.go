package nodelog

import (
	"strings"

	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/gostack"
)

// This file lists all failures in a log, of which a verdict quotes the first. [Find] and [EachError] report a log that
// cannot be read.

// tracebackLinesMax is how far behind a panic its function is looked for.
const tracebackLinesMax = 100

// EachMatch calls do with each line that matches a pattern in wanted and none in allowed, until do returns false.
func EachMatch(dir rundir.Dir, n history.NodeID, wanted, allowed Patterns, do func(line string) bool) {
	_ = eachWholeLine(dir, n, func(line string) bool {
		return !wanted.Match(line) || allowed.Match(line) || do(quote(dir, line))
	})
}

// EachFatal calls do with each line that reports a crash, until do returns false. Aborts come before the failed assertions
// of threads. function is where a Go program panicked, or "".
func EachFatal(dir rundir.Dir, n history.NodeID, allowed Patterns, do func(line, function string) bool) {
	var crash []string // the fatal line, and those after it
	flush := func() bool {
		lines := crash
		crash = nil
		return len(lines) == 0 || do(quote(dir, lines[0]), panicFunction(strings.Join(lines, "\n")))
	}
	_ = eachLineOf(dir.NodeLog(n), func(line string, _ int64) bool {
		begins := IsFatal(line) && !allowed.Match(line)
		if (begins || len(crash) == tracebackLinesMax) && !flush() {
			return false
		}
		if begins || len(crash) > 0 {
			crash = append(crash, line)
		}
		return true
	})
	flush()

	wantsMore := true
	_ = EachError(dir, n, allowed, func(e Error) {
		if wantsMore && e.IsCrash() && !e.IsAbort {
			wantsMore = do(e.Line, "")
		}
	})
}

// panicFunction returns the innermost function of the program's own code in the first stack of a traceback, or "".
func panicFunction(traceback string) string {
	goroutines := gostack.Parse(traceback)
	if len(goroutines) == 0 {
		return ""
	}

	failing := goroutines[0].Stack.Failing()
	if len(failing) == 0 {
		return ""
	}
	return failing[0].DeclaredName()
}
