package replaycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/harness/verdict"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/hunt"
	"senkei/internal/replay"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
	"senkei/internal/shrink"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/nemesis"
)

// shrinkRunsMax bounds --runs.
const shrinkRunsMax = 1_000_000

// Shrink returns the command "senkei shrink".
func Shrink() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:   "shrink RUN|FILE|SEED",
		Short: "Look for a smaller run that fails in the same way",
		Long: `Look for a smaller run that fails with the same signature, on the store in the current checkout.

On real nodes, Senkei drops faults and clients as long as the violation comes back in most of several
tries, and keeps the result with a script that replays it. In a simulated run, it drops faults, and
tries each smaller schedule on several seeds. In a plan, it drops single operations too.`,
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.CheckRange("--budget", f.within, 1, cli.CheckTimeMax); err != nil && cmd.Flags().Changed("budget") {
				return err
			}
			if err := usage.CheckRange("--runs", f.ShrinkRuns, 0, shrinkRunsMax); err != nil {
				return err
			}
			f.setKnown(cmd)
			run, err := f.open(cmd, args[0])
			if err != nil {
				return err
			}
			f.within = cmp.Or(f.within, replay.ShrinkTime(run))

			switch {
			case run.Kind == recording.Planned && len(f.Known) > 0:
				return usage.Errorf("a plan always keeps its first failure; omit --known")
			case run.Kind == recording.Planned:
				return f.withPlan(cmd, run, f.shrinkPlan)
			}

			small, err := f.shrink(cmd, run)
			if err != nil || small == nil || run.Kind == recording.Live || f.json {
				return err
			}
			return cli.PrintResult(cmd, runcommand.Checked{Result: small.Result}, false)
		},
	}
	f.addFlags(cmd)
	cmd.Flags().DurationVar(&f.within, "budget", 0, "how long to look (default: 1m for a plan, 5m for a simulated run, 30m on real nodes)")
	cmd.Flags().IntVar(&f.ShrinkRuns, "runs", 0,
		"maximum number of runs; unlike --budget, it gives the same plan on every machine; 0 is no limit")
	return cmd
}

func (f *replayFlags) setKnown(cmd *cobra.Command) {
	f.Known = cli.KnownFailures(cmd)
	f.knownArgs = cli.GivenFlags(cmd, "--known")
}

// shrinkCommandLine returns the command that shrinks the run in dir, and sets aside the same known failures.
func (f *replayFlags) shrinkCommandLine(dir harness.Dir) cmdline.Command {
	return cmdline.Senkei("shrink", dir).Args(f.knownArgs...)
}

// ShrinkFound shrinks the violation that a hunt found, or prints the command for that if the hunt has too little time
// left. The violation stands whether or not a smaller run is found, so errors are only printed.
func ShrinkFound(cmd *cobra.Command, out io.Writer, h hunt.Settings, limits cli.CheckLimits, o hunt.Outcome) {
	f := replayFlags{Flags: simcmd.Flags{ResultsDir: h.ResultsDir, Limits: limits}, within: o.Shrinking.Budget, out: out}
	f.Jobs = h.Jobs
	f.setKnown(cmd)
	if o.Shrinking.Budget == 0 {
		terminal.PrintLine(terminal.AsCode(out), "To shrink it, which may take %v: %s", o.Shrinking.Estimate, f.shrinkCommandLine(o.Run))
		return
	}

	run, err := recording.Open(string(o.Run), runsetup.Options{Pack: h.Setup.Pack, ComposeAllow: h.Setup.ComposeAllow})
	if err == nil {
		if run.Kind == recording.Live {
			f.ResultsDir = filepath.Join(string(o.Run), "shrink")
		}
		_, err = f.shrink(cmd, run)
	}
	if _, isPrinted := errors.AsType[cli.ExitStatus](err); err != nil && !isPrinted {
		terminal.PrintLine(out, "The run was not shrunk: %v", err)
	}
}

// shrink shrinks a run that is no plan for f.within, and prints the faults that are left. It returns the smallest run,
// unless there is none, or another senkei has done the work.
func (f *replayFlags) shrink(cmd *cobra.Command, run *recording.Recording) (small *experiment.Run, _ error) {
	run.Known = f.Known
	if err := replay.CheckShrinkable(run); err != nil {
		return nil, err
	}

	err := f.withSession(cmd, run, func(cmd *cobra.Command, s *replay.Session) error {
		stop := f.showShrinkCountdown(f.within)
		result, err := s.Shrink(cmd.Context(), f.within, f.ShrinkRuns)
		stop()
		printOverstayed(f.out, s.Loop)
		if err != nil {
			return err
		}
		small = result.Best

		if run.Kind == recording.Live {
			return f.printShrunkLive(cmd, s, result)
		}
		if !result.IsSmallerThan(s.Recorded) {
			return f.reportUnshrunk(cmd.OutOrStdout(), summarizeShrunk(result))
		}
		return f.reportShrunk(cmd.Context(), cmd.OutOrStdout(), run.Dir, summarizeShrunk(result))
	})
	return small, err
}

// summarizeShrunk returns a result in the form of --json.
func summarizeShrunk(r shrink.Result) sweep.Shrunk {
	summary := sweep.Shrunk{Runs: r.Runs, Stopped: r.Stopped, Signature: r.Target, Others: r.Others}
	if r.Best != nil {
		summary.Dir = string(r.Best.Dir)
		summary.Text = cmp.Or(r.Best.Result.Checks.Summary, r.Best.BriefReason())
	}
	return summary
}

// printShrunkLive reports on shrinking a run on real nodes, and bundles the smaller run.
func (f *replayFlags) printShrunkLive(cmd *cobra.Command, s *replay.Session, r shrink.Result) error {
	original := s.Recording.Dir
	if err := f.reportShrunk(cmd.Context(), cmd.OutOrStdout(), original, summarizeShrunk(r)); err != nil {
		return err
	}

	switch {
	case r.Best == nil && r.Stopped == "":
		terminal.PrintLine(terminal.AsCode(f.out), "%s To see how often the whole run fails: %s",
			r.ExplainNone(), cmdline.Senkei("replay", original))
	case r.Best == nil:
		terminal.PrintLine(terminal.AsCode(f.out), "%s To go on: %s", r.ExplainNone(), f.shrinkCommandLine(original))
	case r.Stopped != simulation.Interrupted:
		omissions, err := s.Bundle(r)
		if err != nil {
			return err
		}

		terminal.PrintLine(terminal.AsCode(f.out), "To try it on another %s/%s machine, copy that folder and run its reproduce.sh.",
			runtime.GOOS, runtime.GOARCH)
		for _, omission := range omissions {
			terminal.PrintLine(terminal.AsCode(f.out), "%s", omission)
		}
		return nil
	}
	return cli.ExitStatus(cli.ExitUnknown)
}

// faultLines returns a line for each applied fault. A maintenance request without an undo stands at the time when it was
// sent, because a crash may have delayed its answer. A series of them shares a line.
func faultLines(faults nemesis.Schedule) (lines []string) {
	isRequest := func(s nemesis.Step) bool {
		_, isMaintenance := s.Fault.(nemesis.Maintenance)
		return isMaintenance && s.IsMomentary()
	}
	faults = slices.Clone(faults)
	for i, step := range faults {
		if isRequest(step) {
			faults[i].At = step.Start()
		}
	}
	for rest := faults.Sorted(); len(rest) > 0; {
		step := rest[0]
		count := 1
		for isRequest(step) && count < len(rest) && rest[count].Fault.Kind() == step.Fault.Kind() {
			count++
		}
		line := fmt.Sprintf("  %v: %s", step.At.Round(time.Millisecond), step.Fault)
		if step.Triggered != "" {
			line += ", " + step.Triggered
		}
		switch {
		case count > 1:
			last := rest[count-1]
			line += fmt.Sprintf(", and %d more until %v: %s", count-1, last.At.Round(time.Millisecond), last.Fault)
		case !isRequest(step):
			line += fmt.Sprintf(", for %v", step.For.Round(time.Millisecond))
		}
		lines = append(lines, line)
		rest = rest[count:]
	}
	return lines
}

// reportShrunk prints the faults of a smaller run that is no plan, and adds them to the bug report of the original.
func (f *replayFlags) reportShrunk(ctx context.Context, stdout io.Writer, original harness.Dir, s sweep.Shrunk) error {
	if s.Dir == "" {
		return f.finishShrunk(stdout, s)
	}

	faults := shrink.AppliedFaults(harness.Dir(s.Dir))
	lines := []string{fmt.Sprintf("Shrunk to %s in %s:", textfmt.Count(len(faults), "fault"), textfmt.Count(s.Runs, "run"))}
	lines = append(lines, faultLines(faults)...)
	if t, _ := harness.Dir(s.Dir).ReadTest(); len(t.Chosen) > 0 { // the run has just been judged
		lines = append(lines, "Choices:   "+strings.Join(t.Chosen, " "))
	}
	lines = append(lines, signature.Label+": "+s.Signature.String(), "Replay:    "+cmdline.Senkei("replay", s.Dir).String())
	for _, line := range lines {
		terminal.PrintLine(terminal.AsCode(f.out), "%s", line)
	}
	if err := verdict.RecordShrunk(context.WithoutCancel(ctx), original, lines); err != nil {
		terminal.PrintLine(f.out, "Warning: the bug report of the original run was not updated: %v", err)
	}
	return f.finishShrunk(stdout, s)
}

// reportUnshrunk says why a simulated run has kept all its faults.
func (f *replayFlags) reportUnshrunk(stdout io.Writer, s sweep.Shrunk) error {
	switch {
	case s.Runs > 0:
		terminal.PrintLine(f.out, "Of %s with fewer faults, none failed alike.", textfmt.Count(s.Runs, "run"))
	case s.Stopped != "":
		terminal.PrintLine(f.out, "Shrinking %s before a smaller run had ended.", s.Stopped)
	default:
		terminal.PrintLine(f.out, "The run has no fault to drop.")
	}
	return f.finishShrunk(stdout, s)
}

func (f *replayFlags) finishShrunk(stdout io.Writer, s sweep.Shrunk) error {
	if s.Dir != "" && s.Stopped != "" {
		terminal.PrintLine(terminal.AsCode(f.out), "Continue:  %s", f.shrinkCommandLine(harness.Dir(s.Dir)))
	}
	simcmd.PrintOtherFailures(f.out, s.Others)
	if f.json {
		return rundir.EncodeJSON(terminal.AsCode(stdout), s)
	}
	return nil
}

// printOverstayed names the runs that the budget has ended, for a command whose verdict does not count them.
func printOverstayed(out io.Writer, loop *experiment.Loop) {
	for _, r := range loop.Overstayed {
		terminal.PrintLine(out, "Warning: %s. The run is in %s", r.BriefReason(), r.Dir)
	}
}

// showShrinkCountdown shows the time left for shrinking below the lines of f.out, until stop is called.
func (f *replayFlags) showShrinkCountdown(within time.Duration) (stop func()) {
	end := time.Now().Add(within)
	line := terminal.ShowCountdown(f.out, func() string { return "Shrinking: at most " + textfmt.TimeLeft(time.Until(end)) })
	f.out = line
	return func() {
		line.Close()
		f.out = line.Out
	}
}
