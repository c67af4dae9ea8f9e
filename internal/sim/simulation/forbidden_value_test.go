package simulation

import (
	"context"

	"senkei/checker"
	"senkei/history"
)

// forbiddenValue is a property that fails if the value was definitely written.
type forbiddenValue struct{ value history.Value }

func (forbiddenValue) Name() string  { return "offended" }
func (forbiddenValue) Model() string { return "" }

func (v forbiddenValue) CheckKey(ctx context.Context, _ string, h history.History, lim checker.Limits) checker.Verdict {
	return v.Check(ctx, h, lim)
}

func (v forbiddenValue) Check(_ context.Context, h history.History, _ checker.Limits) checker.Verdict {
	for _, op := range h.Ops {
		if op.In.F == history.Write && op.In.Value == v.value && op.Outcome == history.OK {
			return checker.Verdict{
				Property: "offended", Status: checker.Invalid, Reason: "it was written",
				Evidence: &checker.Core{Sentences: []string{"it was written"}, Culprit: op},
			}
		}
	}
	return checker.Verdict{Property: "offended", Status: checker.Valid}
}
