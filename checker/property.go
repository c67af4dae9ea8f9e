package checker

import (
	"context"
	"iter"

	"senkei/history"
)

// Property is a condition on histories, such as linearizability, sufficient coverage, or
// agreement among nodes.
type Property interface {
	// Name returns the name used in Verdict.Property, such as "linearizable register".
	Name() string
	// Check checks a whole history within the limits. If ctx ends first, it returns Unknown. It
	// does not modify h.
	Check(ctx context.Context, h history.History, lim Limits) Verdict
}

// Keyed is a Property that holds for each key independently, so that a caller can check keys in parallel. Its
// Check method must be equivalent to CheckKeys, which calls CheckKey for each key and merges the verdicts.
type Keyed interface {
	Property
	// Model returns the ID of the sequential specification as it appears in certificates, such as
	// "fifo-queue", or "" if there is none.
	Model() string
	// Admit returns an error if the checked object does not support the request, such as a dequeue on a
	// register.
	Admit(in history.Input) error
	// CheckKey checks one key. h.Ops holds the operations of that key, in the form that History.ByKey yields. h.Faults
	// holds all faults of the run.
	CheckKey(ctx context.Context, key string, h history.History, lim Limits) Verdict
}

// InitialOf returns the initial values that p assumes, or the zero Initial if p declares none.
func InitialOf(p Property) history.Initial {
	if withInitial, ok := p.(interface{ Initial() history.Initial }); ok {
		return withInitial.Initial()
	}
	return history.Initial{}
}

// The Scanned type turns a Scanner into a Property.
//
// A Scanner needs only one key's operations at a time, and accepts the keys in any order. A caller can
// therefore stream a long history through the Scan method, instead of holding it all in memory.
type Scanned struct{ Scanner }

// Scanner checks a property by iterating over the keys of a history.
type Scanner interface {
	Name() string
	// Scan checks the operations, grouped by key, and the faults. It may iterate over the sequence keys
	// more than once.
	Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) Verdict
}

// Check scans an in-memory history.
func (s Scanned) Check(_ context.Context, h history.History, _ Limits) Verdict {
	return s.Scan(h.ByKey(), h.Faults)
}
