package recording

import (
	"context"

	"senkei/harness/systems/declared/description"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// CheckPromise returns an error if the given variables weaken the promise of sys, which [Recording.ResolveSystem] has
// returned. A replay is judged by the recorded promise, so it would ignore that. A fix may well raise a promise to the
// strictest.
func (r *Recording) CheckPromise(ctx context.Context, sys systems.System) error {
	if len(r.given.Set) == 0 || sys.Description == nil {
		return nil
	}

	setup := r.Setup
	setup.Set = r.Test.Set
	recorded, _ := setup.ResolveSystem(ctx) // the present description need not accept the recorded variables
	if recorded.Description == nil {
		return nil
	}

	was, is := recorded.Description.Promise, sys.Description.Promise
	for _, field := range []struct {
		name, strictest string
		was, is         description.Scalar
	}{
		{"consistency", "linearizable", was.Consistency, is.Consistency},
		{"reads", "fresh", was.Reads, is.Reads},
		{"crash", "keeps-all", was.Crash, is.Crash},
		{"terms", "exclusive", was.Terms, is.Terms},
		{"revisions", "store-wide", was.Revisions, is.Revisions},
		{"watches", "atomic", was.Watches, is.Watches},
		{"compaction", "on-request", was.Compaction, is.Compaction},
	} {
		if word := field.is.String(); word != "" && word != field.was.String() && word != field.strictest {
			return usage.Errorf("--set would change what counts as a failure: it makes the store promise %s: %s; "+
				"test that promise with a new run", field.name, word)
		}
	}
	return nil
}
