package parallel

import (
	"context"
	"sync/atomic"
)

// Gauge holds the progress of a check, for a progress display. It travels in the check's context (see
// WithGauge), and may be read while the check runs.
type Gauge struct {
	Size, Read   atomic.Int64 // in bytes; Size is 0 if it is not known
	Keys, Judged atomic.Int64 // keys in total (0 until the history is read), and keys checked so far
	// Violated is set once a violation is certain, which may be long before its explanation is ready.
	Violated atomic.Bool
}

// Progress is a snapshot of a [Gauge], and has the same fields.
type Progress struct {
	Size, Read   int64
	Keys, Judged int64
	Violated     bool
}

// Progress returns the current values of g.
func (g *Gauge) Progress() Progress {
	return Progress{
		Size: g.Size.Load(), Read: g.Read.Load(), Keys: g.Keys.Load(), Judged: g.Judged.Load(),
		Violated: g.Violated.Load(),
	}
}

// Advance adds to the number of bytes read.
func (g *Gauge) Advance(bytes int) { g.Read.Add(int64(bytes)) }

type gaugeKey struct{}

// WithGauge returns a context in which checks report their progress to g.
func WithGauge(ctx context.Context, g *Gauge) context.Context {
	return context.WithValue(ctx, gaugeKey{}, g)
}

// WithoutGauge returns a context in which progress reports are discarded. Use it for secondary work that
// should not affect the progress display.
func WithoutGauge(ctx context.Context) context.Context { return WithGauge(ctx, &Gauge{}) }

// GaugeOf returns the gauge of a context, or a new one if it has none.
func GaugeOf(ctx context.Context) *Gauge {
	if g, ok := ctx.Value(gaugeKey{}).(*Gauge); ok {
		return g
	}
	return &Gauge{}
}
