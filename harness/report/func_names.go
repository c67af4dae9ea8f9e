package report

import (
	"slices"

	"senkei/checker"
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
		renamed := *core
		renamed.Ops, renamed.Named = rename(core.Ops), rename(core.Named)
		renamed.Culprit = rename([]history.Op{core.Culprit})[0]
		if l := core.Loss; l != nil {
			ops := rename([]history.Op{l.Write, l.Seen, l.Missed})
			renamed.Loss = &checker.Loss{Write: ops[0], Seen: ops[1], Missed: ops[2]}
		}
		r.Verdict.Evidence = &renamed
	}
	return r
}
