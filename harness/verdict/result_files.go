package verdict

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/harness/record"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/rundir"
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
func (rc *runChecker) writeFiles(ctx context.Context, h *parallel.History, r *record.Result, lim checker.Limits) error {
	d := rc.dir
	if err := rundir.WriteJSON(d.Files().Result(), r); err != nil {
		return err
	}
	writeBugReport(ctx, d, *r)
	if err := rc.writeDisputed(h, r.Porcupine); err != nil {
		return err
	}
	if err := rc.writePorcupinePicture(ctx, h, *r, lim); err != nil {
		return err
	}
	shown := *r // an abandoned rendering must not share r
	err := writePage(ctx, d.Report(), func(w io.Writer) error { return rc.drawReport(w, h, shown) })
	switch {
	case errors.Is(err, pipeline.ErrUnreported):
		r.Notes = append(slices.Clip(r.Notes), textfmt.Sentence(err.Error()))
		return rundir.WriteJSON(d.Files().Result(), r)
	case err == nil:
		r.Report = d.Report()
	}
	return err
}

// writeBugReport writes bug-report.md if r is invalid, and removes that of an earlier verdict. A failure is ignored,
// because the text can be made again from result.json.
func writeBugReport(ctx context.Context, d record.Dir, r record.Result) {
	_ = os.Remove(d.BugReport())
	if r.Checks.Status != checker.Invalid {
		return
	}
	share, stop := parallel.WithTimeShare(ctx, 30)
	defer stop()
	_ = writePage(share, d.BugReport(), func(w io.Writer) error {
		text, err := Markdown(r, d)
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
	return output.WriteFile(path, output.Bytes(page))
}

func (rc *runChecker) drawReport(w io.Writer, h *parallel.History, r record.Result) error {
	h.SampleAround(checker.CoreOf(r.Checks.Evidence))
	content := buildReport(rc.dir, rc.test, h, r)
	content.Figures, content.FuncNames = r.Figures, rc.FuncNames
	observed, err := rc.dir.Files().ReadObservations()
	if err != nil {
		return err
	}
	content.Leaderships = leadershipPeriods(observed)
	describeRestarts(rc.test, &content, observed)
	content.Trace, err = rc.dir.ReadTrace()
	if err != nil {
		return err
	}
	return errors.Join(report.Write(w, content), h.Err())
}

// buildReport collects the content of a run's report, except for the leadership periods, the restarts and the trace.
func buildReport(dir record.Dir, t record.Record, h *parallel.History, r record.Result) report.Report {
	attached := t.Unquoted
	if plan := dir.PlanPath(); t.Traits().InProcess && plan != "" {
		t.Replay = cmdline.Senkei("replay", plan).String()
		if text, err := os.ReadFile(plan); err == nil && len(text) <= quotedMax {
			t.Files = map[string]string{plan: string(text)}
		} else {
			attached = []string{plan}
		}
	}
	var logs []string
	if r.Facts == nil { // the result of an earlier release has no timeline
		logs = logExcerpt(dir, t, checker.CoreOf(r.Checks.Evidence))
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
		Name: t.Name, System: t.System, Promise: t.PromiseText, Judged: t.LevelSummary, Bug: t.Bug,
		Runtime: t.Runtime, Workload: t.Workload, Nemesis: t.Nemesis, Nodes: t.Nodes, Clients: t.Clients,
		Lasting: lastingKinds(t),
		Seed:    t.Seed, Replay: t.Replay, Again: replayCommand(dir, t, r.Checks), Replayed: describeReplays(dir),
		Files: t.Files, Masked: t.Masked, Binaries: executablesOf(t), Programs: t.Programs, Attached: attached,
		Version: t.Version, Store: storeVersion(dir, t), Logs: logs,
		Situations: r.Situations, NotTested: r.NotTested, Facts: r.Facts, Evidence: dir.Files().EvidenceFiles(),
		Started: t.Started, Duration: time.Duration(r.Duration),
		Snapshots: r.Observed.Snapshots, MembershipChanges: r.Observed.MembershipChanges, NodeArgs: t.NodeArgs,
		Verdict: withoutStoppedChecks(r.Checks), Consistency: r.Consistency, Expectations: r.Expectations,
		Diagnosis: readDiagnosis(dir), History: h.History, All: h.ByKeyIfSampled(),
		Notes: slices.Concat(r.Notes, describeMissed(t.Missed)), Alongside: dir.Files().LinkedFiles(),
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
func storeVersion(d record.Dir, t record.Record) string {
	if t.System == "node" {
		return t.Version
	}
	return nodelog.Version(d.Files(), t.Nodes, t.System)
}

// logExcerpt returns each node's last log lines before the violation. The excerpt ends at the completion of
// core.Culprit, the operation that exposed the violation. It returns nil if core is nil or the run has no
// wall-clock times.
func logExcerpt(d record.Dir, t record.Record, core *checker.Core) []string {
	if t.Traits().SimulatesPrograms() && core != nil {
		return nodelog.Merged(d.Files(), core.Culprit.End)
	}
	if core == nil || t.Began.IsZero() {
		return nil
	}
	run := nodelog.Interval{Start: t.Started, End: t.Ended}
	return nodelog.Before(d.Files(), t.Nodes, run, t.Began.Add(core.Culprit.End))
}

// executablesOf returns the paths in t.Binaries and t.Upgrades.
func executablesOf(t record.Record) (paths []string) {
	for _, named := range append(slices.Clone(t.Binaries), t.Upgrades...) {
		_, path, _ := strings.Cut(named, "=")
		paths = append(paths, path)
	}
	return paths
}

// describeReplays returns a sentence that says how many replays of the run in d reproduced its violation. It
// returns "" if the run was never replayed.
func describeReplays(d record.Dir) string {
	if r, err := d.ReadReplays(); err == nil && r.Total() > 0 {
		return r.String()
	}
	return ""
}

// replayCommand returns a command that replays the run's recorded operations and faults, or "" if there is
// nothing to replay.
//
// This is the likeliest way to reproduce a violation. Reusing the seed would not be enough, because the
// timing of real nodes differs from run to run.
func replayCommand(d record.Dir, t record.Record, v checker.Verdict) string {
	repeatsExactly := t.Traits().InProcess && t.Replay != ""
	if t.Traits().NoReplay || repeatsExactly {
		return ""
	}
	if v.Status == checker.Invalid || v.Status == checker.Unknown && t.Traits().SimulatesPrograms() {
		return cmdline.Senkei("replay", d).String()
	}
	return ""
}

// readDiagnosis returns the stored result of "senkei why", or nil if none can be read.
func readDiagnosis(d record.Dir) *diagnosis.Diagnosis {
	why, err := rundir.ReadJSON[*diagnosis.Diagnosis](d.Files().Diagnosis())
	if err != nil {
		return nil
	}
	return why
}
