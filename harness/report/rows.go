package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/history"
)

// rows assigns each process of the history to a row of the timeline. A client continues as a new process
// after each operation with an unknown outcome, so many processes can share one row.
type rows struct {
	of     map[history.Process]int
	labels []string
}

// maxRows bounds the number of rows in the timeline, and so its height.
const maxRows = 1000

// newRows decides in which row of the timeline to draw each process in ops.
//
// clients is the number of clients, or 0 if the history does not say which client ran which process. If it
// does say, each client gets one row for all of its processes. Otherwise each process takes the first row that
// is free when the process starts.
func newRows(ops []history.Op, clients int, c clock) rows {
	if clients > 0 {
		return rowsByClient(ops)
	}
	type life struct {
		process  history.Process
		client   string
		from, to int64
	}
	var lives []life
	seen := map[history.Process]int{}
	for _, op := range ops {
		from, to := c.op(op)
		i, ok := seen[op.Process]
		if !ok {
			i = len(lives)
			seen[op.Process] = i
			lives = append(lives, life{process: op.Process, client: clip(op.ClientName(), nameRunes), from: from})
		}
		lives[i].from, lives[i].to = min(lives[i].from, from), max(lives[i].to, to)
	}
	slices.SortStableFunc(lives, func(a, b life) int { return cmp.Compare(a.from, b.from) })
	l := rows{of: map[history.Process]int{}}
	var free []int64
	for _, v := range lives {
		row := slices.IndexFunc(free, func(until int64) bool { return until <= v.from })
		switch {
		case row >= 0 && l.labels[row] != v.client:
			l.labels[row] = fmt.Sprintf("row %d", row+1)
		case row >= 0: // the same client continues
		case len(free) == maxRows:
			row = slotOf(v.process, maxRows)
		default:
			row = len(free)
			free = append(free, 0)
			l.labels = append(l.labels, v.client)
		}
		free[row] = max(free[row], v.to)
		l.of[v.process] = row
	}
	return l
}

// rowsByClient gives each client a row. The label shows the client's name and the node that its first
// operation went to.
func rowsByClient(ops []history.Op) rows {
	firsts := map[string]*history.Op{}
	for i := range ops {
		if first := firsts[ops[i].ClientName()]; first == nil || ops[i].Process < first.Process {
			firsts[ops[i].ClientName()] = &ops[i]
		}
	}
	l := rows{of: map[history.Process]int{}}
	at := map[string]int{}
	for i, op := range slices.SortedFunc(maps.Values(firsts), func(a, b *history.Op) int {
		return cmp.Compare(a.Process, b.Process)
	}) {
		at[op.ClientName()] = i % maxRows
		if i < maxRows {
			l.labels = append(l.labels,
				strings.TrimSuffix(clip(op.ClientName(), nameRunes)+" · "+clip(string(op.Node), 12), " · "))
		}
	}
	for i := range ops {
		l.of[ops[i].Process] = at[ops[i].ClientName()]
	}
	return l
}

// slotOf returns p modulo clients. The result is never negative, even if p is.
func slotOf(p history.Process, clients int) int {
	return (int(p)%clients + clients) % clients
}
