package harness

import (
	"bytes"
	"context"
	"io"
	"os"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/internal/nodelog"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/judge"
	"senkei/internal/textfmt"
	"senkei/workloads"
)

// This file writes the outputs of Judge: result.json, the report and the timeline.

// writeVerdict writes result.json, the timeline and the report.
func (d Dir) writeVerdict(
	ctx context.Context, t Test, w workloads.Workload, h *judge.History, r Result, lim checker.Limits,
) error {
	if err := WriteJSON(d.files().Result(), r); err != nil {
		return err
	}
	if err := writeTimeline(ctx, d, w, lim, r.Checks, h); err != nil {
		return err
	}
	content := buildReport(d, t, h, r)
	observed, err := d.files().ReadObservations()
	if err != nil {
		return err
	}
	content.Leaderships = leadershipPeriods(observed)
	content.Trace, err = d.files().ReadTrace()
	if err != nil {
		return err
	}
	return WriteFile(d.Report(), func(w io.Writer) error { return report.Write(w, content) })
}

// buildReport collects the content of a run's report, except for the leadership periods and the trace.
func buildReport(dir Dir, t Test, h *judge.History, r Result) report.Report {
	var attached []string
	if plan := dir.planPath(); t.Runtime == Simulated && plan != "" {
		t.Replay = "senkei replay " + textfmt.ShellQuote(plan)
		if text, err := os.ReadFile(plan); err == nil && len(text) <= quotedMax {
			t.Files = map[string]string{plan: string(text)}
		} else {
			attached = []string{plan}
		}
	}
	return report.Report{
		Name: t.Name, System: t.System, Promise: t.Promise, Judged: t.Judged, Bug: t.Bug,
		Runtime: t.Runtime, Workload: t.Workload, Nemesis: t.Nemesis, Nodes: t.Nodes, Clients: t.Clients,
		Seed: t.Seed, Replay: t.Replay, Again: dir.replayCommand(t, r.Checks), Replayed: dir.describeReplays(),
		Files: t.Files, Binaries: t.programs(), Programs: t.Programs, Attached: attached,
		Version: t.Version, Store: dir.storeVersion(t), Logs: dir.logExcerpt(t, checker.CoreOf(r.Checks.Evidence)),
		Started: t.Started, Duration: time.Duration(r.Duration),
		Snapshots: r.Observed.Snapshots, MembershipChanges: r.Observed.MembershipChanges, NodeArgs: t.NodeArgs,
		Verdict: r.Checks, Consistency: r.Consistency, Expectations: r.Expectations,
		History: h.History, All: h.ByKeyIfSampled(),
		Notes: slices.Concat(t.Problems, describeMissed(t.Missed)), Alongside: dir.files().LinkedFiles(),
	}
}

// quotedMax is the size in bytes of the largest simulation plan that a bug report quotes. A larger plan is
// listed as an attachment.
const quotedMax = 16 << 10

// describeMissed returns a report note for each schedule step that was not applied.
func describeMissed(steps []string) []string {
	var all []string
	for _, s := range steps {
		all = append(all, "The schedule asked for what the run did not get: "+s)
	}
	return all
}

// writeTimeline writes timeline.html, which draws the operations on one key. It picks the key with the
// violation or, if there is none, the key with the most operations.
func writeTimeline(
	ctx context.Context, dir Dir, w workloads.Workload, lim checker.Limits, v checker.Verdict, h *judge.History,
) error {
	if w.Timeline == nil {
		return nil
	}
	key, _ := h.BusiestKey()
	if core := checker.CoreOf(v.Evidence); core != nil && slices.Contains(h.Keys(), core.Key) {
		key = core.Key
	}
	ops, err := h.Lookup()(key)
	if err != nil {
		return err
	}
	var drawn bytes.Buffer
	if err := w.Timeline(ctx, history.History{Ops: ops, Faults: h.Faults}, lim, &drawn); err != nil {
		return err
	}
	confined, err := report.Confine(drawn.Bytes())
	if err != nil {
		return err
	}
	return WriteFile(dir.Timeline(), func(out io.Writer) error { _, err := out.Write(confined); return err })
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
	if core == nil || t.Began.IsZero() {
		return nil
	}
	run := nodelog.Interval{Start: t.Started, End: t.Ended}
	return nodelog.Before(d.files(), t.Nodes, run, t.Began.Add(core.Culprit.End))
}
