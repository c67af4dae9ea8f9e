package nodelog

import (
	"errors"
	"io/fs"
	"regexp"
	"strings"

	"senkei/history"
	"senkei/internal/harness/rundir"
	"senkei/internal/harness/stacktrace"
)

// IsFatal reports whether a line is one with which a program aborts after a failed internal check. A line that blames
// the machine is not; see [Shortage].
func IsFatal(line string) bool { return stacktrace.IsAbort(line) && !Shortage.In(line) }

// FindFatal returns a description of the first line in a node's log that reports a crash, or "" if there is
// none. It ignores lines that match a pattern in allowed.
//
// The search starts at the byte offset "from", which must be the start of a line. The line number in the
// description counts from there.
//
// The second result is the offset for resuming the search. It points to the start of the last line searched,
// because the node may not have finished writing that line.
func FindFatal(
	dir rundir.Dir, n history.NodeID, from int64, allowed ...*regexp.Regexp,
) (description string, last int64, err error) {
	return findLine(dir, n, from, stacktrace.MayHaveAbort, func(line string) bool {
		return IsFatal(line) && !Patterns(allowed).Match(line)
	})
}

// findLine is like [FindFatal], for the first line that is wanted. It skips the blocks of lines of which mayHave is
// false. A missing log has no lines.
func findLine(
	dir rundir.Dir, n history.NodeID, from int64, mayHave, wanted func(text string) bool,
) (description string, last int64, err error) {
	last, number := from, 0
	search := func(text string, offset int64) bool {
		number++
		last = offset
		if wanted(text) {
			description = describeLine(dir, n, text, number)
		}
		return description == ""
	}
	err = eachBlockOf(dir.NodeLog(n), from, func(block string, offset int64) bool {
		if !mayHave(block) { // only its last line matters, for resuming
			skipped := strings.LastIndexByte(block[:len(block)-1], '\n') + 1
			number += strings.Count(block[:skipped], "\n")
			block, offset = block[skipped:], offset+int64(skipped)
		}
		return eachLineIn(block, offset, search)
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return description, last, err
}
