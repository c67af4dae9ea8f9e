package linearizable

import (
	"context"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/relax"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/model"
	"senkei/history"
)

// RefutedByWindows reports whether the window around any event is illegal, for a single value or
// for the whole cell. If pruned is set, it first prunes the operations as the search does.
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
