package growonly

import (
	"fmt"
	"slices"

	"senkei/checker/models/internal/collection"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
)

// ExplainSet puts a violation into words. It points out an element that is missing, was never added, or was
// returned too often.
func ExplainSet(ops, essential []history.Op) *prose.Narrative {
	return collection.ExplainElements(ops, essential, "added")
}

// ExplainList puts a violation into words. It recognizes a read that lacks an element, shows elements in the
// wrong order, or returns an element more often than it was appended.
func ExplainList(ops, essential []history.Op) *prose.Narrative {
	if told := collection.ExplainElements(ops, essential, "appended"); told != nil {
		return told
	}
	if len(essential) == 1 {
		places := map[history.Value]int{}
		for i, v := range inspect.ReturnedElements(essential[0]) {
			places[v] = i
		}
		return collection.ExplainAppendOrder(ops, essential[0], places)
	}
	return explainDivergentReads(ops, essential)
}

// explainDivergentReads describes two reads of an append-only list where neither result is a prefix of the other.
func explainDivergentReads(ops, essential []history.Op) *prose.Narrative {
	if len(essential) != 2 || !inspect.AllHaveFunc(essential, history.Read) {
		return nil
	}
	a, b := inspect.ReturnedElements(essential[0]), inspect.ReturnedElements(essential[1])
	if shorter := min(len(a), len(b)); slices.Equal(a[:shorter], b[:shorter]) {
		return nil
	}
	return prose.Tell(fmt.Sprintf("%s's read%s returned %s, and %s's read%s returned %s, "+
		"but elements are appended at the end: one of these lists has to begin with the other",
		essential[0].ClientName(), essential[0].On(), inspect.FindOriginal(ops, essential[0]).Out.Value,
		essential[1].ClientName(), essential[1].On(), inspect.FindOriginal(ops, essential[1]).Out.Value))
}
