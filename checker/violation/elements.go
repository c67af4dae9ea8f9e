package violation

import (
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file accounts for the elements of a collection that a proof leaves out. A proof needs only one or two elements, so
// its reads are cut down to those, and it stops at the first one that is lost.

// listedElementsMax is the number of elements that a sentence or a label names.
const listedElementsMax = 6

// measureResults returns the number of elements in the recorded result of each operation that parts cuts down, by ID.
func measureResults(ops, recorded []history.Op, parts []string) (sizes map[int]int) {
	if len(parts) == 0 {
		return nil
	}
	isShown := map[int]bool{}
	for _, op := range ops {
		isShown[op.ID] = op.In.F != history.Txn && op.Out.Value.IsList()
	}

	for _, op := range recorded {
		if !isShown[op.ID] {
			continue
		}
		all := slices.Collect(op.Out.Value.Elements())
		if cut, _ := op.Within(parts); len(slices.Collect(cut.Out.Value.Elements())) < len(all) {
			if sizes == nil {
				sizes = map[int]int{}
			}
			sizes[op.ID] = len(all)
		}
	}
	return sizes
}

// SummarizeResult describes a collection of the given size by the parts that it has and lacks, as in "72 elements, without
// 23". kept is the collection, cut down to those parts.
func SummarizeResult(size int, kept history.Value, parts []string) string {
	var with []string
	for element := range kept.Elements() {
		with = append(with, string(element))
	}
	without := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return slices.Contains(with, part) })

	text := textfmt.Count(size, "element")
	if len(with) > 0 {
		text += ", with " + strings.Join(with, ", ")
	}
	if len(without) > 0 {
		text += ", without " + strings.Join(without, ", ")
	}
	return text
}

// Quote returns the request and the result of op, which is one of [Listed]. It sums up a result that the proof has cut
// down, because the remaining elements would look like the whole collection.
func Quote(c *checker.Core, op history.Op) string {
	shown := Shown(c)
	if len(shown.Parts) == 0 || op.In.F == history.Txn || !op.Out.Value.IsList() {
		return op.String()
	}

	size, isCut := shown.Picture.Sizes[op.ID]
	switch cut, _ := op.Within(shown.Parts); {
	case isCut:
		return fmt.Sprintf("%s = %s", op.In, SummarizeResult(size, cut.Out.Value, shown.Parts))
	case c.Picture == nil: // there was no time to look the result up
		return op.In.String()
	default:
		return op.String()
	}
}

// collectionModels lists the IDs of the models that keep each element until an operation returns it.
var collectionModels = []string{"set", "list", "fifo-queue", "unordered-queue", "priority-queue", "stack"}

// A Shortfall lists the acknowledged elements that a set, a list, a queue or a stack lacks in the end.
type Shortfall struct {
	// Last is the last operation that showed the whole collection: a read, a drain, or a removal that found nothing.
	Last history.Op
	// Missing holds the elements that were acknowledged before Last began, and that it lacks. Those of a queue or a
	// stack were not returned by any other operation either.
	Missing []history.Value
	// Unanswered counts the removals of unknown outcome. Each may have taken one of the missing elements.
	Unanswered int

	lacksInitial bool // Missing has an element with which the collection began
}

// Lost returns how many elements are certainly lost.
func (s Shortfall) Lost() int { return max(0, len(s.Missing)-s.Unanswered) }

// FindShortfall compares the acknowledged elements of one object with those that it had in the end. model is the ID of
// its model, and initial lists the elements with which it began. It finds none missing if the object is no collection,
// or if a drain of unknown outcome may have taken them.
func FindShortfall(model string, initial history.Value, ops []history.Op) (s Shortfall) {
	for _, op := range ops {
		isWhole := op.In.F == history.Read || op.In.F == history.Drain || isRemoval(op) && op.Out.Value == history.Absent
		if isWhole && op.Outcome == history.OK {
			s.Last = op
		}
	}
	if s.Last.Outcome != history.OK || !slices.Contains(collectionModels, model) {
		return Shortfall{}
	}

	copies := map[history.Value]int{} // that were returned
	for _, op := range ops {
		switch {
		case op.Outcome == history.Unknown && op.In.F == history.Drain:
			return Shortfall{}
		case op.Outcome == history.Unknown && isRemoval(op):
			s.Unanswered++
		case op.Outcome != history.OK:
		case isRemoval(op):
			copies[op.Out.Value]++
		case op.In.F == history.Drain || op.ID == s.Last.ID:
			for element := range op.Out.Value.Elements() {
				copies[element]++
			}
		}
	}

	isCounted := map[history.Value]bool{} // a set holds an element once, however often it is added
	expect := func(v history.Value) {
		if isCounted[v] {
			return
		}
		isCounted[v] = model == "set"
		if copies[v]--; copies[v] < 0 {
			s.Missing = append(s.Missing, v)
		}
	}

	for v := range initial.Elements() {
		expect(v)
	}
	s.lacksInitial = len(s.Missing) > 0
	for _, op := range ops {
		if isInsertion(op) && op.Outcome == history.OK && op.Complete < s.Last.Invoke {
			expect(op.In.Value)
		}
	}
	return s
}

func isInsertion(op history.Op) bool {
	return slices.Contains([]history.Func{history.Add, history.Append, history.Enqueue, history.Push}, op.In.F)
}

func isRemoval(op history.Op) bool { return op.In.F == history.Dequeue || op.In.F == history.Pop }

// CountLost returns a sentence that counts the lost elements, or "" if there are none but the one that the explanation
// of c names.
func (s Shortfall) CountLost(c *checker.Core) string {
	shown := Shown(c)
	isNamed := len(s.Missing) == 1 && shown.Culprit.ID == s.Last.ID &&
		slices.ContainsFunc(shown.Named, func(op history.Op) bool { return op.In.Value == s.Missing[0] })
	if s.Lost() == 0 || isNamed {
		return ""
	}

	var names []string
	for _, v := range s.Missing {
		names = append(names, textfmt.Shorten(v.String(), 40))
	}
	list, count := textfmt.JoinFirst(names, listedElementsMax), textfmt.Count(s.Lost(), "acknowledged element")
	if s.lacksInitial {
		count = textfmt.Count(s.Lost(), "element")
	}

	switch {
	case s.Last.In.F == history.Read:
		return fmt.Sprintf("The last read lacks %s: %s.", count, list)
	case s.Unanswered == 0:
		return fmt.Sprintf("In all, %s got lost: %s.", count, list)
	default:
		return fmt.Sprintf("In all, at least %s got lost, among %s; requests without an answer may have taken the rest.",
			count, list)
	}
}
