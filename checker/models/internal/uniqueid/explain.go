package uniqueid

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
)

// FindRival returns the other request that got the same ID as op. In a long history, a search would give up before only
// these two are left.
func FindRival(ops []history.Op, op history.Op) (rival history.Op, found bool) {
	for _, other := range ops {
		isEarlier := other.ID != op.ID && !model.IsStep(other) && inspect.IsAcked(other) && other.Complete <= op.Complete
		if isEarlier && other.Out.Value == op.Out.Value && op.Out.Value != history.Absent {
			return other, true
		}
	}
	return history.Op{}, false
}

// Explain puts a violation into words. It points out the clients that received a duplicate ID, or no ID.
func Explain(ops []history.Op, culprit history.Op) *prose.Narrative {
	switch rival, found := FindRival(ops, culprit); {
	case found:
		pair := []history.Op{rival, culprit}
		slices.SortStableFunc(pair, func(a, b history.Op) int { return a.Invoke - b.Invoke })
		return prose.Tell(fmt.Sprintf("name %s was given twice: to %s%s and to %s%s",
			culprit.Out.Value, pair[0].ClientName(), pair[0].On(), pair[1].ClientName(), pair[1].On())).About(pair...)
	case culprit.Out.Value == history.Absent:
		return prose.Tell(fmt.Sprintf("%s was given no name", culprit.ClientName())).About(culprit)
	default:
		return prose.Tell(fmt.Sprintf("name %s was given to %s%s, but it had been given before the history began",
			culprit.Out.Value, culprit.ClientName(), culprit.On())).About(culprit)
	}
}
