package parallel

import (
	"context"

	"senkei/checker"
	"senkei/checker/violation"
)

// Illustrate chooses the operations that reports show of the violation in v, and stores them in its evidence. If the
// time runs out, reports show what the evidence holds by itself. It also adds the sentences of [violation.Annotate].
func (h *History) Illustrate(ctx context.Context, v checker.Verdict) {
	core := checker.CoreOf(v.Evidence)
	if core == nil {
		return
	}
	ctx, stop := WithTimeShare(ctx, 20)
	defer stop()

	proof := *core // an abandoned call must not share core
	lookup := h.Lookup()
	picture, done := Await(ctx, func() *checker.Picture { return violation.Illustrate(&proof, h.Keys(), lookup) })
	if done {
		core.Picture = picture
	}
	core.Sentences = violation.Annotate(core)
}
