package report

import (
	"slices"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
)

// withFuncNames returns a copy of r in which the operations have the names in r.FuncNames.
func (r Report) withFuncNames() Report {
	if len(r.FuncNames) == 0 {
		return r
	}
	rename := func(ops []history.Op) []history.Op {
		ops = slices.Clone(ops)
		for i := range ops {
			if name, ok := r.FuncNames[ops[i].In.F]; ok {
				ops[i].In.F = history.Func(name)
			}
		}
		return ops
	}
	r.History.Ops = rename(r.History.Ops)
	if all := r.All; all != nil {
		r.All = func(yield func(string, []history.Op) bool) {
			all(func(key string, ops []history.Op) bool { return yield(key, rename(ops)) })
		}
	}
	if core := checker.CoreOf(r.Verdict.Evidence); core != nil {
		renamed := *violation.Shown(core)
		picture := *renamed.Picture
		picture.Ops, picture.Origins = rename(picture.Ops), rename(picture.Origins)
		picture.Culprit = rename([]history.Op{picture.Culprit})[0]
		renamed.Picture = &picture
		r.Verdict.Evidence = &renamed
	}
	return r
}
