package models

import (
	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// elementwise gives the collection models their Parts and Divide methods. It treats each element separately,
// so that the report of a violation can leave out irrelevant elements.
//
// That is sound, because a legal history stays legal when an element is erased. To erase 3, for example, drop
// the operations that add or remove 3, and delete 3 from all other results.
type elementwise struct{}

// Parts returns the elements that op adds or returns.
func (elementwise) Parts(op history.Op) []string {
	switch {
	case op.In.Value != history.Absent:
		return []string{string(op.In.Value)}
	case inspect.IsRemoval(op) && op.Out.Value != history.Absent:
		return []string{string(op.Out.Value)}
	}
	var names []string
	for v := range op.Out.Value.Elements() {
		names = append(names, string(v))
	}
	return names
}

// Divide returns nil, because a collection cannot be split into a separate history for each element. For
// example, whether a dequeue may return 2 can depend on whether 1 is still in the queue.
func (elementwise) Divide([]history.Op) []model.Part { return nil }
