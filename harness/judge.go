package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/harness/internal/promise"
	"senkei/harness/loop"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/judge"
	"senkei/internal/pipeline"
	"senkei/internal/violation"
	"senkei/workloads"
)

// Judge computes the verdict of a run from the files in dir alone, and writes result.json, report.html and
// timeline.html there.
//
// It checks the following, in this order. If several are violated, the verdict reports the first.
//
//   - No acknowledged write was lost.
//   - The workload's own property holds, such as linearizability.
//   - The properties in `table` hold. Most callers pass RunProperties().
//
// Judge normally streams a long history. It holds the history in memory only if a property needs all of it at
// once, if lim.Orders asks for the data of a certificate, or if the run was simulated.
//
// If ctx reaches its deadline, Judge writes the verdict that it has so far. If ctx is cancelled before a
// violation is found, Judge returns ErrInterrupted and changes no files.
func Judge(
	ctx context.Context, dir Dir, w workloads.Workload, table []RunProperty, lim checker.Limits,
) (Result, error) {
	return JudgeAnnotated(ctx, dir, w, table, lim, func(*Result) error { return nil })
}

// JudgeAnnotated is like Judge, but calls annotate before it writes any file. annotate may add to the explanation
// of the verdict, and save a trace for the report.
func JudgeAnnotated(
	ctx context.Context, dir Dir, w workloads.Workload, table []RunProperty, lim checker.Limits,
	annotate func(*Result) error,
) (r Result, err error) {
	t, err := dir.ReadTest()
	if err != nil {
		return Result{}, err
	}
	t.Outages = outagesOf(t)
	w = t.adaptWorkload(w)
	properties, err := propertiesOf(dir.recorded(t, w), table)
	if err != nil {
		return Result{}, err
	}
	in, err := dir.readForJudging(ctx, t, append(properties, w.Property), lim)
	if err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	h := in.Ops
	promised := t.promiseChecker(h)
	object, allowed := promised.CheckProperty(ctx, w.Property, lim)
	converges := t.convergence(w.Property)
	byConvergence := converges != nil && object.Status != checker.Valid && len(t.Outages) == 0
	if byConvergence {
		allowed = promised.CheckConvergence(ctx, converges, lim)
		object = checker.Verdict{} // discard the verdict on a property that the store did not promise
	}
	lost := promised.CheckDurability(ctx, w.Property, object, lim)
	var judged, details []checker.Verdict
	for _, p := range properties {
		verdict := h.Check(ctx, p, lim)
		judged = append(judged, verdict)
		details = append(details, verdict.Parts...)
	}
	// Find out which consistency models, weaker than linearizability, the history satisfies. This comes last
	// because it may use up the time limit.
	//
	// Skip this if t.Outages is not empty. The store was allowed to lose its data in those outages, but the
	// weaker models would count the loss as a violation.
	var weaker *consistency.Judgement
	if len(t.Outages) == 0 {
		weaker, err = in.WeakerModels(ctx, w.Property, object, lim)
		if err != nil {
			return Result{}, err
		}
	}
	lost = promised.TolerateLag(lost)
	if promised.IsWeak() && !byConvergence && !promise.IsTransactional(w.Property) {
		allowed = promised.ApplyModel(object, weaker)
	}
	parts := append([]checker.Verdict{lost, allowed}, judged...)
	v := checker.Merge("run", parts...)
	if v.Status == checker.Valid {
		v = h.Evidence.DowngradeIfVacuous(w.Property, v)
	}
	if errors.Is(judge.Ended(ctx), ErrInterrupted) && v.Status != checker.Invalid {
		return Result{}, ErrInterrupted
	}
	r = summarize(v, allowed, h)
	r.Expectations, r.Consistency = details, weaker
	r.Observed, r.Missed = t.Observed, t.Missed
	r.Replay, r.Report = cmp.Or(dir.replayCommand(t, v), t.Replay), dir.Report()
	if lim.Orders {
		r.History = &h.History
	}
	err = annotate(&r)
	h.SampleAround(checker.CoreOf(v.Evidence))
	err = errors.Join(err, dir.writeVerdict(ctx, t, w, h, r, lim), h.Err())
	if errors.Is(err, syscall.ENOSPC) {
		r.Report, r.Unwritten, err = "", err.Error(), nil
	}
	return r, err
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

// readForJudging opens the run's history for checking. A long history is normally streamed. It is instead
// loaded into memory if:
//
//   - one of the properties needs all operations at once, or
//   - the caller wants a certificate (lim.Orders is set), or
//   - the run was simulated, because its message trace needs all operations.
func (d Dir) readForJudging(
	ctx context.Context, t Test, properties []checker.Property, lim checker.Limits,
) (*pipeline.Input, error) {
	return pipeline.Read(ctx, d.History(), pipeline.ReadOptions{
		Options: formats.Options{Format: "jsonl"}, Operations: true,
		Hold:    lim.Orders || t.Runtime == Simulated || slices.ContainsFunc(properties, judge.NeedsWhole),
		Prepare: history.NameClients(t.Clients, len(t.clientNodes())),
	})
}

// JudgeHistory checks the history h against a property. It needs no run directory.
func JudgeHistory(ctx context.Context, h history.History, property checker.Property, lim checker.Limits) Result {
	// CheckHistory fails only on read errors or bad flags, and neither is possible here.
	r, _ := pipeline.CheckHistory(ctx, h, pipeline.Request{Property: property, Limits: lim})
	return resultOf(r)
}

func resultOf(r *pipeline.Result) Result {
	result := summarize(r.Verdict, r.Verdict, r.Ops)
	result.Consistency = r.Consistency
	return result
}

// summarize builds the Result for the history h. `overall` is the combined verdict of all checks.
// `consistencyVerdict` is the verdict of the consistency check alone, and supplies the list of keys that have
// violations.
func summarize(overall, consistencyVerdict checker.Verdict, h *judge.History) Result {
	r := Result{
		Verdict: overall.Status.String(), ExitCode: overall.Status.ExitCode(), Reason: overall.Reason,
		Counts: loop.Counts(h.Evidence.Counts), Duration: Duration(h.Duration), Faults: map[string]int{},
		Leaders: violation.LeaderChanges(h.Leaders), Checks: overall,
		BrokenKeys: checker.BrokenKeys(consistencyVerdict),
	}
	for _, s := range h.Faults {
		r.Faults[s.Kind]++
	}
	return r
}
