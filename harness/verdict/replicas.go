package verdict

import (
	"iter"
	"slices"

	"senkei/checker"
	"senkei/checker/replicas"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file judges the samples of replicas.jsonl. Package replicas compares them. What is decided here is how much the
// store's promise and the run's faults excuse.

// compareSamples returns the comparison of the samples that the run in dir recorded. It is empty on error.
func compareSamples(t record.Record, dir record.Dir) (*replicas.Comparison, error) {
	samples, err := rundir.Optional(rundir.ReadFile(dir.Files().Replicas(), rundir.DecodeLines[replicas.Sample]))
	c := t.NewComparison()
	for _, s := range samples {
		c.Add(s)
	}
	return c, err
}

// replicasAgree checks that no two replicas differed at one index, and that all caught up in the end.
func replicasAgree(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if !r.Test.Replicas {
			return nil, nil
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		c, err := compareSamples(r.Test, r.Dir)
		if err != nil {
			return nil, err
		}
		return asProperty(replicaProperty{test: r.Test, applied: applied, comparison: c})
	}
}

type replicaProperty struct {
	test       record.Record
	applied    nemesis.Schedule
	comparison *replicas.Comparison
}

func (replicaProperty) Name() string { return "replicas" }

func (p replicaProperty) Scan(_ iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	v := p.comparison.Verdict(faults, p.doubt(faults))
	if v.Kind == replicas.Stuck && p.faultMayLast() {
		v = p.comparison.Verdict(faults, replicas.Doubt{Why: "the effect of a fault may have lasted"})
	}
	hasNoViolation := v.Status == checker.Valid || v.Kind == replicas.NotSettled
	if unsettled := p.test.Recovery.Unsettled; hasNoViolation && len(unsettled) > 0 {
		v = unproved("the replicas were not seen to agree after the last fault: %s. If the nodes are well, test the "+
			"description's replicas with `senkei system check`, or raise times.recover",
			textfmt.JoinClauses(unsettled, record.ReasonProblemsMax))
	}
	v.Property = p.Name()
	return v
}

// faultMayLast reports whether a node may still be impaired after the healing. A correct node may stop applying entries
// after a disk error, and a user's own fault may do anything, such as removing a member.
func (p replicaProperty) faultMayLast() bool {
	unconfirmed := func(d nemesis.Definition) bool { return !d.Confirmed || d.Momentary }
	return p.test.Healed == 0 || slices.ContainsFunc(opaqueFaults(p.test), unconfirmed) ||
		len(record.ExemptNodes(p.applied, p.test.Deviations, p.test.HeldStarts)) > 0 || len(p.test.Recovery.Down) > 0
}

// doubt returns the earliest reason why correct replicas may differ.
func (p replicaProperty) doubt(faults []history.FaultInterval) replicas.Doubt {
	if p.test.Ended.IsZero() {
		return replicas.Doubt{Why: "the run was cut short before it recorded its faults"}
	}
	if len(p.test.Outages) > 0 {
		return replicas.Doubt{Why: "it keeps nothing on disk, and all its nodes were down"}
	}
	if slices.ContainsFunc(p.test.Deviations, func(d nemesis.Deviation) bool { return d.AltersReplicas }) {
		return replicas.Doubt{Why: "a fault that was not confirmed may have changed a node's data or version"}
	}
	for _, f := range faults {
		for _, step := range p.applied {
			if why := record.ExemptionForDifference(step); why != "" && step.Fault.Kind() == f.Kind {
				return replicas.Doubt{From: f.Start, Why: why}
			}
		}
	}
	return replicas.Doubt{}
}
