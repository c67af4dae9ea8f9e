package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"

	"senkei/checker"
	"senkei/checker/linearizable/secondopinion"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/checker/violation"
	"senkei/harness/runner/loop"
	"senkei/harness/verdict/untested"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/output"
	"senkei/workloads"
)

// Judge computes the verdict of a run from the files in dir alone, and writes result.json, report.html and
// timeline.html there.
//
// It checks the following. If several are violated, the verdict reports the first.
//
//   - No acknowledged write was lost.
//   - The workload's own property holds. If that is linearizability, Porcupine checks it too; see [SecondOpinion].
//   - The properties in table hold. Most callers pass RunProperties().
//
// Judge normally streams a long history. It holds the history in memory only if a property needs all of it at
// once, if lim.Orders asks for the data of a certificate, or if the run was simulated.
//
// All checks and the report share the memory that lim allows. If ctx has a deadline, the checks end shortly
// before it, and Judge writes the verdict that it has so far. If ctx is cancelled before a violation is found,
// Judge returns an error and changes no files.
func Judge(
	ctx context.Context, dir Dir, w workloads.Workload, table []RunProperty, lim checker.Limits,
) (Result, error) {
	return JudgeWith(ctx, dir, w, JudgeOptions{Properties: table, Limits: lim})
}

// JudgeOptions configures [JudgeWith].
type JudgeOptions struct {
	Properties []RunProperty // usually RunProperties()
	Limits     checker.Limits
	// Certificate, if it has a Path, receives a proof of the verdict on the workload's property. The proof says
	// nothing about the run's other checks.
	Certificate Output
	// Checks, if not nil, returns further verdicts on the whole history. It is abandoned if it outlasts the budget.
	Checks func(history.History) []checker.Verdict
	// Annotate, if not nil, is called before the result is written. It may add notes, add to the explanation of
	// the verdict, and save a trace for the report. It should return soon after ctx ends.
	Annotate func(ctx context.Context, r *Result) error
	// FuncNames gives the operations other names in the report; see [report.Report].
	FuncNames map[history.Func]string
	// VerdictOnly leaves out the facts, the weaker models that the verdict does not need and Porcupine's second
	// opinion, and writes no file.
	VerdictOnly bool
	// ConfirmViolationsOnly asks Porcupine only about the keys that Senkei's checker finds broken, and not about all.
	// It suits a search through many runs.
	ConfirmViolationsOnly bool
}

// JudgeWith is [Judge] with more options. If a verdict was reached, but an output could not be written, it
// returns both the result and an error.
func JudgeWith(ctx context.Context, dir Dir, w workloads.Workload, o JudgeOptions) (Result, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return Result{}, err
	}
	if err := dir.files().CheckSizes(t.FileSizes); err != nil {
		return Result{}, err
	}

	// Choose the checks that apply to this run.
	t.Outages = outagesOf(t)
	j := newRunJudge(dir, t, w, o)
	j.properties, err = propertiesOf(dir.recorded(t, j.workload), o.Properties)
	if err != nil {
		return Result{}, err
	}

	// A certificate of transactions proves the plain isolation level, without the allowances of the store's promise.
	certified := j.workload.Property
	if w.Object == history.OnStore {
		certified = w.At(t.level()).Property
	}

	// Read the history.
	run, err := pipeline.OpenRun(ctx, dir.History(), pipeline.Request{
		Read: pipeline.ReadOptions{
			Options: formats.Options{Format: "jsonl"}, Hold: j.needsWholeHistory(),
			Prepare: history.NameClients(t.Clients, len(t.clientNodes())),
		},
		Property: certified, Limits: o.Limits, Certificate: output.File(o.Certificate),
	})
	if err != nil {
		return Result{}, err
	}
	ctx, release := run.Budget(ctx)
	defer release()

	// Check it. The search gets only a share of the time, so that a hard history still gets a report.
	search, stop := run.SearchBudget(ctx)
	verdict, property, err := j.check(search, run.Result, run.Limits())
	stop()
	if err == nil {
		err = run.Conclude(ctx, verdict, property, !t.HasOnlyProgram())
	}
	if err != nil {
		return Result{}, errors.Join(err, run.Close())
	}

	// Write result.json and the reports.
	err = j.write(ctx, run.Result, run.Limits())
	return j.result, errors.Join(run.Unwritten, err, run.Close())
}

// runJudge holds the state of one call to [JudgeWith].
type runJudge struct {
	JudgeOptions
	dir        Dir
	test       Test
	workload   workloads.Workload // adapted to the test
	properties []checker.Property
	// readProbe returns the operations of the probe after the faults, which must not be modified. It reads their file once.
	readProbe func() (history.History, error)

	byKey        checker.Verdict // on the workload's property, as far as the store promises it; set by check
	wrongAnswers wrongAnswers    // set by check
	result       Result          // begun by check, and completed by write
}

func newRunJudge(dir Dir, t Test, w workloads.Workload, o JudgeOptions) *runJudge {
	return &runJudge{
		JudgeOptions: o, dir: dir, test: t, workload: t.adaptWorkload(w),
		readProbe: sync.OnceValues(func() (history.History, error) { return history.ReadFile(dir.files().Probe()) }),
	}
}

// needsWholeHistory reports whether a long history must be held in memory instead of being streamed. The
// message trace of a simulated run needs all operations.
func (j *runJudge) needsWholeHistory() bool {
	if j.Limits.Orders || j.Checks != nil || j.test.traits().InProcess {
		return true
	}
	return parallel.NeedsWhole(j.workload.Property) || slices.ContainsFunc(j.properties, parallel.NeedsWhole)
}

// write completes j.result, and writes the run's result and reports.
func (j *runJudge) write(ctx context.Context, checked *pipeline.Result, lim checker.Limits) error {
	t, h := j.test, checked.Ops
	if t.HasOnlyProgram() {
		checked.Notes = nil // they say that the history is empty
	}
	if len(asPendingKills(t.Deviations)) > 0 {
		checked.Verdict = violation.WithUnconfirmedFaults(checked.Verdict)
	}
	r := ResultOf(checked)
	r.BrokenKeys, r.Expectations = j.result.BrokenKeys, j.result.Expectations
	if secondopinion.Applies(j.workload.Property) {
		r.Algorithm = j.Limits.Algorithm
	}
	if r.Porcupine = j.result.Porcupine; r.Porcupine != nil {
		j.summarize(r.Porcupine, r.Checks.Status)
	}
	r.Observed, r.Missed, r.Fired = t.Observed, t.Missed, t.Fired
	r.Situations, r.Failover = t.Situations, t.Failover
	r.Assertions, r.OnlyProgram = t.ProgramOutcome.Held, t.HasOnlyProgram()
	t.uncountUnseenFaults(r.Faults)
	for _, kind := range t.Unanswered { // so that no summary takes it for tested
		delete(r.Faults, kind)
	}
	j.signShortestProof(&r, h)

	r.Notes = slices.Concat(r.Notes, t.problemNotes(r.Checks), t.Notes)
	if r.Checks.Status == checker.Valid {
		r.Notes = append(r.Notes, t.Untested...)
		r.NotTested = slices.Concat(untested.Operations(t.Without), t.NotTested)
	}
	r.Notes = append(r.Notes, j.descriptionHint(r.Checks, h)...)
	r.Notes = append(r.Notes, j.crashStopHint(r.Checks, h.Faults)...)
	r.Notes = append(r.Notes, t.peerListHint(r.Checks)...)
	if r.Counts.Total() > 0 && r.Counts.OK == 0 {
		r.CheckDescription = t.checkCommand()
	}
	r.sortNotes(t)
	if j.VerdictOnly {
		j.result = r
		return nil
	}

	h.Illustrate(ctx, r.Checks)
	r.Notes = append(r.Notes, t.ruleHint(r.Checks)...)
	r.Replay = cmp.Or(j.dir.replayCommand(t, r.Checks), t.Replay)
	r.Facts = j.gatherFacts(ctx, r, h)
	if j.Limits.Orders {
		r.History = &h.History
	}
	var err error
	if j.Annotate != nil {
		share, stop := parallel.WithTimeShare(ctx, 50) // the rest is for the report
		share, release := parallel.GuardMemory(share, lim)
		err = j.Annotate(share, &r)
		release()
		stop()
	}

	err = errors.Join(err, j.writeFiles(ctx, h, &r, lim))
	if errors.Is(err, syscall.ENOSPC) {
		r.Unwritten, err = err.Error(), nil
	}
	j.result = r
	return err
}

// propertiesOf returns the table's properties that apply to a run.
func propertiesOf(r Recorded, table []RunProperty) (all []checker.Property, err error) {
	for _, of := range table {
		p, err := of(r)
		if err != nil {
			return nil, err
		}
		if p != nil {
			all = append(all, p)
		}
	}
	return all, nil
}

// ResultOf returns the Result of a check by Senkei's pipeline. It serves the senkei command: other programs
// get their results from [Judge].
func ResultOf(checked *pipeline.Result) Result {
	v := checked.Verdict
	r := Result{
		Verdict: v.Status.String(), ExitCode: v.Status.ExitCode(), Reason: v.Reason, Checks: v,
		BrokenKeys: checker.BrokenKeys(v), Consistency: checked.Consistency,
		Counts: loop.Counts(checked.Counts), Duration: Duration(checked.Duration), Faults: map[string]int{},
		Notes: slices.Concat(notesOf(v), checked.Notes),
	}
	if h := checked.Ops; h != nil { // nil for a txn.History, which records no faults or leaders
		r.Leaders = violation.LeaderChanges(h.Leaders)
		for _, s := range h.Faults {
			r.Faults[s.Kind]++
		}
	}
	return r
}

// notesOf returns the remarks of the checks in v that passed. Measurements do not qualify a verdict, and are left out.
func notesOf(v checker.Verdict) (notes []string) {
	for _, part := range v.Parts {
		if part.Status == checker.Valid && part.Kind != checker.Measurement && part.Reason != "" {
			notes = append(notes, part.Reason)
		}
	}
	return notes
}
