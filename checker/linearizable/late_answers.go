package linearizable

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/model"
	"senkei/checker/violation"
	"senkei/history"
)

// This file lets an explanation use the answers that came after the end of its proof.
//
// A proof ends at the first impossible answer, which may be that of a bystander:
//
//	cas nothing → 1   |------|
//	cas nothing → 4    |------------|
//	read = 4            |-------|
//
// The history becomes illegal when the read ends. But the second compare-and-set succeeds a moment later, and the two
// conflict whatever the read returned. So we forget the read's answer, give the open operations of the proof theirs,
// and check again. That history demands less than the recorded one, so its violation is real too.

// bystandersMax bounds the answers that are forgotten, one after the other. Each costs a check.
const bystandersMax = 3

// explainWithLateAnswers replaces the sentences and the picture of core if its operations conflict without its culprit.
// The proof itself stays, because certificates and signatures depend on it.
func (l linearizable) explainWithLateAnswers(ctx context.Context, h history.History, core *checker.Core) {
	if len(h.Ops) > contradictionSearchOpsMax {
		return
	}

	late := map[int]bool{} // the IDs of the operations whose late answers count
	shown := core
	for range bystandersMax {
		for _, op := range shown.Ops {
			late[op.ID] = late[op.ID] || op.Outcome == history.Unknown
		}
		delete(late, shown.Culprit.ID)

		ops := knownBefore(h.Ops, core.Culprit.Complete, late)
		if ops == nil || l.decide(ctx, ops, minimize.CoreSteps).Answer != engine.Illegal {
			return
		}
		f := l.find(ctx, ops)
		if f.Answer != engine.Illegal || f.culprit.Complete <= shown.Culprit.Complete {
			return
		}

		shown = l.explain(ctx, core.Key, h, f)
		if ctx.Err() != nil || !slices.Equal(shown.Parts, core.Parts) || !slices.Equal(shown.First, core.First) {
			return // the rest of core would not fit the picture
		}
		named := violation.Distinct(append(slices.Clone(shown.Named), shown.Culprit)...)
		core.Sentences, core.Picture = shown.Sentences, &checker.Picture{Ops: named, Culprit: shown.Culprit}
	}
}

// knownBefore returns ops with only the answers that came before the given position, and those of the late operations.
// The result ends with the last late answer, and is nil if there is none.
func knownBefore(ops []history.Op, position int, late map[int]bool) (known []history.Op) {
	end := -1
	for _, op := range ops {
		if late[op.ID] && op.Outcome == history.OK {
			end = max(end, op.Complete)
		}
	}

	for _, op := range ops {
		if !late[op.ID] {
			op, _ = op.KnownAt(position - 1)
		}
		if op.Invoke < end {
			known = append(known, op)
		}
	}
	return model.Relevant(known)
}
