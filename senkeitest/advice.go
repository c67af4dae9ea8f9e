package senkeitest

import "strings"

// The checkers' messages advise flags of the senkei command, which the author of a test cannot pass. These
// replacers reword the advice, so that it names something that the author can change.
var (
	recorderAdvice = strings.NewReplacer(
		"raise --check-time", "raise Recorder.Time (go test -timeout caps it)",
		"raise --memory", "raise Recorder.Limits.MemoryBytes",
		"unless --initial", "unless linearizable.Beginning",
	)
	// CheckFile has fixed limits of time and memory.
	checkFileAdvice = strings.NewReplacer(
		"raise --check-time", "check a shorter history",
		"raise --memory", "check a shorter history",
		"--check-time ran out before the history was read; raise it",
		"the time ran out before the history was read; check a shorter history",
		"unless --initial", "unless linearizable.Beginning",
		"judge it by --level", "judge it by isolation.Property",
	)
)

// describeError returns the failure message for an error that prevented a check. `advice` is one of the
// replacers above.
func describeError(err error, advice *strings.Replacer) string {
	text := advice.Replace(err.Error())
	if strings.Contains(text, "pass --") { // the flags for parsing a file have no counterpart in this package
		text += "\nCheckFile takes no flags. Pass them to senkei convert, and check the file that it writes."
	}
	return text
}
