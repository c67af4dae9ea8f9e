package verdict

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
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/output"
	"senkei/workloads"
)

// Options configures [Judge].
type Options struct {
	Properties []RunProperty // usually RunProperties()
	Limits     checker.Limits
	// Certificate, if it has a Path, receives a proof of the verdict on the workload's property. The proof says
	// nothing about the run's other checks.
	Certificate output.File
	// Checks, if not nil, returns further verdicts on the whole history. It is abandoned if it outlasts the budget.
	Checks func(history.History) []checker.Verdict
	// Annotate, if not nil, is called before the result is written. It may add notes, add to the explanation of
	// the verdict, and save a trace for the report. It should return soon after ctx ends.
	Annotate func(ctx context.Context, r *record.Result) error
	// FuncNames gives the operations other names in the report; see [report.Report].
	FuncNames map[history.Func]string
	// VerdictOnly leaves out the facts, the weaker models that the verdict does not need and Porcupine's second
	// opinion, and writes no file.
	VerdictOnly bool
	// ConfirmViolationsOnly asks Porcupine only about the keys that Senkei's checker finds broken, and not about all.
	// It suits a search through many runs.
	ConfirmViolationsOnly bool
}

// Judge computes the verdict of a run from the files in dir alone, and writes result.json and the reports there.
// [senkei/harness.Judge] describes the checks, and how they share time and memory.
//
// If a verdict was reached, but an output could not be written, it returns both the result and an error.
func Judge(ctx context.Context, dir record.Dir, w workloads.Workload, o Options) (record.Result, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return record.Result{}, err
	}
	if err := dir.Files().CheckSizes(t.FileSizes); err != nil {
		return record.Result{}, err
	}

	// Choose the checks that apply to this run.
	t.Outages = outagesOf(t)
	j := newRunChecker(dir, t, w, o)
	j.properties, err = propertiesOf(newRecorded(dir, t, j.workload), o.Properties)
	if err != nil {
		return record.Result{}, err
	}

	// A certificate of transactions proves the plain isolation level, without the allowances of the store's promise.
	certified := j.workload.Property
	if w.Object == history.OnStore {
		certified = w.At(t.IsolationLevel()).Property
	}

	// Read the history.
	run, err := pipeline.OpenRun(ctx, dir.History(), pipeline.Request{
		Read: pipeline.ReadOptions{
			Options: formats.Options{Format: "jsonl"}, Hold: j.needsWholeHistory(),
			Prepare: history.NameClients(t.Clients, len(t.ClientNodes())),
		},
		Property: certified, Limits: o.Limits, Certificate: output.File(o.Certificate),
	})
	if err != nil {
		return record.Result{}, err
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
		return record.Result{}, errors.Join(err, run.Close())
	}

	// Write result.json and the reports.
	err = j.write(ctx, run.Result, run.Limits())
	return j.result, errors.Join(run.Unwritten, err, run.Close())
}

// runChecker holds the state of one call to [Judge].
type runChecker struct {
	Options
	dir        record.Dir
	test       record.Record
	workload   workloads.Workload // adapted to the test
	properties []checker.Property
	// readProbe returns the operations of the probe after the faults, which must not be modified. It reads their file once.
	readProbe func() (history.History, error)

	byKey        checker.Verdict     // on the workload's property, as far as the store promises it; set by check
	wrongAnswers record.WrongAnswers // set by check
	result       record.Result       // begun by check, and completed by write
}

func newRunChecker(dir record.Dir, t record.Record, w workloads.Workload, o Options) *runChecker {
	return &runChecker{
		Options: o, dir: dir, test: t, workload: t.AdaptWorkload(w),
		readProbe: sync.OnceValues(func() (history.History, error) { return history.ReadFile(dir.Files().Probe()) }),
	}
}

// needsWholeHistory reports whether a long history must be held in memory instead of being streamed. The
// message trace of a simulated run needs all operations.
func (rc *runChecker) needsWholeHistory() bool {
	if rc.Limits.Orders || rc.Checks != nil || rc.test.Traits().InProcess {
		return true
	}
	return parallel.NeedsWhole(rc.workload.Property) || slices.ContainsFunc(rc.properties, parallel.NeedsWhole)
}

// write completes rc.result, and writes the run's result and reports.
func (rc *runChecker) write(ctx context.Context, checked *pipeline.Result, lim checker.Limits) error {
	t, h := rc.test, checked.Ops
	if t.HasOnlyProgram() {
		checked.Notes = nil // they say that the history is empty
	}
	if len(record.AsPendingKills(t.Deviations)) > 0 {
		checked.Verdict = violation.WithUnconfirmedFaults(checked.Verdict)
	}
	r := ResultOf(checked)
	r.BrokenKeys, r.Expectations = rc.result.BrokenKeys, rc.result.Expectations
	if secondopinion.Applies(rc.workload.Property) {
		r.Algorithm = rc.Limits.Algorithm
	}
	if r.Porcupine = rc.result.Porcupine; r.Porcupine != nil {
		rc.summarize(r.Porcupine, r.Checks.Status)
	}
	r.Observed, r.Missed, r.Fired = t.Observed, t.Missed, t.Fired
	r.Situations, r.Failover = t.Situations, t.Failover
	r.Assertions, r.OnlyProgram = t.ProgramOutcome.Held, t.HasOnlyProgram()
	uncountUnseenFaults(t, r.Faults)
	for _, kind := range t.Unanswered { // so that no summary takes it for tested
		delete(r.Faults, kind)
	}
	rc.signShortestProof(&r, h)

	r.Notes = slices.Concat(r.Notes, t.ProblemNotes(r.Checks), t.Notes)
	if r.Checks.Status == checker.Valid {
		r.Notes = append(r.Notes, t.Untested...)
		r.NotTested = slices.Concat(record.LackingOperations(t.Without), t.NotTested)
	}
	r.Notes = append(r.Notes, rc.descriptionHint(r.Checks, h)...)
	r.Notes = append(r.Notes, rc.crashStopHint(r.Checks, h.Faults)...)
	r.Notes = append(r.Notes, peerListHint(t, r.Checks)...)
	if r.Counts.Total() > 0 && r.Counts.OK == 0 {
		r.CheckDescription = checkCommand(t)
	}
	r.SortNotes(t)
	if rc.VerdictOnly {
		rc.result = r
		return nil
	}

	h.Illustrate(ctx, r.Checks)
	steps := rc.findSteps(r.Checks, h)
	r.Notes = slices.Concat(r.Notes, ruleHint(t, r.Checks), stepsHint(t, steps))
	r.Replay = cmp.Or(replayCommand(rc.dir, t, r.Checks), t.Replay)
	r.Facts = rc.gatherFacts(ctx, r, h, steps)
	if rc.Limits.Orders {
		r.History = &h.History
	}
	var err error
	if rc.Annotate != nil {
		share, stop := parallel.WithTimeShare(ctx, 50) // the rest is for the report
		share, release := parallel.GuardMemory(share, lim)
		err = rc.Annotate(share, &r)
		release()
		stop()
	}

	err = errors.Join(err, rc.writeFiles(ctx, h, &r, lim))
	if errors.Is(err, syscall.ENOSPC) {
		r.Unwritten, err = err.Error(), nil
	}
	rc.result = r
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
func ResultOf(checked *pipeline.Result) record.Result {
	v := checked.Verdict
	r := record.Result{
		Verdict: v.Status.String(), ExitCode: v.Status.ExitCode(), Reason: v.Reason, Checks: v,
		BrokenKeys: checker.BrokenKeys(v), Consistency: checked.Consistency,
		Counts: checked.Counts, Duration: record.Duration(checked.Duration), Faults: map[string]int{},
		Notes: slices.Concat(record.NotesOf(v), checked.Notes),
	}
	if h := checked.Ops; h != nil { // nil for a txn.History, which records no faults or leaders
		r.Leaders = violation.LeaderChanges(h.Leaders)
		for _, s := range h.Faults {
			r.Faults[s.Kind]++
		}
	}
	return r
}

// signShortestProof signs r, and lets it explain the violation with the shortest proof among those that leave its
// signatures as they are. Users keep signatures, and shrinking follows the first.
func (rc *runChecker) signShortestProof(r *record.Result, h *parallel.History) {
	rc.dir.Sign(r, rc.test, h.Lookup(), rc.wrongAnswers)

	isSame := func(a, b signature.Failure) bool { return a.Entry() == b.Entry() && a.Former == b.Former }
	for _, simpler := range violation.Simpler(r.Checks, h.Faults) {
		other := *r
		other.Checks, other.Reason = simpler, simpler.Reason
		rc.dir.Sign(&other, rc.test, h.Lookup(), rc.wrongAnswers)
		if slices.EqualFunc(other.Failures, r.Failures, isSame) {
			*r = other
			return
		}
	}
}
