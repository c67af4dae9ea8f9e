package runcheck

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// describeLostAnswers returns sentences on the operations that a client program left unanswered because it crashed or
// hung. They count the operations, and quote the first.
//
// A program that is merely silent may be waiting for the store. Its operation counts only if no fault was in force, and
// the store served another client meanwhile.
func describeLostAnswers(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) (sentences []string) {
	var failed, silent []history.Op
	for _, ops := range keys {
		for i := range ops {
			switch op := &ops[i]; {
			case op.EndedWith(history.ClientFailed):
				failed = append(failed, *op)
			case op.EndedWith(history.ClientSilent) && !overlapsFault(op, faults):
				silent = append(silent, *op)
			}
		}
	}
	silent = whileOthersWereServed(silent, keys)

	if len(failed) > 0 {
		sentences = append(sentences, fmt.Sprintf(
			"The client program crashed or hung in %s, which says nothing about the store; see clients.log. The first: %s",
			textfmt.Count(len(failed), "operation"), checker.Cause(earliest(failed))))
	}
	if len(silent) > 0 {
		sentences = append(sentences, fmt.Sprintf(
			"The client program gave no answer to %s, although no fault was in force and others were served. The first: %s",
			textfmt.Count(len(silent), "operation"), checker.Cause(earliest(silent))))
	}
	return sentences
}

func overlapsFault(op *history.Op, faults []history.FaultInterval) bool {
	return slices.ContainsFunc(faults, func(f history.FaultInterval) bool { return f.Start <= op.End && op.Start <= f.End })
}

// whileOthersWereServed returns those of the silent operations in whose first half an operation of the same function
// began and succeeded on the same node. The first half leaves a program that retries the time to notice.
func whileOthersWereServed(silent []history.Op, keys iter.Seq2[string, []history.Op]) (found []history.Op) {
	if len(silent) == 0 {
		return nil
	}

	// Only operations of one kind are compared. An operation leaves its group once it is found.
	type kind struct {
		node history.NodeID
		f    history.Func
	}
	groups := map[kind][]history.Op{}
	for _, op := range silent {
		k := kind{op.Node, op.In.F}
		groups[k] = append(groups[k], op)
	}

	for _, ops := range keys {
		for i := range ops {
			other := &ops[i]
			k := kind{other.Node, other.In.F}
			group := groups[k]
			if other.Outcome != history.OK || len(group) == 0 {
				continue
			}

			remaining := group[:0]
			for _, op := range group {
				if op.Start <= other.Start && other.End <= (op.Start+op.End)/2 {
					found = append(found, op)
				} else {
					remaining = append(remaining, op)
				}
			}
			groups[k] = remaining
		}
	}
	return found
}

func earliest(ops []history.Op) history.Op {
	return slices.MinFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
}
