package nodelog

import (
	"fmt"
	"regexp"
	"strings"

	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/internal/base/textfmt"
	"senkei/internal/harness/rundir"
)

var (
	// handlerPanic holds the words with which net/http reports a panic that it has recovered from.
	handlerPanic = Phrases{"http: panic serving", "http2: panic serving"}
	// pythonThread matches the line above the traceback of an exception that ends a thread.
	pythonThread = regexp.MustCompile(`^Exception in thread [^"].*:\r?$`)
	// pythonException matches the last line of a traceback. The lines of other threads may come before it.
	pythonException = regexp.MustCompile(`^[\w.]*[a-z]\w*(: |\r?$)`)
	// brokenConnection matches the exceptions that Python's servers log for a request if a fault takes the other side away.
	brokenConnection = regexp.MustCompile(`^(BrokenPipe|Connection\w*)Error\b`)
	digits           = regexp.MustCompile(`\d+`)
)

// exceptionKindsMax bounds the distinct messages that are counted.
const exceptionKindsMax = 1000

// DescribeExceptions returns a clause that counts the uncaught exceptions and panics in the nodes' logs, and quotes the
// most frequent, or "" if there is none. It skips those that match a pattern in allowed, and logs that it cannot read.
func DescribeExceptions(dir rundir.Dir, nodes []history.NodeID, allowed Patterns) string {
	total, commonest := 0, ""
	counts, examples := map[string]int{}, map[string]string{} // by message, without its numbers
	for _, n := range nodes {
		eachException(dir, n, allowed, func(line string, number int) {
			total++
			kind := digits.ReplaceAllString(textfmt.Truncate(line, 200), "0")
			if counts[kind] == 0 {
				if len(counts) == exceptionKindsMax {
					return
				}
				examples[kind] = string(n) + " logged " + describeLine(dir, n, line, number)
			}

			counts[kind]++
			if counts[kind] > counts[commonest] {
				commonest = kind
			}
		})
	}

	if total == 0 {
		return ""
	}
	return fmt.Sprintf("the nodes' logs have uncaught exceptions or panics, %d in all. The most frequent: %s",
		total, examples[commonest])
}

// eachException calls visit with the line that names each uncaught exception in a node's log.
func eachException(dir rundir.Dir, n history.NodeID, allowed Patterns, visit func(line string, number int)) {
	var (
		number                 int
		inTraceback            bool
		isAllowed, endedThread bool // of the current traceback
	)
	_ = eachLine(dir, n, 0, func(line string) bool {
		number++
		begins := logline.BeginsException(line) || handlerPanic.In(line)
		isThreadHeading := begins && pythonThread.MatchString(line)

		switch {
		case isThreadHeading || strings.HasPrefix(line, "Traceback ("): // Python names the exception below its stack
			inTraceback = true
			isAllowed = isAllowed || allowed.match(line)
			endedThread = endedThread || isThreadHeading
		case begins || inTraceback && pythonException.MatchString(line):
			isRoutine := brokenConnection.MatchString(line) && !endedThread
			if !isRoutine && !isAllowed && !allowed.match(line) {
				visit(line, number)
			}
			inTraceback, isAllowed, endedThread = false, false, false
		}
		return true
	})
}
