package main

import (
	"cmp"
	"context"
	"io"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness/simulation"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/batch/sweep"
	"senkei/internal/run/proof"
	"senkei/internal/run/recording"
	"senkei/internal/run/reproducer"
)

// This file replays and shrinks a run on real nodes. Package reproducer does the work.

// openReplayer returns the replayer of run, which the caller must close.
func (f *replayFlags) openReplayer(run *recording.Run) (*reproducer.Replayer, error) {
	judge := f.limits.judgeQuietly
	return reproducer.Open(run, reproducer.Options{Store: f.store, Version: version, Judge: judge, Progress: f.progress})
}

// withLiveTrial builds the store, and passes the trial of run to use.
func (f *replayFlags) withLiveTrial(cmd *cobra.Command, run *recording.Run, use trialFunc) error {
	r, err := f.openReplayer(run)
	if err != nil {
		return err
	}
	defer r.Close()
	newTrial := r.Trial
	if run.Scenario != nil || f.save != "" {
		newTrial = r.ScenarioTrial
	}
	trial, err := newTrial(cmd.Context())
	if err != nil {
		return err
	}
	return use(trial, time.Now())
}

// replayLive repeats a run --tries times. Unlike --seeds, it exits with 0 even if the passes confirm no fix.
func (f *replayFlags) replayLive(cmd *cobra.Command, run *recording.Run) error {
	return f.withLiveTrial(cmd, run, func(trial proof.Trial, _ time.Time) error {
		result, err := f.runTrial(cmd, run, trial, proof.Limits{Count: f.tries})
		if err != nil {
			return err
		}
		v := triesText(result)
		if fix := result.Verdict(); trial.Failure != "" && v.status == checker.Valid && fix.Status != checker.Valid {
			v.warn("This proves no fix. %s", fix.Reason)
			v.addCode(rankLink, "Test a fix", seedsCommand(cmd, run.Name()).String())
		}
		return cmp.Or(f.printTrial(cmd, v, result), exitWith(v.status.ExitCode()))
	})
}

// triesText returns the verdict on the tries of a replay.
func triesText(r *proof.Result) *verdictText {
	v := newTallyText(r.Tally(), r.String())
	v.addTrialNotes(r)
	if try := r.Example(); try != nil && v.status != checker.Valid {
		v.addExamples(exampleRun{dir: string(try.Dir)})
	}
	return v
}

// tryReasonRunes keeps a reason, which may quote logs, within a line of progress.
const tryReasonRunes = 160

func describeTry(t proof.Try, hadViolation bool) string {
	reason := textfmt.Abridge(strings.Join(strings.Fields(t.Reason), " "), tryReasonRunes)
	switch {
	case t.CameBack:
		return "the violation came back"
	case t.Status == checker.Valid:
		return "no violation"
	case t.Status == checker.Unknown:
		return "undecided: " + reason
	case hadViolation:
		return "another violation: " + reason
	}
	return "a violation: " + reason
}

func (f *replayFlags) shrinkLive(ctx context.Context, stdout io.Writer, run *recording.Run) error {
	r, err := f.openReplayer(run)
	if err != nil {
		return err
	}
	defer r.Close()
	within := cmp.Or(f.within, shrinkLiveTime)
	stop := f.showShrinkCountdown(within)
	s, err := r.Shrink(ctx, within, f.shrinkRuns, f.known...)
	stop()
	if err != nil {
		return err
	}
	summary := sweep.Shrunk{Text: s.Text, Dir: string(s.Dir), Runs: s.Runs, Stopped: s.Stopped, Signature: s.Target, Others: s.Others}
	if err := f.reportShrunk(ctx, stdout, run.Dir, summary, s.Run.Faults); err != nil {
		return err
	}
	switch {
	case s.Dir == "" && s.Stopped == "":
		printLine(asCode(f.out), "%s To see how often the whole run fails: %s", s.ExplainNone(), cmdline.Senkei("replay", run.Dir))
	case s.Dir == "":
		printLine(asCode(f.out), "%s To go on: %s", s.ExplainNone(), f.shrinkCommandLine(run.Dir))
	case s.Stopped != simulation.Interrupted:
		if err := r.Bundle(s); err != nil {
			return err
		}
		printLine(asCode(f.out), "To try it on another %s/%s machine, copy that folder and run its reproduce.sh.",
			runtime.GOOS, runtime.GOARCH)
		return nil
	}
	return exitStatus(exitUnknown)
}
