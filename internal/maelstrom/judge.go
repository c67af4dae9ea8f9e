package maelstrom

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"senkei/checker"
	"senkei/harness"
	"senkei/history"
	"senkei/history/edn"
	"senkei/internal/converge"
	"senkei/internal/maelstrom/workload"
	"senkei/workloads"
)

// WorkloadOf returns the workload of a recorded run.
func WorkloadOf(dir harness.Dir, t harness.Test) (workloads.Workload, error) {
	rec, err := readRecord(dir)
	if err != nil {
		return workloads.Workload{}, err
	}
	w, err := workload.New(t.Workload, rec.Workload)
	return w.Workload, err
}

// judgement holds a recorded run while Judge checks it. Its methods compute the statistics (figures.go),
// write results.edn (results.go), and explain a violation (spread.go and trace.go).
type judgement struct {
	dir      harness.Dir
	test     harness.Test
	record   record
	workload workload.Workload
	history  history.History
}

// Judge checks a recorded Maelstrom run, as harness.Judge does for other runs. In addition, it writes results.edn and
// history.edn, and adds the messages around a violation to the report.
func Judge(ctx context.Context, dir harness.Dir, lim checker.Limits) (harness.Result, error) {
	j := judgement{dir: dir}
	var err error
	if j.test, err = dir.ReadTest(); err != nil {
		return harness.Result{}, err
	}
	if j.record, err = readRecord(dir); err != nil {
		return harness.Result{}, err
	}
	if j.workload, err = workload.New(j.test.Workload, j.record.Workload); err != nil {
		return harness.Result{}, err
	}
	if j.history, err = history.ReadFile(dir.History()); err != nil {
		return harness.Result{}, err
	}
	// Write history.edn concurrently with the check. The file does not depend on the verdict, and writing it takes
	// about as long as the check.
	written := make(chan error, 1)
	encodeHistory := func(w io.Writer) error { return edn.Encode(w, j.history) }
	go func() { written <- harness.WriteFile(pathOf(dir, historyFile), encodeHistory) }()
	figures := j.measure()
	annotate := func(r *harness.Result) error {
		if err := j.explain(ctx, r, lim); err != nil {
			return err
		}
		encodeResults := func(w io.Writer) error { return j.writeResults(w, figures, *r) }
		return harness.WriteFile(pathOf(dir, resultsFile), encodeResults)
	}
	result, err := harness.JudgeAnnotated(ctx, dir, j.workload.Workload, j.properties(figures), lim, annotate)
	if unwritten := <-written; errors.Is(unwritten, syscall.ENOSPC) {
		result.Unwritten = unwritten.Error()
	} else {
		err = errors.Join(err, unwritten)
	}
	return result, err
}

// inapplicable names the checks in harness.RunProperties that a Maelstrom run skips:
//
//   - "availability" and "service after the faults" are designed for quorum-based stores.
//   - "coverage" is replaced by checkSuccesses and checkFaultsHappened.
//   - "effective partitions" assumes that values cannot cross a partition. Under Maelstrom they can, through
//     a service such as lin-kv.
//   - "no server crashed" is redundant, because this runtime notices crashes directly.
//   - "known outcomes" only warns, and never affects the verdict.
var inapplicable = []string{
	"coverage", "availability", "service after the faults", "effective partitions", "no server crashed",
	"known outcomes",
}

// properties returns the checks that all Maelstrom workloads have in common. First come the harness's standard
// checks, except for those listed in `inapplicable`. Then come the checks of the statistics in f.
func (j judgement) properties(f figures) []harness.RunProperty {
	var table []harness.RunProperty
	for _, build := range harness.RunProperties() {
		table = append(table, func(r harness.Recorded) (checker.Property, error) {
			p, err := build(r)
			if err != nil || p == nil || slices.Contains(inapplicable, p.Name()) {
				return nil, err
			}
			return p, nil
		})
	}
	for _, v := range j.checkFigures(f) {
		table = append(table, func(harness.Recorded) (checker.Property, error) {
			return checker.Scanned{Scanner: decided{v}}, nil
		})
	}
	return table
}

// explain adds Maelstrom-specific sentences to the explanation of a violation. It also saves the messages around the
// violation, for the report's diagram.
func (j judgement) explain(ctx context.Context, r *harness.Result, lim checker.Limits) error {
	if j.workload.Name == workload.Echo {
		r.Consistency = nil // echoes are recorded as reads, but there is no register
	}
	core := checker.CoreOf(r.Checks.Evidence)
	if core == nil {
		return nil
	}
	if note := j.warnIfMaelstromMayMiss(ctx, core, r.BrokenKeys, lim); note != "" {
		core.Sentences = append(core.Sentences, note)
	}
	loss, isLoss := converge.LostElement(r.Checks)
	if !isLoss {
		return j.saveTraceBefore(core)
	}
	s, err := j.followValue(loss)
	if err != nil {
		return fmt.Errorf("follow the lost value: %w", err)
	}
	core.Sentences = slices.Insert(core.Sentences, 1, s.describe()...)
	return j.saveTraceOf(s)
}

// warnIfMaelstromMayMiss returns a warning if Maelstrom's own checker might miss a violation that Senkei found,
// so that the user understands why the two tools may disagree. Otherwise it returns "". `core` is the proof of
// the violation, and `brokenKeys` lists the keys that have a violation.
func (j judgement) warnIfMaelstromMayMiss(
	ctx context.Context, core *checker.Core, brokenKeys []string, lim checker.Limits,
) string {
	// Add a warning for the workloads in which Maelstrom's checker is weaker than Senkei's. Sets, counters and
	// logs need no case here, because their checkers, in package converge, add such a warning themselves.
	switch j.workload.Name {
	case workload.TxnRWRegister:
		isBadRead := len(core.Cycle) == 0 && len(core.Cast) == 2 // a reader and a writer, as in G1a and G1b
		if !isBadRead {
			return "Maelstrom may not check this: it infers less from the reads of registers."
		}
	case workload.LinKV:
		unchecked := func(op history.Op) bool {
			foundNothing := op.Outcome == history.OK && op.Looked() && op.Out.Value == history.Absent
			return foundNothing || !slices.Contains(brokenKeys, op.In.Key)
		}
		rest := history.History{Ops: slices.DeleteFunc(slices.Clone(j.history.Ops), unchecked)}
		for i := range rest.Ops {
			rest.Ops[i].ID = i
		}
		lim.Orders = false
		if j.workload.Property.Check(ctx, rest, lim).Status == checker.Valid {
			return "Maelstrom does not check this: it ignores an answer that a key does not exist."
		}
	}
	return ""
}
