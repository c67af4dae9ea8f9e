package verdict

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/replicas"
	"senkei/harness/record"
	"senkei/harness/record/facts"
	"senkei/harness/record/nodedata"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/polling"
	"senkei/harness/record/recovery"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/history"
)

func (rc *runChecker) logs() nodelog.Logs { return rc.dir.Logs(rc.test) }

// gatherFacts returns the facts of a failed run. For any other, it removes the files that only a failure needs.
func (rc *runChecker) gatherFacts(ctx context.Context, r record.Result, h *parallel.History, steps proofSteps) *facts.Facts {
	t, files := rc.test, rc.dir.Files()
	if r.Checks.Status != checker.Invalid && !r.NodeFailed() {
		rc.discardEvidence(r.Checks.Status)
		return nil
	}
	ctx, stop := parallel.WithTimeShare(ctx, 30)
	defer stop()
	f := facts.OfCore(checker.CoreOf(r.Checks.Evidence))
	f.Lasting = lastingKinds(t)
	steps.addTo(f)
	rc.addExchanges(f, h)
	rc.addDeaths(ctx, f, r)
	if f.Window == nil {
		f.Window = rc.windowOf(ctx, r.Checks, f.Deaths, h)
	}
	if f.Window == nil && record.IsOutage(r.Checks.Kind) {
		f.DateOutage(h.ByKey(), gapOf(t, r.Checks))
	}
	cuts, err1 := rc.dir.PowerCuts()
	polls, err2 := files.ReadObservations()
	run := facts.Run{
		Verdict: r.Checks, Faults: h.Faults, Plays: t.Plays, PowerCuts: cuts,
		Polls: answeredPolls(polls), KeyPrefix: t.KeyPrefix,
		PromisesNothing: t.PromisedModel == "none",
		IsCrash:         func(kind string) bool { return record.IsCrash(kind, t.Defined) },
	}
	run.NeedsBrokenOrder = r.Signature.Fault == signature.UnorderedPowerCut
	if t.OrderTrial != nil {
		run.TriedCut = time.Duration(t.OrderTrial.Cut)
	}
	f.Describe(run)
	if len(t.Chosen) > 0 {
		chosen := "The seed chose `" + strings.Join(t.Chosen, " ") + "`."
		f.Sentences = append(f.Sentences, chosen)
		f.Brief = append(f.Brief, chosen)
	}
	if !t.Began.IsZero() && !t.Traits().SimulatesPrograms() {
		f.Notes = append(f.Notes, "The run's clock read zero at "+t.Began.UTC().Format("2006-01-02 15:04:05.000 UTC."))
	}
	if t.Commit != "" {
		f.Notes = append(f.Notes, "The checkout that holds the description was at commit `"+t.Commit+"`.")
	}
	if kept := nodedata.Keep(string(rc.dir)); kept != "" {
		f.Notes = append(f.Notes, kept)
	}
	if err := errors.Join(err1, err2, rc.writeTimeline(ctx, f, run, h)); err != nil {
		f.Notes = append(f.Notes, fmt.Sprintf("These facts and timeline.log are incomplete: %v.", err))
	}
	return f
}

// gapOf returns the gap in the recovery that v reports, or nil.
func gapOf(t record.Record, v checker.Verdict) *recovery.Gap {
	if writes := t.Recovery.Writes; v.Kind == recovery.ReadOnly && writes != nil && writes.Function != "" {
		return &recovery.Gap{Kind: v.Kind, Function: string(writes.Function)}
	}
	for _, gap := range t.Recovery.Gaps {
		if gap.Kind == v.Kind && gap.Function == v.Subject {
			return &gap
		}
	}
	return nil
}

func answeredPolls(observed []polling.Observation) (polls []facts.Poll) {
	for _, o := range observed {
		if o.Unresponsive {
			continue
		}
		poll := facts.Poll{Node: o.Node, SentAt: o.SentAt, ReceivedAt: o.ReceivedAt, IsLeader: o.IsLeader, Term: o.StoreTerm()}
		if o.Leader != o.Node {
			poll.Follows = o.Leader
		}
		polls = append(polls, poll)
	}
	return polls
}

// discardEvidence removes the nodes' data, and the raw requests of a valid run. It spares a run that is still going on,
// and whatever an earlier check has kept.
func (rc *runChecker) discardEvidence(status checker.Status) {
	files := rc.dir.Files()
	if rc.test.Ended.IsZero() {
		return
	}
	nodedata.Discard(string(rc.dir))
	if _, err := os.Stat(files.TimelineLog()); err != nil && status == checker.Valid {
		rundir.RemoveRequestLog(files.Requests())
		_ = os.Remove(files.LogTimes()) // a leftover is harmless
	}
}

// addExchanges adds the raw requests to f's operations. It also restores those that the proof has cut down.
func (rc *runChecker) addExchanges(f *facts.Facts, h *parallel.History) {
	lookup := h.Lookup()
	var ops []history.Op
	for i, o := range f.Operations {
		recorded, _ := lookup(o.Op.In.Key) // the checks have reported any error
		if at := slices.IndexFunc(recorded, func(op history.Op) bool { return op.Invoke == o.Op.Invoke }); at >= 0 {
			f.Operations[i].Op = recorded[at]
		}
		ops = append(ops, f.Operations[i].Op)
	}
	found := rundir.FindRequests(rc.dir.Files().Requests(), ops)
	for i, op := range ops {
		f.Operations[i].Exchanges = found[op.ID]
	}
	if _, err := os.Stat(rc.dir.Files().Requests()); err == nil && len(found) < len(ops) {
		f.Notes = append(f.Notes, "The raw requests of some operations were not kept.")
	}
}

// addDeaths adds the first death of each node.
func (rc *runChecker) addDeaths(ctx context.Context, f *facts.Facts, r record.Result) {
	if !r.NodeFailed() {
		return
	}
	exits := map[history.NodeID]string{}
	for _, exit := range slices.Backward(rc.test.Recovery.Exits) {
		if !exit.Killed {
			exits[exit.Node] = exit.Line
		}
	}
	f.Deaths = rc.logs().Deaths(ctx, exits, rc.test.AllowedLines())
}

// windowOf dates a failure that has no operations as its proof. It returns nil if it cannot.
func (rc *runChecker) windowOf(ctx context.Context, v checker.Verdict, deaths []facts.Death, h *parallel.History) *facts.Window {
	var w facts.Window
	switch {
	case v.Kind == record.BrokenInvariant, v.Kind == checker.DesignDiffers:
		w.To = time.Duration(rc.test.BrokenAt)
		w.From = w.To
	case v.Kind == failedProgramCheck:
		w.To = time.Duration(rc.test.ProgramOutcome.FailedAt)
		w.From = w.To
	case v.Kind == replicas.Diverged:
		c, _ := compareSamples(rc.test, rc.dir) // the check has reported any error
		w.From, w.To = c.Divergence()
	case rc.test.Recovery.Unsurvivable != "": // the verdict may have exempted the first node that failed
	case len(v.Parts) > 0 && v.Parts[0].Kind == record.ForbiddenLine:
		w.To = rc.firstForbiddenLine(ctx)
		w.From = w.To
	case len(deaths) == 0:
	case v.Kind == recovery.Crashed, v.Status == checker.Unknown, v.Kind == recovery.NoRestart && rc.wasFinal(deaths[0], h):
		w = facts.Window{From: deaths[0].At, To: deaths[0].At}
	}
	if w.To <= 0 {
		return nil
	}
	return &w
}

// firstForbiddenLine returns the time of the line that [Recorded.checkLines] reports, or 0.
func (rc *runChecker) firstForbiddenLine(ctx context.Context) time.Duration {
	forbidden, _ := nodelog.Compile(rc.test.Logs.Fail) // the check has compiled them
	allowed := rc.test.AllowedLines()
	for _, n := range rc.test.Nodes {
		if line, _ := nodelog.Find(rc.dir.Files(), n, forbidden, allowed); line != "" {
			return rc.logs().FirstMatch(ctx, n, forbidden, allowed)
		}
	}
	return 0
}

// wasFinal reports whether a node served no client after a death, and was down at the end.
func (rc *runChecker) wasFinal(d facts.Death, h *parallel.History) bool {
	isServed := func(op history.Op) bool {
		return op.Node == d.Node && op.Outcome == history.OK && op.Start > d.At && op.In.F != history.Follow
	}
	for _, ops := range h.ByKey() {
		if slices.ContainsFunc(ops, isServed) {
			return false
		}
	}
	return slices.ContainsFunc(rc.test.Recovery.Down, func(down recovery.DownNode) bool { return down.Node == d.Node })
}
