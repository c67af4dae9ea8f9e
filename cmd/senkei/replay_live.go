package main

import (
	"cmp"
	"context"
	"io"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/simulation"
	"senkei/internal/base/cmdline"
	"senkei/internal/batch/sweep"
	"senkei/internal/run/recording"
	"senkei/internal/run/reproducer"
)

// This file replays and shrinks a run on real nodes. Package reproducer does the work.

// openReplayer returns the replayer of run, which the caller must close.
func (f *replayFlags) openReplayer(run *recording.Run) (*reproducer.Replayer, error) {
	judge := f.limits.judgeQuietly
	return reproducer.Open(run, reproducer.Options{Store: f.store, Version: version, Judge: judge, Progress: f.progress})
}

func (f *replayFlags) replayLive(cmd *cobra.Command, run *recording.Run) error {
	r, err := f.openReplayer(run)
	if err != nil {
		return err
	}
	defer r.Close()
	tries, err := r.Replay(cmd.Context(), f.tries)
	if err != nil {
		return err
	}
	triesText(tries).print(f.out, isVerbose(cmd))
	status := tries.Verdict().Status
	if f.json {
		err = harness.EncodeJSON(asCode(cmd.OutOrStdout()), struct {
			Verdict checker.Status `json:"verdict"`
			reproducer.Tries
		}{status, tries})
	}
	return cmp.Or(err, exitWith(status.ExitCode()))
}

// triesText returns the verdict on the tries of a replay.
func triesText(tries reproducer.Tries) *verdictText {
	v := newTallyText(tries.Tally(), tries.String())
	decisive := slices.IndexFunc(tries.Tries, func(try reproducer.Try) bool { return try.Status == v.status })
	if decisive >= 0 && v.status != checker.Valid {
		v.addExamples(exampleRun{dir: string(tries.Tries[decisive].Dir)})
	}
	return v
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
		printLine(asCode(f.out), "%s To go on: %s", s.ExplainNone(), cmdline.Senkei("shrink", run.Dir))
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
