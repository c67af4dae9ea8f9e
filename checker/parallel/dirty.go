package parallel

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// ExplainDirtyReads takes the verdict for property p, and returns it with better explanations for dirty reads.
// It never changes the status.
//
// Say that a register holds 1, write(2) times out, one read returns 2, and all later reads return 1. The
// checker assumes that the write took effect, and blames the later reads for being stale. More likely, the
// store exposed the 2 before committing it, and then rolled the write back. In that case the wrong read is the
// read of 2.
//
// The new explanation comes from package durability. The summary also gains a count of the reads that were
// certainly dirty.
func (h *History) ExplainDirtyReads(p checker.Property, object checker.Verdict, lookup Lookup) checker.Verdict {
	if _, ok := p.(checker.Keyed); !ok || object.Status != checker.Invalid {
		return object
	}
	var certain, others []checker.Verdict
	var keys []string
	var doubts []*checker.Core
	reads, doubtful := 0, 0
	for _, part := range object.Parts {
		core := checker.CoreOf(part.Evidence)
		if part.Status != checker.Invalid || core == nil {
			others = append(others, part)
			continue
		}
		var shown *durability.Dirty
		for _, d := range h.dirtyReads(checker.InitialOf(p), part.Key, lookup) {
			if d.Certain {
				reads += len(d.Reads)
				keys = append(keys, part.Key)
			} else {
				doubtful += len(d.Reads)
			}
			moreCertain := shown != nil && d.Certain && !shown.Certain
			if showsRead(core, d) && (shown == nil || moreCertain) {
				shown = &d
			}
		}
		if shown != nil {
			proof := *core
			proof.Sentences, proof.Named, proof.Picture = shown.Sentences, shown.Named, nil
			part.Evidence, part.Reason = &proof, proof.Sentences[0]
			if !shown.Certain {
				doubts = append(doubts, &proof)
			}
		}
		if shown != nil && shown.Certain {
			certain = append(certain, part)
		} else {
			others = append(others, part)
		}
	}
	for _, core := range doubts {
		if doubtful > 1 {
			core.Sentences = append(core.Sentences, fmt.Sprintf("There were %d such reads in all.", doubtful))
		}
	}
	v := checker.MergeKeys(object.Property, append(certain, others...)...)
	// The summary must begin with the violation that the explanation shows.
	switch dirty := countDirty(reads, doubtful, slices.Compact(keys)); {
	case len(certain) > 0:
		v.Summary = dirty + "; " + v.Summary
	case reads > 0:
		v.Summary += "; also " + dirty
	}
	return v
}

func (h *History) dirtyReads(initial history.Initial, key string, lookup Lookup) []durability.Dirty {
	ops, err := lookup(key)
	if err != nil {
		return nil
	}
	return durability.DirtyReads(initial.Of(key), history.History{Ops: ops, Faults: h.Faults, Leaders: h.Leaders})
}

// showsRead reports whether the evidence c includes any of the dirty reads in d.Reads.
func showsRead(c *checker.Core, d durability.Dirty) bool {
	return slices.ContainsFunc(d.Reads, func(read history.Op) bool {
		return c.Culprit.ID == read.ID || slices.ContainsFunc(c.Ops, func(op history.Op) bool {
			return op.ID == read.ID
		})
	})
}

// countDirty returns a phrase that counts the dirty reads and lists their keys, such as "3 dirty reads of
// ...".
//
// reads is the number of reads that were certainly dirty. doubtful is the number of further reads that
// may have been dirty. If there are any of those, the phrase begins with "at least".
func countDirty(reads, doubtful int, keys []string) string {
	text := textfmt.Count(reads, "dirty read")
	if doubtful > 0 {
		text = "at least " + text
	}
	return text + " of " + checker.ListKeys(keys)
}
