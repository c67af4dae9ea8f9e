package pipeline

import (
	"context"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
)

// HasWatches reports whether p is the property of registers with lasting watches, which needs [Request.Watched].
func HasWatches(p checker.Property) bool {
	registers, _ := p.(changes.Registers)
	return registers.Watched
}

// planWatched completes the plan for [Request.Watched].
func (p plan) planWatched() (plan, error) {
	hasInitial := p.Initial.Every != history.Absent || len(p.Initial.Keys) > 0
	if p.Level != "" || p.Certificate.Path != "" || hasInitial {
		return p, usagef("a history with lasting watches takes none of --level, --certificate and --initial")
	}

	p.spec, p.Property = specs.KV, changes.Registers{Watched: true}
	p.Read.Operations = true
	p.Read.Admit = func(op *history.Op) error {
		// Nobody knows what a malformed batch has changed, so any answer after it could look wrong.
		if op.In.F == history.Batch && len(changes.ParseBatch(op.In.Value)) == 0 {
			return usagef("operation %d, %s: a batch needs a list of [key, value], with each key once and as a string", op.ID, op)
		}
		if op.In.F.SpansKeys() {
			return nil
		}
		return admit(specs.KV, op)
	}
	return p, nil
}

// withWatches adds the check of lasting watches to the verdict on the registers. A file carries no promise, so its
// revisions need not rise in real time, and its deletes need not have any.
func withWatches(ctx context.Context, h *parallel.History, registers checker.Verdict, lim checker.Limits) checker.Verdict {
	registers = changes.ExcuseBatchKeys(registers, h.ByKey())
	if registers.Status == checker.Invalid {
		return registers
	}

	watches := h.Check(ctx, checker.Scanned{Scanner: changes.Log{Watched: true, ReadRevisions: true}}, lim)
	if watches.Status == checker.Invalid || watches.Status == checker.Unknown && registers.Status == checker.Valid {
		return watches
	}
	return registers
}
