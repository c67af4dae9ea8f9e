package linearizable

import (
	"context"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/relax"
	"senkei/checker/linearizable/search"
	"senkei/checker/model"
	"senkei/history"
)

// RefutedByWindows reports whether a window around any event, of one value or of the cell, is
// illegal. pruned leaves out first what the search leaves out.
func RefutedByWindows[S comparable](m model.Cell[S], ops []history.Op, pruned bool) bool {
	p := portfolio{object: objectOf(m)}
	ops = model.Relevant(ops)
	if pruned {
		ops = p.searchableOps(ops)
	}
	line := search.NewTimeline(ops, p.Kind)
	for at := range line.Events {
		for _, open := range p.cell.windowOpeners(ops) {
			w := relax.NewWindows(line, &engine.Progress{Events: at}, open)
			w.First = 1
			for range 2 {
				if w.Turn(context.Background(), engine.MaxSteps, engine.Beyond) == engine.Illegal {
					return true
				}
			}
		}
	}
	return false
}
