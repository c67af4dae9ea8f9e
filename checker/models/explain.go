package models

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file holds the helpers that the narrate methods share, mostly for building phrases.
//
// A narrate method puts a violation into words. It receives the essential operations: a few operations whose
// results contradict each other, whatever the other operations did. A sentence that states those results is
// therefore enough to prove the violation. If the method has no sentence for a case, it returns nil, and the
// caller just lists the operations.
//
// The results of the essential operations may be cut down to a few elements, so a sentence that quotes a whole
// collection takes it from [asRecorded]. The test of explanations in internal/dev/damage needs a clause for each wording.

// A narrative holds the sentences about a violation, and the operations that a picture of it must show.
type narrative struct {
	sentences []string
	named     []history.Op // if empty, the sentences are about all essential operations, and no others
}

// tell returns a narrative with each argument as a sentence.
func tell(first string, others ...string) *narrative {
	n := &narrative{sentences: []string{textfmt.Sentence(first)}}
	for _, other := range others {
		n.sentences = append(n.sentences, textfmt.Sentence(other))
	}
	return n
}

// about records operations that the sentences name, and returns n.
func (n *narrative) about(ops ...history.Op) *narrative {
	n.named = append(n.named, ops...)
	return n
}

// asRecorded returns op with the whole result that it has in ops.
func asRecorded(ops []history.Op, op history.Op) history.Op {
	if i := slices.IndexFunc(ops, func(other history.Op) bool { return other.ID == op.ID }); i >= 0 {
		return ops[i]
	}
	return op
}

// tellDenied explains that observer saw v, which nobody can have stored, by a request to store v that was reported to
// have had no effect. seen is the clause about observer. The result is nil if no such request had begun.
func tellDenied(seen string, ops []history.Op, observer history.Op, v history.Value) *narrative {
	var denied []history.Op
	for i := range ops {
		op := &ops[i]
		if op.In.Value != v || op.In.ReadOnly() || op.ID == observer.ID || precedes(observer, *op) {
			continue
		}
		neededIt := op.In.F == history.CAS && op.In.Expect == v
		if !neededIt && (op.Outcome == history.Failed || isRefusedCAS(op)) {
			denied = append(denied, *op)
		}
	}
	if len(denied) == 0 {
		return nil
	}

	// The clauses have no colon, so that a verdict which is abridged at one still names the request.
	last := denied[len(denied)-1]
	switch {
	case len(denied) > 1:
		each := "each"
		if observer.In.F == history.CAS && observer.In.Value == v {
			each = "each other"
		}
		seen += fmt.Sprintf(", although %s request to store %s, namely %s, failed or was refused", each, v, listRequests(denied))
	case last.Outcome == history.Failed:
		seen += ", so " + last.Request() + " took effect although it was reported as failed"
	default:
		seen += fmt.Sprintf(", although %s was refused because it found %s, and nobody else had stored %s",
			last.Request(), last.Out.Value, v)
	}
	return tell(seen).about(observer).about(lastListed(denied)...)
}

// listedMax is the number of requests that a list names. It counts the others.
const listedMax = 3

// lastListed returns those of ops that [listRequests] names.
func lastListed(ops []history.Op) []history.Op { return ops[max(0, len(ops)-listedMax):] }

// listRequests lists the operations' requests in prose. Of a long list, it names only the last few.
func listRequests(ops []history.Op) string {
	var names []string
	for _, op := range lastListed(ops) {
		names = append(names, op.Request())
	}
	if more := len(ops) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return textfmt.Enumerate(names)
}

// clientName names the client of an operation.
func clientName(op history.Op) string { return op.Who() }

// objectName names an object in a sentence: "lock k1", or "the lock" if it has no key.
func objectName(kind string, op history.Op) string {
	if op.In.Key == "" {
		return "the " + kind
	}
	return kind + " " + history.ShowKey(op.In.Key)
}

// underKey returns a phrase such as " in k1" for the key of op, or "" if it has none. A model sees only one key, so it
// must not claim that a value was stored nowhere.
func underKey(preposition string, op history.Op) string {
	if op.In.Key == "" {
		return ""
	}
	return " " + preposition + " " + history.ShowKey(op.In.Key)
}

// precedes reports whether the first operation had ended when the second began.
func precedes(a, b history.Op) bool { return a.Complete < b.Invoke }

// describeGap describes the gap from a's end to b's start: "312 ms before process 6's read on n2 began".
func describeGap(a, b history.Op) string {
	return fmt.Sprintf("%s %s's %s%s began",
		textfmt.RelativeTime(b.Start-a.End, "before"), clientName(b), b.In.F.Noun(), b.On())
}

// listClients names the clients of some operations: "processes 5, 6 and 7", "clients a and b".
func listClients(ops []history.Op) string {
	var all []string
	for _, op := range ops {
		if name := clientName(op); !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	for kind, plural := range map[string]string{"process ": "processes ", "client ": "clients "} {
		var names []string
		for _, name := range all {
			if name, alike := strings.CutPrefix(name, kind); alike {
				names = append(names, name)
			}
		}
		if len(names) == len(all) && len(all) > 1 {
			return plural + textfmt.Enumerate(names)
		}
	}
	return textfmt.Enumerate(all)
}

// allFromClient reports whether the named client issued all the operations.
func allFromClient(name string, ops []history.Op) bool {
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return clientName(op) != name })
}

// allHaveFunc reports whether ops is non-empty and all its operations have the function f, such as
// history.Read.
func allHaveFunc(ops []history.Op, f history.Func) bool {
	return len(ops) > 0 && !slices.ContainsFunc(ops, func(op history.Op) bool { return op.In.F != f })
}

// allBefore reports whether every operation in ops had ended when the operation "last" began.
func allBefore(ops []history.Op, last history.Op) bool {
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return !precedes(op, last) })
}

// describeResult returns a clause that says that op observed v, such as "process 6's read on n2 had returned
// 5".
func describeResult(op history.Op, v history.Value) string {
	verb := "returned"
	if op.In.F == history.CAS {
		verb = "found"
	}
	return fmt.Sprintf("%s's %s%s had %s %s", clientName(op), op.In.F.Noun(), op.On(), verb, v)
}
