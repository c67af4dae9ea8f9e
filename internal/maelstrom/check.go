package maelstrom

import (
	"context"
	"fmt"
	"io"
	"slices"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/checker/isolation"
	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/internal/base/output"
	"senkei/internal/maelstrom/workload"
)

// checkedRun holds a recorded run while Check checks it. Its methods compute the statistics (figures.go),
// write results.edn (results.go), and explain a violation (spread.go and trace.go).
type checkedRun struct {
	dir      harness.Dir
	test     record.Record
	record   runRecord
	workload workload.Workload
	history  history.History
}

// Check checks a recorded Maelstrom run with verdict.Judge, and supplies the checks and the annotation in o.
// In addition, it writes results.edn and history.edn, and adds the messages around a violation to the report.
func Check(ctx context.Context, dir harness.Dir, o verdict.Options) (harness.Result, error) {
	j := checkedRun{dir: dir}
	var err error
	if j.test, err = dir.ReadTest(); err != nil {
		return harness.Result{}, err
	}
	if j.record, err = readRecord(dir); err != nil {
		return harness.Result{}, err
	}
	if j.workload, err = workload.New(j.test.Workload, j.record.Workload); err != nil {
		return harness.Result{}, rundir.DamagedError{Err: err}
	}
	// The checks for quorums do not apply, because nodes may serve alone, and values may cross a partition
	// through a service such as lin-kv.
	o.Properties = verdict.GeneralProperties()
	o.FuncNames = j.workload.Requests
	var figured figures
	measured := make(chan struct{}) // closed once cr.history and figured are set
	o.Checks = func(h history.History) []checker.Verdict {
		j.history = h
		figured = j.measure()
		close(measured)
		return j.checkFigures(figured)
	}
	o.Annotate = func(ctx context.Context, r *harness.Result) error {
		select {
		case <-measured:
			return j.annotate(ctx, figured, r, o.Limits)
		default: // the budget ran out, and an earlier results.edn must not stay
			results := ednMap{validEntry(r.Checks.Status)}.format(0) + "\n"
			return output.WriteFile(pathOf(dir, resultsFile), output.Bytes([]byte(results)))
		}
	}
	return verdict.Judge(ctx, dir, j.workload.Workload, o)
}

// annotate extends the explanation of a violation, and writes results.edn and history.edn. Once ctx has ended, it
// writes only results.edn, and leaves a note in r for each part that it skips.
func (cr checkedRun) annotate(ctx context.Context, f figures, r *harness.Result, lim checker.Limits) error {
	if cr.workload.Name == workload.Echo {
		r.Consistency = nil // echoes are recorded as reads, but there is no register
	}
	r.Figures = cr.gradedFigures(f)
	cr.explainStalls(f.stalls, r)
	if core := checker.CoreOf(r.Checks.Evidence); core == nil {
		if err, _ := parallel.Await(ctx, cr.saveOpeningTrace); err != nil {
			return err
		}
	} else {
		explained, shown := *core, *r // copies, because explain may be abandoned
		explained.Sentences = slices.Clone(core.Sentences)
		switch err, done := parallel.Await(ctx, func() error { return cr.explain(ctx, &explained, shown, lim) }); {
		case !done:
			r.Notes = append(r.Notes, "The messages around the violation are not shown: "+parallel.Exhausted(ctx)+".")
		case err != nil:
			return err
		default:
			core.Sentences = explained.Sentences
		}
	}
	encodeResults := func(w io.Writer) error { return cr.writeResults(w, f, *r) }
	if err := output.WriteFile(pathOf(cr.dir, resultsFile), encodeResults); err != nil {
		return err
	}
	encodeHistory := func(w io.Writer) error { return edn.Encode(w, cr.history) }
	err := output.WriteFile(pathOf(cr.dir, historyFile), output.Cancellable(ctx, encodeHistory))
	if err != nil && ctx.Err() != nil {
		r.Notes = append(r.Notes, historyFile+" was not written: "+parallel.Exhausted(ctx)+".")
		return nil
	}
	return err
}

// explain adds Maelstrom-specific sentences to core, the violation in r. It also saves the messages around the
// violation, for the report's diagram.
func (cr checkedRun) explain(ctx context.Context, core *checker.Core, r harness.Result, lim checker.Limits) error {
	if remedy := cr.suggestRemedy(core); remedy != "" {
		core.Sentences = slices.Insert(core.Sentences, 1, remedy)
	}
	if note := cr.warnIfMaelstromMayMiss(ctx, core, r.BrokenKeys, lim); note != "" {
		core.Sentences = append(core.Sentences, note)
	}
	loss, isLoss := converge.LostElement(r.Checks)
	if !isLoss {
		return cr.saveTraceBefore(core)
	}
	s, err := cr.followValue(loss)
	if err != nil {
		return fmt.Errorf("follow the lost value: %w", err)
	}
	core.Sentences = slices.Insert(core.Sentences, 1, s.describe()...)
	return cr.saveTraceOf(s)
}

// warnIfMaelstromMayMiss returns a warning if Maelstrom's own checker might miss a violation that Senkei found,
// so that the user understands why the two tools may disagree. Otherwise it returns "". core is the proof of
// the violation, and brokenKeys lists the keys that have a violation.
func (cr checkedRun) warnIfMaelstromMayMiss(
	ctx context.Context, core *checker.Core, brokenKeys []string, lim checker.Limits,
) string {
	allowsInternal := cr.test.Level == isolation.ReadUncommitted || cr.test.Level == isolation.PL2
	if allowsInternal && len(core.Cycle) == 0 && slices.ContainsFunc(core.Ops, missesOwnWrite) {
		return "Maelstrom does not check this: at this level, it lets a transaction miss its own writes."
	}
	// Add a warning for the workloads in which Maelstrom's checker is weaker than Senkei's. Sets, counters and
	// logs need no case here, because their checkers, in package converge, add such a warning themselves.
	switch cr.workload.Name {
	case workload.TxnRWRegister:
		isBadRead := len(core.Cycle) == 0 && len(core.Cast) == 2 // a reader and a writer, as in G1a and G1b
		if !isBadRead {
			return "Maelstrom may not check this: it infers less from the reads of registers."
		}
	case workload.LinKV:
		unchecked := func(op history.Op) bool {
			foundNothing := op.Outcome == history.OK && op.WasReadOnly() && op.Out.Value == history.Absent
			return foundNothing || !slices.Contains(brokenKeys, op.In.Key)
		}
		rest := history.History{Ops: slices.DeleteFunc(slices.Clone(cr.history.Ops), unchecked)}
		for i := range rest.Ops {
			rest.Ops[i].ID = i
		}
		lim.Orders = false
		if cr.workload.Property.Check(ctx, rest, lim).Status == checker.Valid {
			return "Maelstrom does not check this: it ignores an answer that a key does not exist."
		}
	}
	return ""
}

// missesOwnWrite reports whether a transaction read a key that it had changed, and did not find its latest change.
func missesOwnWrite(op history.Op) bool {
	latest := map[string]history.Value{}
	for m := range op.Out.Value.Micros() {
		if m.F != history.Read {
			latest[m.Key] = m.Value
			continue
		}
		found := m.Value
		for element := range m.Value.Elements() { // of a list, only the last element counts
			found = element
		}
		if own, ok := latest[m.Key]; ok && found != own {
			return true
		}
	}
	return false
}
