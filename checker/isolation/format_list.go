package isolation

import (
	"slices"
	"strings"

	"senkei/history/txn"
)

// listElementsMax is the length of the longest list that is printed in full.
const listElementsMax = 8

// unknownElements is a placeholder for a run of list elements that the history does not record. formatList
// prints it as "…".
const unknownElements = -1

// formatList formats the elements of a list. It abridges a long list to its last elements, plus the elements
// that markRelevant has marked and their neighbours.
func (fo formatter) formatList(elements []int32) string {
	tail := listElementsMax
	if len(elements) > listElementsMax && slices.ContainsFunc(elements, func(v int32) bool { return fo.versions[v] }) {
		tail = 2
	}
	var parts []string
	for n, v := range elements {
		followsFocus := n > 0 && fo.versions[elements[n-1]]
		precedesFocus := n+1 < len(elements) && fo.versions[elements[n+1]]
		isKept := fo.versions[v] || followsFocus || precedesFocus || n >= len(elements)-tail
		if v != unknownElements && isKept {
			parts = append(parts, fo.value(v))
		} else if len(parts) == 0 || parts[len(parts)-1] != "…" {
			parts = append(parts, "…")
		}
	}
	return "[" + strings.Join(parts, " ") + "]"
}

// The method "initial" returns the initial contents of a key, as version numbers. A register has one version,
// and a list has one for each element. The result is nil if the key starts empty.
func (fo formatter) initial(key int32) []int32 {
	if fo.h.Initial == nil {
		return nil
	}
	return fo.h.Initial[key]
}

// formatRead formats the result of the read that is operation n of transaction i. For a list, the result includes the
// transaction's own earlier appends.
func (fo formatter) formatRead(i int32, n int) string {
	ops := fo.h.OpsOf(i)
	op := ops[n]
	if !fo.h.Lists {
		return fo.formatRegister(op)
	}
	others := slices.Concat(fo.initial(op.Key()), fo.h.Orders[op.Key()][:op.Version])
	all, own := slices.Clone(others), writtenVersions(ops[:n], op.Key())
	hasAppended := len(own) > 0
	for _, f := range fo.h.Flaws {
		switch {
		case int(f.Op) != int(fo.h.Txns[i].First)+n:
		case f.Kind == txn.Incompatible:
			all = others
			if f.Other == none { // the read lacks an element that the list started with
				all = all[:slices.Index(all, f.Instead)]
			}
			if f.IsLast && !hasAppended {
				all = append(all, f.Element)
			} else if f.Element != none {
				all = append(all, f.Element, unknownElements)
				own = nil
			}
			return fo.formatList(append(all, own...))
		case f.Kind == txn.Internal:
			own = own[slices.Index(own, f.Instead)+1:]
			if f.Element != none && (len(all) == 0 || all[len(all)-1] != f.Element) {
				all = append(all, unknownElements, f.Element)
			}
		}
	}
	return fo.formatList(append(all, own...))
}

// formatReadAt is like formatRead, but identifies the read by its index in History.Ops.
func (fo formatter) formatReadAt(op int32) string {
	i := fo.h.TxnOf(op)
	return fo.formatRead(i, int(op)-int(fo.h.Txns[i].First))
}

// formatRegister formats the result of a register read.
func (fo formatter) formatRegister(op txn.Op) string {
	switch initial := fo.initial(op.Key()); {
	case op.Version != txn.Nothing:
		return fo.value(op.Version)
	case initial != nil:
		return fo.value(initial[0])
	default:
		return "nothing"
	}
}

// markRelevant marks the operations and list elements that the refutation f depends on. When a long
// transaction or list is shortened for display, the marked items are kept.
func (fo formatter) markRelevant(f Refutation) {
	if f.Flaw != nil {
		for _, v := range f.Flaw.Versions {
			fo.versions[v] = true
		}
		fo.ops[int32(fo.h.Txns[f.Flaw.Txn].First)+int32(max(0, f.Flaw.Op))] = true
	}
	if f.Cycle != nil {
		for _, s := range f.Cycle.Steps {
			for _, at := range []int32{s.FromOp, s.ToOp} {
				if at == none {
					continue
				}
				fo.ops[at] = true
				if op := fo.h.Ops[at]; op.Kind() == txn.Write {
					fo.versions[op.Version] = true
				}
			}
			if s.Kind == ReadWrite && lostAppend(fo.h, f.Cycle) != none {
				fo.versions[firstLaterElement(fo.h, fo.h.Ops[s.FromOp], s.To)] = true
			}
		}
	}
	for _, c := range f.Either {
		fo.markRelevant(c.Then)
	}
}
