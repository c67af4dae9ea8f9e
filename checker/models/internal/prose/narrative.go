package prose

import (
	"fmt"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// A Narrative holds the sentences about a violation, and the operations that a picture of it must show.
type Narrative struct {
	sentences []string
	named     []history.Op // if empty, the sentences are about all essential operations, and no others
}

// Tell returns a narrative with each argument as a sentence.
func Tell(first string, others ...string) *Narrative {
	n := &Narrative{sentences: []string{textfmt.Sentence(first)}}
	for _, other := range others {
		n.sentences = append(n.sentences, textfmt.Sentence(other))
	}
	return n
}

// About records operations that the sentences name, and returns n.
func (n *Narrative) About(ops ...history.Op) *Narrative {
	n.named = append(n.named, ops...)
	return n
}

// Parts returns the sentences and the operations of n, which may be nil.
func (n *Narrative) Parts() (sentences []string, named []history.Op) {
	if n == nil {
		return nil, nil
	}
	return n.sentences, n.named
}

// Sentences returns the sentences of n, which may be nil.
func (n *Narrative) Sentences() []string {
	sentences, _ := n.Parts()
	return sentences
}

// ExplainFailedWrite explains that observer saw v, which nobody can have stored, by a request to store v that was
// reported to have had no effect. seen is the clause about observer. The result is nil if no such request had begun.
func ExplainFailedWrite(seen string, ops []history.Op, observer history.Op, v history.Value) *Narrative {
	var denied []history.Op
	for i := range ops {
		op := &ops[i]
		if op.In.Value != v || op.In.ReadOnly() || op.ID == observer.ID || inspect.Precedes(observer, *op) {
			continue
		}
		neededIt := op.In.F == history.CAS && op.In.Expect == v
		if !neededIt && (op.Outcome == history.Failed || inspect.IsRefusedCAS(op)) {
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
		seen += fmt.Sprintf(", although %s request to store %s, namely %s, failed or was refused",
			each, v, ListRequests(denied))
	case last.Outcome == history.Failed:
		seen += ", so " + last.Request() + " took effect although it was reported as failed"
	default:
		seen += fmt.Sprintf(", although %s was refused because it found %s, and nobody else had stored %s",
			last.Request(), last.Out.Value, v)
	}
	return Tell(seen).About(observer).About(ListedOps(denied)...)
}
