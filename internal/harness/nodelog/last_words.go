package nodelog

import (
	"context"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// lastWordsTime is how long before its fatal line a node may log the cause of its death. Redis and PostgreSQL, for
// example, log the system's error in one line, and that they give up in a later one.
const lastWordsTime = time.Second

// DiedOf reports whether a node exited of one of the given errors, and quotes it. The error must be in the exit's fatal
// line, or end a line that was logged just before. An error that the node outlived does not count, nor does an allowed line.
func (l Logs) DiedOf(errs Phrases, exit cluster.ExitError, allowed Patterns) (quote string, ok bool) {
	if errs.In(exit.Text) && !allowed.Match(exit.Line) {
		return exit.Text, true
	}
	if exit.Line == "" {
		return "", false
	}

	latest := map[history.NodeID]Line{} // by source: the last line with one of the errors
	l.Each(context.Background(), func(line Line) {
		if l.nodeOf(line.Source) != exit.Node {
			return
		}

		isFatal := strings.Contains(line.raw, exit.Line)
		if errs.In(line.raw) && (isFatal || errs.end(line.raw)) && !allowed.Match(line.raw) {
			latest[line.Source] = line
		}

		// The same words may have been harmless earlier, so their last occurrence counts.
		if isFatal {
			cause, hasCause := latest[line.Source]
			quote, ok = "", hasCause && line.At-cause.At <= lastWordsTime
			if ok {
				quote = string(exit.Node) + " exited after it logged: " + cause.Text()
			}
		}
	})
	return quote, ok
}

// end reports whether one of the phrases ends a line.
func (p Phrases) end(line string) bool {
	line = strings.TrimRight(line, ` ."')}`)
	return slices.ContainsFunc(p, func(phrase string) bool { return strings.HasSuffix(line, phrase) })
}
