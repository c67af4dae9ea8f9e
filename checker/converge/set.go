package converge

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Set returns the property of a grow-only set that converges.
//
//   - A read must not return an element twice.
//   - A read may return an element only if there is an add of that element that began before the read ended, and
//     that did not fail.
//   - A final read must return every element whose add was acknowledged.
//   - A final read must also return every element that another read returned at least Options.Settle earlier.
func Set(o Options) checker.Property {
	return checker.Scanned{Scanner: property{Options: o, noun: "set", update: history.Add, check: checkSet}}
}

// Loss is an element that a final read lacks.
type Loss struct {
	Element   history.Value
	Add, Read history.Op
}

// LostElement returns the details of the lost element if v is a verdict of [Set] that reports one. It also
// searches the parts of a merged verdict. It returns false if no loss is reported.
func LostElement(v checker.Verdict) (Loss, bool) {
	if core := checker.CoreOf(v.Evidence); core != nil && len(v.Parts) == 0 && v.Kind == lostElement {
		add := core.Named[0]
		return Loss{Element: add.In.Value, Add: add, Read: core.Culprit}, true
	}
	for _, part := range v.Parts {
		if loss, ok := LostElement(part); ok {
			return loss, true
		}
	}
	return Loss{}, false
}

func checkSet(o object) finding {
	reads := o.succeeded(history.Read)
	for _, read := range reads {
		if v := read.Out.Value; v != history.Absent && !v.IsList() {
			return finding{doubt: fmt.Sprintf("%s returned %s, which is no list", o.name(read), show(v))}
		}
	}
	table := newElementTable(o.ops)
	impossible := scanSetReads(o, table, reads)
	// We report only one violation. If the history has several kinds, prefer a lost element, which is the most
	// serious. It is also the only kind that Maelstrom detects, so a user who runs both tools sees the same
	// violation in both.
	end := checkLastSetReads(o, table, reads)
	if impossible.isViolation() && !end.isViolation() {
		return impossible
	}
	return end
}

// scanSetReads looks for a read that is wrong however much the replicas lag, such as one that returns an
// element twice, or an element that nobody added. It returns the first such violation.
//
// The same pass also updates element.firstProof, the earliest operation that shows each element to be in the
// set.
func scanSetReads(o object, t *elementTable, reads []*history.Op) (first finding) {
	// These three slices are indexed like t.elements. The loop uses them because they are compact enough to
	// fit in the processor's cache.
	lastRead := make([]int, len(t.elements))  // the last read that returned the element, numbered from 1
	provenAt := make([]int, len(t.elements))  // element.firstProof.Complete
	allowedAt := make([]int, len(t.elements)) // element.add.Invoke, or Never if the add failed
	for i, e := range t.elements {
		provenAt[i], allowedAt[i] = history.Never, history.Never
		if e.firstProof != nil {
			provenAt[i] = e.firstProof.Complete
		}
		if e.add.Outcome != history.Failed {
			allowedAt[i] = e.add.Invoke
		}
	}
	for n, read := range reads {
		for item, i := range t.indexes(read.Out.Value) {
			if i == notAdded || read.Complete < allowedAt[i] || lastRead[i] == n+1 {
				if !first.isViolation() {
					first = explainSetItem(o, t, read, item)
				}
				continue
			}
			lastRead[i] = n + 1
			if read.Complete < provenAt[i] {
				provenAt[i] = read.Complete
				t.elements[i].witness(read)
			}
		}
	}
	return first
}

// explainSetItem explains why a read should not have returned the item at the given index of its result.
func explainSetItem(o object, t *elementTable, read *history.Op, item int) finding {
	v := slices.Collect(read.Out.Value.Elements())[item]
	f := finding{
		kind: foreignElement, culprit: read, element: v,
		sentence: fmt.Sprintf("%s returned %s", o.name(read), show(v)),
		stricter: "it looks only for missing elements",
	}
	index, ok := t.byValue[v]
	if !ok {
		f.sentence += ", which nobody added" + toKey(o.key)
		return f
	}
	switch add := t.elements[index].add; {
	case add.Outcome == history.Failed:
		f.sentence += fmt.Sprintf(", although %s's add of it%s failed", add.ClientName(), add.On())
		f.others = []*history.Op{add}
	case read.Complete < add.Invoke:
		f.sentence += fmt.Sprintf(" before %s began to add it", add.ClientName())
		f.others = []*history.Op{add}
	default:
		f.kind = repeatedElement
		f.sentence += " more than once"
	}
	return f
}

// checkLastSetReads checks that the replicas ended with every element that they should have: those whose add
// was acknowledged, and those that some read returned.
func checkLastSetReads(o object, t *elementTable, reads []*history.Op) finding {
	if !slices.ContainsFunc(t.elements, func(e element) bool { return e.firstProof != nil }) {
		return finding{}
	}
	var result finding
	last := o.lastReads(reads)
	for _, read := range last {
		missing := missingElements(t, read)
		if len(missing) == 0 {
			continue
		}
		overdue := slices.DeleteFunc(slices.Clone(missing), func(e *element) bool {
			return !o.quiet.isFinal(read) || !o.quiet.settledSince(endOf(e.firstProof), read)
		})
		if len(overdue) > 0 {
			f := explainLoss(o, read, overdue)
			if len(missingElements(t, last[0])) == 0 {
				f.stricter = "it looks for missing elements only in the last read of the run, which has them all"
			}
			return f
		}
		if result.doubt == "" {
			result.doubt = fmt.Sprintf("%s lacks the element %s, but %s",
				o.nameLast(read), show(missing[0].value), o.quiet.describeWhyInconclusive(read, history.Add))
		}
	}
	if on, found := o.findNodeWithoutRead(last); found {
		result.doubt = fmt.Sprintf("no read%s%s succeeded, so no loss could show there", o.of(), on)
	}
	return result
}

// missingElements returns the elements that are known to be in the set, but that the read did not return.
func missingElements(t *elementTable, read *history.Op) []*element {
	present := make([]bool, len(t.elements))
	for _, i := range t.indexes(read.Out.Value) {
		if i != notAdded {
			present[i] = true
		}
	}
	var missing []*element
	for i := range t.elements {
		if e := &t.elements[i]; e.firstProof != nil && !present[i] {
			missing = append(missing, e)
		}
	}
	return missing
}

// explainLoss explains a final read that lacks elements. It names one of the lost elements, and prefers an element
// whose add was acknowledged.
func explainLoss(o object, read *history.Op, lost []*element) finding {
	e := lost[max(0, slices.IndexFunc(lost, func(e *element) bool { return e.add.Outcome == history.OK }))]
	proof, others := e.add, []*history.Op{e.add}
	if e.add.Outcome != history.OK {
		proof, others = e.firstProof, append(others, e.firstProof)
	}
	fact := fmt.Sprintf("%s's %s of %s%s was acknowledged", proof.ClientName(), o.add, show(e.value), proof.On())
	if proof.In.F == history.Read {
		fact = fmt.Sprintf("%s returned %s", o.name(proof), show(e.value))
	}
	lacks := "it"
	if len(lost) > 1 {
		lacks += " and " + textfmt.Count(len(lost)-1, "other element")
	}
	return finding{
		kind:    lostElement,
		culprit: read, others: others, element: e.value,
		sentence: fmt.Sprintf("%s, but %s's final read%s%s, %s, lacks %s",
			fact, read.ClientName(), o.of(), read.On(), o.quiet.describeWait(read, o.add), lacks),
	}
}
