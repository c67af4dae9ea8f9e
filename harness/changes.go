package harness

import (
	"iter"
	"slices"

	"senkei/checker"
	"senkei/harness/internal/promise"
	"senkei/history"
	"senkei/internal/check/changes"
)

// changeLog checks the lasting watches of a run, and its revisions if the store promises that they never fall.
func changeLog(r Recorded) (checker.Property, error) {
	log := changes.Log{
		Rising:  r.Test.StoreWideRevisions && r.Workload.Object == history.OnRegister,
		Watched: slices.Contains(r.Workload.Functions, history.Follow),
	}
	if !log.Rising && !log.Watched {
		return nil, nil
	}
	return asProperty(promisedLog{log, r.Test})
}

// promisedLog withholds the verdict on a store whose promise lets it take back or reorder its changes.
type promisedLog struct {
	changes.Log
	test Test
}

func (p promisedLog) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	v, t := p.Log.Scan(keys, faults), p.test
	crashed := slices.ContainsFunc(faults, func(f history.Span) bool { return promise.IsCrash(f.Kind, t.Defined) })
	mayRewrite := t.guarantees().IsWeak() || len(t.Outages) > 0 || t.Crash == KeepsAcknowledged && crashed
	if v.Status == checker.Invalid && mayRewrite {
		v = unproved("%s, which the store's promise may allow: %s", v.Summary, v.Reason)
		v.Property = p.Name()
	}
	return v
}

// withoutWatches hides the results of lasting watches from a check. Such a result may have arrived long before its
// operation began, so it does not show that a node serves, or even runs.
func withoutWatches(build RunProperty) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		p, err := build(r)
		if scanned, ok := p.(checker.Scanned); ok && slices.Contains(r.Workload.Functions, history.Follow) {
			p = checker.Scanned{Scanner: watchFilter{scanned.Scanner}}
		}
		return p, err
	}
}

type watchFilter struct{ checker.Scanner }

func (f watchFilter) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	return f.Scanner.Scan(func(yield func(string, []history.Op) bool) {
		for key, ops := range keys {
			if ops[0].In.F != history.Follow && !yield(key, ops) { // the prefix of a watch is no key of its own
				return
			}
		}
	}, faults)
}
