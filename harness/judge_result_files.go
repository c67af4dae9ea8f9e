package harness

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/harness/record/nodelog"
	"senkei/harness/report"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
)

// This file writes the outputs of Judge: result.json, the bug report, the report and the timeline.

// writeFiles writes result.json, the timeline and the report, and sets r.Report.
//
// The verdict is saved first, because the pages are large and may not fit on the disk. If the budget runs out
// before the report is made, the verdict stands, and gets a note.
func (j *runJudge) writeFiles(ctx context.Context, h *parallel.History, r *Result, lim checker.Limits) error {
	d := j.dir
	if err := WriteJSON(d.files().Result(), r); err != nil {
		return err
	}
	d.writeBugReport(ctx, *r)
	if err := j.writeDisputed(h, r.Porcupine); err != nil {
		return err
	}
	if err := j.writePorcupinePicture(ctx, h, *r, lim); err != nil {
		return err
	}
	shown := *r // an abandoned rendering must not share r
	err := writePage(ctx, d.Report(), func(w io.Writer) error { return j.drawReport(w, h, shown) })
	switch {
	case errors.Is(err, pipeline.ErrUnreported):
		r.Notes = append(slices.Clip(r.Notes), textfmt.Sentence(err.Error()))
		return WriteJSON(d.files().Result(), r)
	case err == nil:
		r.Report = d.Report()
	}
	return err
}

// writeBugReport writes bug-report.md if r is invalid, and removes that of an earlier verdict. A failure is ignored,
// because the text can be made again from result.json.
func (d Dir) writeBugReport(ctx context.Context, r Result) {
	_ = os.Remove(d.BugReport())
	if r.Checks.Status != checker.Invalid {
		return
	}
	share, stop := parallel.WithTimeShare(ctx, 30)
	defer stop()
	_ = writePage(share, d.BugReport(), func(w io.Writer) error {
		text, err := r.Markdown(d)
		if err == nil {
			_, err = io.WriteString(w, text)
		}
		return err
	})
}

// writePage renders a page within the budget, and writes it to path. If the budget runs out, it removes the
// old page, which may show another verdict.
func writePage(ctx context.Context, path string, draw func(io.Writer) error) error {
	page, err := pipeline.Render(ctx, draw)
	if errors.Is(err, pipeline.ErrUnreported) {
		_ = os.Remove(path) // there may be none
	}
	if err != nil {
		return err
	}
	return WriteFile(path, output.Bytes(page))
}

func (j *runJudge) drawReport(w io.Writer, h *parallel.History, r Result) error {
	h.SampleAround(checker.CoreOf(r.Checks.Evidence))
	content := buildReport(j.dir, j.test, h, r)
	content.Figures, content.FuncNames = r.Figures, j.FuncNames
	observed, err := j.dir.files().ReadObservations()
	if err != nil {
		return err
	}
	content.Leaderships = leadershipPeriods(observed)
	j.test.describeRestarts(&content, observed)
	content.Trace, err = j.dir.files().ReadTrace()
	if err != nil {
		return err
	}
	return errors.Join(report.Write(w, content), h.Err())
}

// buildReport collects the content of a run's report, except for the leadership periods, the restarts and the trace.
func buildReport(dir Dir, t Test, h *parallel.History, r Result) report.Report {
	attached := t.Unquoted
	if plan := dir.planPath(); t.traits().InProcess && plan != "" {
		t.Replay = cmdline.Senkei("replay", plan).String()
		if text, err := os.ReadFile(plan); err == nil && len(text) <= quotedMax {
			t.Files = map[string]string{plan: string(text)}
		} else {
			attached = []string{plan}
		}
	}
	var logs []string
	if r.Facts == nil { // the result of an earlier release has no timeline
		logs = dir.logExcerpt(t, checker.CoreOf(r.Checks.Evidence))
	}
	var checkers, picture string
	if r.Porcupine != nil {
		checkers = textfmt.Sentence(r.Porcupine.Summary)
	}
	// Under a weaker promise than linearizability, Porcupine is not asked, and its picture may blame what is allowed.
	if _, err := os.Stat(dir.Timeline()); err == nil && r.Porcupine != nil {
		picture = filepath.Base(dir.Timeline())
	}
	if t.HasOnlyProgram() {
		t.Clients = 0
	}
	return report.Report{
		Checkers: checkers, PorcupinePicture: picture,
		Name: t.Name, System: t.System, Promise: t.Promise, Judged: t.Judged, Bug: t.Bug,
		Runtime: t.Runtime, Workload: t.Workload, Nemesis: t.Nemesis, Nodes: t.Nodes, Clients: t.Clients,
		Lasting: t.lastingKinds(),
		Seed:    t.Seed, Replay: t.Replay, Again: dir.replayCommand(t, r.Checks), Replayed: dir.describeReplays(),
		Files: t.Files, Masked: t.Masked, Binaries: t.programs(), Programs: t.Programs, Attached: attached,
		Version: t.Version, Store: dir.storeVersion(t), Logs: logs,
		Situations: r.Situations, NotTested: r.NotTested, Facts: r.Facts, Evidence: dir.files().EvidenceFiles(),
		Started: t.Started, Duration: time.Duration(r.Duration),
		Snapshots: r.Observed.Snapshots, MembershipChanges: r.Observed.MembershipChanges, NodeArgs: t.NodeArgs,
		Verdict: withoutStoppedChecks(r.Checks), Consistency: r.Consistency, Expectations: r.Expectations,
		Diagnosis: dir.diagnosis(), History: h.History, All: h.ByKeyIfSampled(),
		Notes: slices.Concat(r.Notes, describeMissed(t.Missed)), Alongside: dir.files().LinkedFiles(),
	}
}

// quotedMax is the size in bytes of the largest simulation plan that a bug report quotes. A larger plan is
// listed as an attachment.
const quotedMax = 16 << 10

// describeMissed returns a report note for each schedule step that was not applied, however often that happened.
func describeMissed(steps []string) []string {
	var all []string
	for _, s := range textfmt.CountRepeats(steps) {
		all = append(all, "The schedule asked for what the run did not get: "+s)
	}
	return all
}

// storeVersion returns the version of the store under test, or "" if no node logged it. The reference node has
// Senkei's version.
func (d Dir) storeVersion(t Test) string {
	if t.System == "node" {
		return t.Version
	}
	return nodelog.Version(d.files(), t.Nodes, t.System)
}

// logExcerpt returns each node's last log lines before the violation. The excerpt ends at the completion of
// core.Culprit, the operation that exposed the violation. It returns nil if core is nil or the run has no
// wall-clock times.
func (d Dir) logExcerpt(t Test, core *checker.Core) []string {
	if t.traits().SimulatesPrograms() && core != nil {
		return nodelog.Merged(d.files(), core.Culprit.End)
	}
	if core == nil || t.Began.IsZero() {
		return nil
	}
	run := nodelog.Interval{Start: t.Started, End: t.Ended}
	return nodelog.Before(d.files(), t.Nodes, run, t.Began.Add(core.Culprit.End))
}
