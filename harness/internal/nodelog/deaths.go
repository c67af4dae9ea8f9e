package nodelog

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/internal/check/facts"
)

// stackLinesMax bounds the stack that is quoted with a death.
const stackLinesMax = 30

// Deaths returns the line with which each node first crashed. For a node without a crash, it returns the line that
// exits quotes for it: the text of a cluster.ExitError, which may be cut short. Crashes come first.
func (l Logs) Deaths(ctx context.Context, exits map[history.NodeID]string, allowed Patterns) []facts.Death {
	var crashed, exited []facts.Death
	for _, n := range l.Nodes {
		if d, found := l.findDeath(n, false, func(line string) bool { return IsFatal(line) && !allowed.match(line) }); found {
			crashed = append(crashed, d)
			continue
		}
		quoted := logline.Quoted(exits[n])
		if quoted == "" {
			continue
		}
		// The same words may have been harmless earlier, so their last occurrence counts.
		if d, found := l.findDeath(n, true, func(line string) bool { return strings.Contains(line, quoted) }); found {
			exited = append(exited, d)
		}
	}
	all := slices.Concat(crashed, exited)
	if len(all) == 0 {
		return nil
	}
	l.Each(ctx, func(line Line) {
		for i, d := range all {
			if line.isMeasured && d.Node == line.Source && d.Number == line.Number {
				all[i].At = max(0, line.At)
			}
		}
	})
	return all
}

// findDeath quotes the first or the last wanted line of a node's log, with the stack below it.
func (l Logs) findDeath(n history.NodeID, last bool, wanted func(line string) bool) (d facts.Death, found bool) {
	mask := l.Dir.Masker()
	number := 0
	inStack := false
	_ = eachLineAt(l.Dir, n, 0, func(line string, _ int64) bool { // an unreadable log is skipped
		number++
		if (last || !found) && wanted(logline.Plain(line)) {
			text := clean(mask, line, longRunesMax)
			log := path.Join(filepath.Base(l.Dir.NodeLogs()), filepath.Base(l.Dir.NodeLog(n)))
			d = facts.Death{Node: n, Line: text, Log: log, Number: number, Trace: []string{text}}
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
