package secondopinion

import (
	"context"
	"io"
	"slices"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/model"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Painter writes Porcupine's picture of the operations of one key, as an HTML page.
type Painter func(ctx context.Context, h history.History, lim checker.Limits, w io.Writer) error

// drawable is implemented by the properties of package linearizable.
type drawable interface {
	DrawWithPorcupine(
		ctx context.Context, key string, h history.History, v porcupine.Violation, lim checker.Limits, w io.Writer,
	) error
}

// PainterOf returns the painter of a violation of p, or nil if Porcupine cannot check p. Beside the operations that it
// is given, it draws the related ones on the same key.
func PainterOf(p checker.Property, core *checker.Core, related []history.Op) Painter {
	if _, ok := p.(changes.Registers); ok {
		p = specs.KV.Property
	}
	d, ok := p.(drawable)
	if !ok {
		return nil
	}

	return func(ctx context.Context, h history.History, lim checker.Limits, w io.Writer) error {
		h.Ops = model.Relevant(withoutWatches(h.Ops))

		v := porcupine.Violation{Headline: core.Sentences[0], Culprit: violation.Shown(core).Culprit.ID}
		if len(core.Parts) > 0 && core.Culprit.In.F != history.Txn {
			v.Headline += " The results below leave out all elements but " + textfmt.Enumerate(core.Parts) + "."
		}
		for _, op := range withoutWatches(related) {
			isSame := func(drawn history.Op) bool { return drawn.ID == op.ID }
			isDrawn := slices.ContainsFunc(h.Ops, isSame) || slices.ContainsFunc(v.Context, isSame)
			if op.In.Key == core.Key && !isDrawn {
				v.Context = append(v.Context, op)
			}
		}
		return d.DrawWithPorcupine(ctx, core.Key, h, v, lim, w)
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

	// The picture has the final outcomes. But it may also have operations whose writes the proof lacks, and Porcupine
	// would blame those.
	shown := violation.Shown(core)
	return slices.DeleteFunc(slices.Clone(shown.Ops), func(op history.Op) bool {
		isSame := func(other history.Op) bool { return other.ID == op.ID }
		return shown.Culprit.ID == core.Culprit.ID && !slices.ContainsFunc(core.Ops, isSame)
	})
}

// Prefix returns the operations of a key as they were known when the violation became visible, for a picture that ends
// there. It returns nil if they are too many.
func Prefix(ops []history.Op, core *checker.Core) []history.Op {
	prefix := model.Relevant(minimize.Prefix(ops, violation.Shown(core).Culprit))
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
