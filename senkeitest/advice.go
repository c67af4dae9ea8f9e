package senkeitest

import "strings"

// Some of the checkers' messages suggest a flag of the senkei command, as in "raise --check-time". The author of a
// Go test cannot pass flags, so these replacers reword the advice to name something that the author can change.
var (
	recorderAdvice = strings.NewReplacer(
		"raise --check-time", "raise Recorder.Time (go test -timeout caps it)",
		"raise --memory", "raise Recorder.Limits.MemoryBytes",
		"unless --initial", "unless linearizable.Beginning",
	)
	// checkFileAdvice rewords the messages for users of CheckFile. They cannot raise its limits on time and
	// memory, so it suggests a shorter history instead.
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
