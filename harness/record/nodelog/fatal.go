package nodelog

import (
	"errors"
	"io/fs"
	"strings"

	"senkei/harness/internal/stacktrace"
	"senkei/harness/record/rundir"
	"senkei/history"
)

// IsFatal reports whether a line is one with which a program aborts after a failed internal check. A line that blames
// the machine is not; see [Shortage].
func IsFatal(line string) bool { return stacktrace.IsAbort(line) && !Shortage.In(line) }

// HasFatal reports whether a node's log has a line that reports a crash, and matches no pattern in allowed. It serves a
// run that watches its logs as they grow. A missing log has no lines.
//
// The search starts at the byte offset "from", which must be the start of a line. last is the offset for resuming it. It
// points to the start of the last line searched, because the node may not have finished writing that line.
func HasFatal(dir rundir.Dir, n history.NodeID, from int64, allowed Patterns) (found bool, last int64, err error) {
	last = from
	search := func(line string, offset int64) bool {
		found, last = IsFatal(line) && !allowed.Match(line), offset
		return !found
	}

	err = eachBlockOf(dir.NodeLog(n), from, func(block string, offset int64) bool {
		if !stacktrace.MayHaveAbort(block) { // only its last line matters, for resuming
			skipped := strings.LastIndexByte(block[:len(block)-1], '\n') + 1
			block, offset = block[skipped:], offset+int64(skipped)
		}
		return eachLineIn(block, offset, search)
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return found, last, err
}
