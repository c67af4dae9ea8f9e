package senkeitest

import (
	"errors"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/history"
)

// The author of a Go test cannot pass the flags of the senkei command, so these tables word the remedies anew.
var (
	recorderAdvice = map[checker.Remedy]string{
		checker.MoreTime:   "Raise Recorder.Time (go test -timeout caps it), or use fewer operations per key.",
		checker.MoreMemory: "Raise Recorder.Limits.MemoryBytes, or use fewer operations per key.",
	}
	// Users of CheckFile cannot raise its limits.
	checkFileAdvice = map[checker.Remedy]string{
		checker.MoreTime:   "Check a shorter history.",
		checker.MoreMemory: "Check a shorter history.",
	}
)

// initialAdvice names the counterpart of the flag --initial.
const initialAdvice = "Objects begin empty, unless linearizable.Beginning gives them a value."

// describeError returns the failure message for an error that prevented a check.
func describeError(err error) string {
	if errors.Is(err, parallel.ErrCheckTimeout) {
		return "the time ran out before the history was read; check a shorter history"
	}
	if _, ok := errors.AsType[*history.LineError](err); ok { // its remedy may be a flag for parsing
		return err.Error() + "\nCheckFile takes no flags. To use one, pass it to senkei convert, and check the file " +
			"that it writes."
	}
	return err.Error()
}
