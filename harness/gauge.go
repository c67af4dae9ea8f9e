package harness

import (
	"context"
	"errors"
	"sync/atomic"
)

// Gauge tells how far the judging of a history has come, while it goes on.
type Gauge struct{ size, read, keys, judged atomic.Int64 }

// Progress is what a Gauge shows.
type Progress struct {
	// Size is the file's size in bytes, or 0 if it is not a file. Read is how much was read.
	Size, Read int64
	// Keys is how many keys there are, 0 until all is read; Judged is how many have a verdict.
	Keys, Judged int64
}

// Show returns how far it is now.
func (g *Gauge) Show() Progress {
	return Progress{Size: g.size.Load(), Read: g.read.Load(), Keys: g.keys.Load(), Judged: g.judged.Load()}
}

// ReadOf notes that a file of this size will be read.
func (g *Gauge) ReadOf(size int64) { g.size.Store(size) }

// Advance adds to the number of bytes read.
func (g *Gauge) Advance(bytes int) { g.read.Add(int64(bytes)) }

type gaugeKey struct{}

// WithGauge returns a context in which judging shows on g how far it is.
func WithGauge(ctx context.Context, g *Gauge) context.Context {
	return context.WithValue(ctx, gaugeKey{}, g)
}

// GaugeOf returns the gauge of a context; one that nobody looks at where it has none.
func GaugeOf(ctx context.Context) *Gauge {
	if g, ok := ctx.Value(gaugeKey{}).(*Gauge); ok {
		return g
	}
	return &Gauge{}
}

var (
	// ErrLate says that the time for judging was over before there was anything to judge.
	ErrLate = errors.New("--check-time ran out before the history was read; raise it")
	// ErrInterrupted says that a person ended the work. What it would have replaced stays.
	ErrInterrupted = errors.New("it was interrupted")
)

// Until carries out work that looks at no context, such as reading a pipe that says nothing.
// Once ctx has ended it leaves that behind, and returns ErrLate or ErrInterrupted.
func Until[T any](ctx context.Context, work func() (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	answers := make(chan answer, 1) // nobody waits to send
	go func() {
		value, err := work()
		answers <- answer{value, err}
	}()
	select {
	case a := <-answers:
		return a.value, a.err
	case <-ctx.Done():
		var none T
		return none, ended(ctx)
	}
}

// ended is why the context has ended, and nil where it has not.
func ended(ctx context.Context) error {
	switch ctx.Err() {
	case nil:
		return nil
	case context.DeadlineExceeded:
		return ErrLate
	default:
		return ErrInterrupted
	}
}
