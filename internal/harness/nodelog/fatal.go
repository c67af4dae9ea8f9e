package nodelog

import (
	"errors"
	"io/fs"
	"regexp"
	"strings"

	"senkei/history"
	"senkei/internal/harness/rundir"
)

// fatal matches the log lines that a program writes when it aborts after a failed internal check. It covers
// Go, C's assert, Rust's main thread, Redis and PostgreSQL. FindFatal leaves out the lines that
// blame the machine; see [Shortage].
//
// It also matches two exit messages of Senkei's own node:
//
//   - The node's Raft log is inconsistent.
//   - The node has lost entries that it had acknowledged. The logs of earlier releases word this differently.
//
// The exit message about a replaced disk is left out on purpose. An operator may have swapped the disk, so
// that message is no evidence of a bug.
var fatal = regexp.MustCompile(`^panic: |^fatal error: |Assertion [\x60'"‘].+['"’\x60] failed|^thread 'main' .*panicked at |REDIS BUG REPORT START|\bPANIC:  |^TRAP: |^senkei-node: ((server .* has lost Raft state|the disk of this server is not what it was, says server .*): it had acknowledged entry |load: storage in .*: log entry )`)

// fatalHints holds a part of each alternative of fatal. They rule out most lines a hundred times faster than it does.
var fatalHints = Phrases{"panic", "fatal error: ", "Assertion ", "REDIS BUG", "PANIC: ", "TRAP: ", "senkei-node: "}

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
	return findLine(dir, n, from, fatalHints, func(line string) bool {
		return IsFatal(line) && !Patterns(allowed).match(line)
	})
}

// findLine is like [FindFatal], for the first line that is wanted. Each such line must have one of the hints. A missing
// log has no lines.
func findLine(
	dir rundir.Dir, n history.NodeID, from int64, hints Phrases, wanted func(line string) bool,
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
		if !hints.In(block) { // only its last line matters, for resuming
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
