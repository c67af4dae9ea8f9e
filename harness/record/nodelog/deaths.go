package nodelog

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/record/facts"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/logline"
)

// stackLinesMax bounds the stack that is quoted with a death.
const stackLinesMax = 30

// Deaths returns the line with which each node first crashed. For a node without a crash, it returns the line whose
// start exits holds for it, as in cluster.ExitError. Crashes come first.
func (l Logs) Deaths(ctx context.Context, exits map[history.NodeID]string, allowed Patterns) []facts.Death {
	sources := slices.Sorted(maps.Keys(l.readMarks()))
	var all []facts.Death
	search := func(n history.NodeID, last bool, wanted func(line string) bool) {
		for _, source := range sources {
			if l.nodeOf(source) != n || slices.ContainsFunc(all, func(d facts.Death) bool { return d.Node == n }) {
				continue
			}
			if d, found := l.findDeath(source, last, wanted); found {
				all = append(all, d)
			}
		}
	}
	for _, n := range l.Nodes {
		search(n, false, func(line string) bool { return IsFatal(line) && !allowed.Match(line) })
		_ = EachError(l.Dir, n, allowed, func(e Error) { // an unreadable log is skipped
			if e.IsCrash() {
				search(n, false, func(line string) bool { return strings.Contains(line, logline.Start(e.Line)) })
			}
		})
	}
	for _, n := range l.Nodes {
		// The same words may have been harmless earlier, so their last occurrence counts.
		if quoted := exits[n]; quoted != "" {
			search(n, true, func(line string) bool { return strings.Contains(line, quoted) })
		}
	}
	if len(all) == 0 {
		return nil
	}
	l.Each(ctx, func(line Line) {
		for i, d := range all {
			if line.isMeasured && d.Number == line.Number && d.Log == relativePath(line.Source) {
				all[i].At = max(0, line.At)
			}
		}
	})
	return all
}

// findDeath quotes the first or the last wanted line of a log, with the stack below it.
func (l Logs) findDeath(source history.NodeID, last bool, wanted func(line string) bool) (d facts.Death, found bool) {
	mask := l.Dir.Masker()
	number := 0
	inStack := false
	previous := ""
	_ = eachLineOf(l.Dir.NodeLog(source), func(line string, _ int64) bool { // an unreadable log is skipped
		number++
		above := previous
		previous = line

		if (last || !found) && wanted(logline.Plain(line)) {
			text := clean(mask, line, longRunesMax)
			d = facts.Death{Node: l.nodeOf(source), Line: text, Log: relativePath(source), Number: number, Trace: []string{text}}
			d.Previous = clean(mask, above, longRunesMax)
			found = true
			inStack = true
			return true
		}
		isMessage := number == d.Number+1 && strings.HasSuffix(d.Line, ":")
		inStack = inStack && len(d.Trace) <= stackLinesMax && (isMessage || logline.IsStack(line))
		if inStack {
			d.Trace = append(d.Trace, clean(mask, line, quotedRunesMax))
		}
		return last || !found || inStack
	})
	return d, found
}

func relativePath(source history.NodeID) string {
	return filepath.ToSlash(rundir.Dir("").NodeLog(source))
}
