package verdict

import (
	"iter"
	"slices"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/promise"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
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

	// Without watches, the workload versioned-register checks the revisions of reads. A delete that finds nothing is a
	// kind of read, so it may be stale if reads may.
	log.ReadRevisions = log.Watched
	log.Lag = r.Test.PromiseFor(r.Workload.Property).Lag
	log.DeleteRevisions = r.Test.DeleteRevisions && !r.Test.Guarantees().MayLag()
	log.Atomic = r.Test.AtomicWatches
	log.KnowsCompactions, log.Compactions = knowsCompactions(r.Test), r.Test.Compactions
	return asProperty(promisedLog{log, r.Test})
}

// knowsCompactions reports whether t.Compactions lists everything that can have compacted the store.
func knowsCompactions(t record.Record) bool {
	mayCompact := func(d nemesis.Definition) bool {
		return !d.Maintenance || d.Name == record.CompactRequest && !d.Momentary
	}
	isOursAlone := !t.Traits().External && len(t.Compose) == 0
	isComplete := !t.Ended.IsZero()
	return t.CompactsOnRequest && isOursAlone && isComplete && !slices.ContainsFunc(t.Defined, mayCompact)
}

// withoutAnswerChecks returns p without the checks of what reads and deletes say about revisions, if p has them. A
// store that has lost a write fails those too, which would give one bug two signatures.
//
// A weak promise keeps them: its registers need not be linearizable, and no other check covers its range reads.
func withoutAnswerChecks(p checker.Property) checker.Property {
	scanned, _ := p.(checker.Scanned)
	log, ok := scanned.Scanner.(promisedLog)
	if !ok || log.test.Guarantees().IsWeak() {
		return p
	}
	log.ReadRevisions, log.DeleteRevisions, log.KnowsCompactions = false, false, false
	return checker.Scanned{Scanner: log}
}

// promisedLog allows for a promise that lets the store take back or reorder its changes.
type promisedLog struct {
	changes.Log
	test record.Record
}

func (p promisedLog) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	v, t := p.Log.Scan(keys, faults), p.test
	if v.Status == checker.Invalid && len(t.Outages) > 0 {
		v = promise.ScanBetweenOutages(p.Log, outagePeriods(t), keys, faults)
	}

	crashed := len(t.CrashFinder().Among(faults)) > 0
	mayRewrite := t.Guarantees().IsWeak() || t.Crash == record.KeepsAcknowledged && crashed
	if v.Status == checker.Invalid && mayRewrite {
		v = unproved("%s, which the store's promise may allow: %s", v.Summary, v.Reason)
		v.Property = p.Name()
	}
	return v
}

// withoutWatches hides the results of lasting watches from a check. Such a result may have arrived long before its
// operation began, so it does not show that a node serves, or even runs. Batches and range reads are hidden too,
// because they share the watches' key, and a healthy node refuses to read a future revision.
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

func (f watchFilter) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	return f.Scanner.Scan(func(yield func(string, []history.Op) bool) {
		for key, ops := range keys {
			if !ops[0].In.F.SpansKeys() && !yield(key, ops) { // the prefix of a watch is no key of its own
				return
			}
		}
	}, faults)
}
