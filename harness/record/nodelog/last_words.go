package nodelog

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// lastWordsTime is how long before or after its fatal line a node may log the cause of its death. Redis and PostgreSQL, for
// example, log the system's error in one line, and that they give up in a later one. Rust prints the cause last.
const lastWordsTime = time.Second

// DiedOf reports whether a node exited of one of the given errors, and quotes it. The error must be in the exit's fatal
// line, or end a message that was logged beside it. An error that the node outlived does not count, nor does an allowed line.
func (l Logs) DiedOf(errs Phrases, exit cluster.ExitError, allowed Patterns) (quote string, ok bool) {
	if errs.In(exit.Text) && !allowed.Match(exit.Line) {
		return exit.Text, true
	}
	if exit.Line == "" {
		return "", false
	}

	var fatal Line
	latest := map[history.NodeID]Line{} // by source: the last line with one of the errors
	l.Each(context.Background(), func(line Line) {
		if l.nodeOf(line.Source) != exit.Node {
			return
		}

		// The same words may have been harmless earlier, so their last occurrence counts.
		isFatal := strings.Contains(line.raw, exit.Line)
		if isFatal {
			fatal, quote = line, ""
		}
		if errs.In(line.raw) && (isFatal || errs.endMessage(line.raw)) && !allowed.Match(line.raw) {
			latest[line.Source] = line
		}

		if cause, hasCause := latest[fatal.Source]; hasCause && quote == "" && (fatal.At-cause.At).Abs() <= lastWordsTime {
			quote = string(exit.Node) + " exited after it logged: " + cause.Text()
		}
	})
	return quote, quote != ""
}

// messageEnd matches the start of what follows a message: the end of its line or of its quotation, or Rust's errno.
var messageEnd = regexp.MustCompile(`^[ .')}]*$|^\.?\\?"|^ \(os error \d+\)`)

// endMessage reports whether one of the phrases ends a message in line.
func (p Phrases) endMessage(line string) bool {
	return slices.ContainsFunc(p, func(phrase string) bool {
		i := strings.LastIndex(line, phrase)
		return i >= 0 && messageEnd.MatchString(line[i+len(phrase):])
	})
}
