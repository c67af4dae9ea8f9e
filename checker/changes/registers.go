package changes

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
)

// Registers is the linearizability of registers that clients also delete. It uses the key-value model, but is a type of
// its own because that model also serves texts, to which the weaker promises about registers do not apply.
type Registers struct {
	// Watched admits lasting watches, batches and range reads, and ignores them. They span keys, so [Log] must check them.
	Watched bool
}

var _ checker.Keyed = Registers{}

func (Registers) Name() string { return specs.KV.Property.Name() }

// Model returns "" if r.Watched is set, because no certificate could cover the watches.
func (r Registers) Model() string {
	if r.Watched {
		return ""
	}
	return specs.KV.ID
}

func (r Registers) Admit(in history.Input) error {
	if r.Watched && in.F.SpansKeys() {
		return nil
	}
	return specs.KV.Admit(in)
}

func (r Registers) Check(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	return checker.CheckKeys(ctx, r, h, lim)
}

func (r Registers) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	if r.Watched {
		h.Ops = slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return op.In.F.SpansKeys() })
	}
	return specs.KV.Property.CheckKey(ctx, key, h, lim)
}

// ExcuseBatchKeys returns v, a verdict of [Registers], unless a batch has changed a key on which there are other
// operations too. That check ignores batches, so it may err either way, and the verdict is then Unknown. The workloads
// keep such keys apart, but a user's file need not.
func ExcuseBatchKeys(v checker.Verdict, keys iter.Seq2[string, []history.Op]) checker.Verdict {
	isRegister := map[string]bool{}
	var updates []Update
	for key, ops := range keys {
		for _, op := range ops {
			isRegister[key] = isRegister[key] || !op.In.F.SpansKeys()
			if op.In.F == history.Batch && op.Outcome != history.Failed {
				updates = append(updates, ParseBatch(op.In.Value)...)
			}
		}
	}

	i := slices.IndexFunc(updates, func(u Update) bool { return isRegister[u.Key] })
	if i < 0 {
		return v
	}
	return checker.Verdict{
		Property: v.Property, Kind: checker.NotUnderstood, Summary: checker.SummaryUnknown,
		Reason: fmt.Sprintf("a batch changes %s, so only batches, range reads and watches may use that key",
			history.ShowKey(updates[i].Key)),
	}
}
