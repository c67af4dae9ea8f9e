package growonly

import (
	"slices"
	"strings"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// DecideList checks the history of a list, provided that no value is appended twice. It takes O(n log n) time,
// plus time linear in the size of the reads' results.
//
// In a legal history, the result of each read is a prefix of the longest result. The longest read therefore
// gives the order of the appends whose elements it contains. (Kingsbury and Alvaro, "Elle", VLDB 2020, call
// such histories recoverable.) DecideList checks that order against real time.
//
// Here the read puts append(2) first. That is a violation, because append(1) had ended when append(2) began:
//
//	append 1       |--|
//	append 2             |--|
//	read = [2,1]               |--|
//
// A violation comes with a subset of ops as proof. That subset may omit any read, and any append whose
// element the remaining reads did not return.
func DecideList(ops []history.Op) (model.Decision, bool) {
	l, applies := newListReads(ops)
	if !applies {
		return model.Decision{}, false
	}
	if violation := l.inferOrder(); violation != nil {
		return *violation, true
	}
	return l.newHistory().decide(l.ranks()), true
}

// OrderList returns a linearization in which the appends have the order that the reads show; see DecideList. An
// indeterminate append is included only if a read returned its element.
func OrderList(ops []history.Op) []int {
	l, _ := newListReads(ops)
	l.inferOrder()
	return decision.Linearize(l.ranks())
}

// listReads indexes the reads and appends in the history of a list. It also holds the order of the appends,
// which is inferred from the reads.
type listReads struct {
	ops     []history.Op
	appends map[history.Value]int // by element: the position of its append
	reads   []int                 // positions of the acknowledged reads
	listPrefixes
	indexOf []int // by position: the list index of that append's element, or noIndex
}

// newListReads indexes the appends and reads in ops. The second result is false if a value was appended
// twice, or if ops has an operation that a list does not support.
func newListReads(ops []history.Op) (l *listReads, applies bool) {
	l = &listReads{
		ops:          ops,
		appends:      make(map[history.Value]int, inspect.CountFunc(ops, history.Append)),
		listPrefixes: listPrefixes{witness: noIndex},
	}
	for i := range ops {
		switch op := &ops[i]; {
		case op.Outcome == history.Failed:
		case op.In.F == history.Append:
			if _, again := l.appends[op.In.Value]; again {
				return l, false
			}
			l.appends[op.In.Value] = i
		case op.In.F != history.Read:
			return l, false
		case op.Outcome == history.OK:
			l.reads = append(l.reads, i)
		}
	}
	return l, true
}

// inferOrder finds the longest read, and matches each element of that read to its append. It then checks that every
// other read returned a prefix of the longest read. It returns the violation, if any.
func (l *listReads) inferOrder() *model.Decision {
	for _, i := range l.reads {
		v := l.ops[i].Out.Value
		if v != history.Absent && !strings.HasPrefix(string(v), "[") {
			return new(decision.Violationf([]int{i}, "a read returned %s, which is not a list", v))
		}
		if l.witness == noIndex || len(v) > len(l.longest) {
			l.longest, l.witness = v, i
		}
	}
	l.indexOf = slices.Repeat([]int{noIndex}, len(l.ops))
	for v := range l.longest.Elements() {
		if violation := l.checkElement(v, l.witness); violation != nil {
			return violation
		}
		l.indexOf[l.appends[v]] = len(l.elements)
		l.addElement(v)
	}
	for _, i := range l.reads {
		if v := l.ops[i].Out.Value; !l.hasPrefix(v) {
			return l.refuteDivergence(v, i)
		}
	}
	return nil
}

// checkElement checks the element v, which ops[read] returned. It returns a violation if nobody appended v,
// or if v has already been seen at another index of the list.
func (l *listReads) checkElement(v history.Value, read int) *model.Decision {
	by, appended := l.appends[v]
	switch {
	case !appended:
		return new(l.newHistory().violationForElements([]history.Value{v}, []int{read},
			"a read returned %s, which nobody had appended there", v))
	case l.indexOf[by] != noIndex:
		return new(l.newHistory().violationForElements([]history.Value{v}, []int{read}, "a read returned %s twice", v))
	}
	return nil
}

// refuteDivergence returns the violation for ops[read], whose result v is not a prefix of the longest result.
// The violation is about the first index at which the two lists differ.
func (l *listReads) refuteDivergence(v history.Value, read int) *model.Decision {
	at := 0
	for here := range v.Elements() {
		if there := l.elements[at]; here != there {
			by, appended := l.appends[here]
			repeated := appended && l.indexOf[by] != noIndex && l.indexOf[by] < at
			if !appended || repeated {
				return l.checkElement(here, read)
			}
			return new(l.newHistory().violationForElements([]history.Value{here, there}, []int{read, l.witness},
				"two reads begin alike, but then one returned %s and the other one %s", here, there))
		}
		at++
	}
	panic("models: two reads are said to differ that do not")
}

// ranks numbers the operations in the order that the reads require. Lower numbers (ranks) must take effect
// first. If the final list is [a, b], the ranks are:
//
//	1   reads of []
//	2   the append of a
//	3   reads of [a]
//	4   the append of b
//	5   reads of [a, b]
func (l *listReads) ranks() []decision.RankedOp {
	ranked := make([]decision.RankedOp, 0, len(l.ops))
	for i := range l.ops {
		op := &l.ops[i]
		r := decision.RankedOp{Position: i, Invoke: op.Invoke, Complete: inspect.Deadline(*op)}
		switch {
		case op.Outcome == history.Failed || inspect.IsUnackedRead(op):
			continue
		case op.In.F == history.Read:
			r.MinRank = 2*l.sizeOf(op.Out.Value) + 1
			r.MaxRank = r.MinRank
		case l.indexOf[i] != noIndex:
			r.MinRank = 2 * (l.indexOf[i] + 1)
			r.MaxRank = r.MinRank
		case inspect.IsAcked(*op):
			// This append succeeded, but no read returned its element, so the append must come after all reads.
			// Even the longest read has only the rank 2*len(l.elements)+1, so allow any rank above that.
			r.MinRank, r.MaxRank = 2*(len(l.elements)+1), decision.AnyRank
		default:
			continue // the append's outcome is unknown and nobody read its element, so assume that it never happened
		}
		ranked = append(ranked, r)
	}
	return ranked
}

func (l *listReads) newHistory() growOnlyHistory {
	return growOnlyHistory{ops: l.ops, verb: "appended", adder: func(v history.Value) int {
		if by, appended := l.appends[v]; appended {
			return by
		}
		return noIndex
	}, reader: func(v history.Value) int {
		first := l.witness
		for _, i := range l.reads {
			if l.sizeOf(l.ops[i].Out.Value) > l.indexOf[l.appends[v]] && l.ops[i].Complete < l.ops[first].Complete {
				first = i
			}
		}
		return first
	}}
}
