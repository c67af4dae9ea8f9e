package secondopinion

import (
	"context"
	"io"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/minimize"
	"senkei/checker/model"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/internal/check/changes"
)

// Painter writes Porcupine's picture of the operations of one key, as an HTML page.
type Painter func(ctx context.Context, h history.History, lim checker.Limits, w io.Writer) error

// drawable is implemented by the properties of package linearizable.
type drawable interface {
	DrawWithPorcupine(ctx context.Context, key string, h history.History, lim checker.Limits, w io.Writer) error
}

// PainterOf returns the painter of a key that is checked for p, or nil if Porcupine cannot check p.
func PainterOf(p checker.Property, key string) Painter {
	if _, ok := p.(changes.Registers); ok {
		p = specs.KV.Property
	}
	d, ok := p.(drawable)
	if !ok {
		return nil
	}

	return func(ctx context.Context, h history.History, lim checker.Limits, w io.Writer) error {
		h.Ops = withoutWatches(h.Ops)
		return d.DrawWithPorcupine(ctx, key, h, lim, w)
	}
}

// excerptOpsMax is the most operations that a picture of a violation shows. Porcupine's page grows with the square of
// their number.
const excerptOpsMax = 1000

// Proof returns the few operations that prove a violation of linearizability, for a picture. It returns nil if they are
// too many, or if they need a summary of earlier operations, which the picture cannot show.
func Proof(core *checker.Core) []history.Op {
	if len(core.First) > 0 || len(core.Ops) > excerptOpsMax {
		return nil
	}

	proof := slices.Clone(core.Ops)
	slices.SortFunc(proof, func(a, b history.Op) int { return a.Invoke - b.Invoke })
	return proof
}

// Prefix returns the operations of a key as they were known when the violation became visible, for a picture that ends
// there. It returns nil if they are too many.
func Prefix(ops []history.Op, core *checker.Core) []history.Op {
	prefix := model.Relevant(minimize.Prefix(ops, core.Culprit))
	if len(prefix) > excerptOpsMax {
		return nil
	}
	return prefix
}

// withoutWatches returns a copy of ops without lasting watches and the other operations that span keys, which have a
// check of their own.
func withoutWatches(ops []history.Op) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return op.In.F.SpansKeys() })
}
