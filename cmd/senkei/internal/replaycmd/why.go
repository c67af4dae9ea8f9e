package replaycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/harness/report"
	"senkei/harness/verdict"
	"senkei/internal/base/checkout"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/replay"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/simrunner"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/why"
)

// These bound the verdict's reason and the search's conclusion, so that the log and the stacks stand out.
const (
	briefReasonRunes = 360
	briefSentences   = 3
)

func Why() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:   "why RUN",
		Short: "Lead from a failed run to the store's code",
		Long: `Replay a simulated failure, and print what the replay shows: the merged log, the store's stacks, and lost
writes with their call sites. Branching the run then finds the moment at which the failure became
certain. An undecided run gets only the replay.

--verbose and the run's report add all observations, with their call trees. For a run on real nodes,
print what the run recorded.`,
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.why(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.DurationVar(&f.within, "budget", 3*time.Minute, "how long to look, once the store is built")
	flags.StringVar(&f.given.System, "system", "", "the store's description (default: the run's, in the current checkout)")
	flags.StringVar(&f.ResultsDir, "results", checkout.ResultsDir(), "the `FOLDER` for the new run, if the store has changed")
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	flags.Bool("verbose", false, "also print all observations, with their call trees")
	f.Limits.AddFlags(cmd)
	return cmd
}

func (f *replayFlags) why(cmd *cobra.Command, what string) error {
	if err := cmp.Or(usage.CheckRange("--budget", f.within, 1, cli.CheckTimeMax), f.Limits.Validate()); err != nil {
		return err
	}
	f.chooseOutput(cmd)
	dir, t, err := recording.Locate(what)
	if err != nil {
		return err
	}
	result, err := dir.ReadResult()
	if err != nil || !result.Signature.IsZero() && result.Facts == nil { // as in the runs of earlier releases
		if result, err = f.Limits.CheckQuietly(cmd.Context(), dir); err != nil {
			return err
		}
	}
	if result.Signature.IsZero() && result.Checks.Status == checker.Valid {
		return usage.Errorf("%s shows no failure to explain: it is %s", dir, result.Verdict)
	}
	if t.Runtime != record.GoSim {
		return f.printDiagnosis(cmd, dir, result, diagnosis.Diagnosis{Found: diagnosis.Nothing, Summary: howToSimulate(dir, t.Test)})
	}
	run, err := recording.Open(string(dir), f.given)
	if err != nil {
		return err
	}
	return f.withSession(cmd, run, func(cmd *cobra.Command, s *replay.Session) error {
		s.Recorded.Result = result
		return f.whySimulated(cmd, s)
	})
}

// howToSimulate says how to go on with a run that cannot be branched.
func howToSimulate(dir harness.Dir, t harness.Test) []string {
	const limit = "Only the run of a simulated Go program can be branched."
	switch t.Runtime {
	case record.Maelstrom:
		return []string{limit}
	case record.MachineSim:
		return []string{limit, fmt.Sprintf("To reduce this one to a few messages: %s", cmdline.Senkei("shrink", dir))}
	}
	if sys, err := systems.Find(t.System, t.Set...); err != nil || !sys.IsReference() && sys.Description.CheckVirtual() != nil {
		return []string{limit + " If the store is written in Go, name its main package in the description, and that of " +
			"any client program. Then run senkei hunt with --runtime sim; see senkei help simulate."}
	}
	hunt := cmdline.Senkei("hunt", t.System).Flag("runtime", record.MachineSim)
	for _, setting := range t.Set {
		hunt = hunt.Flag("set", setting)
	}
	if t.Bug != "" {
		hunt = hunt.Flag("bug", t.Bug)
	}
	return []string{limit + " To find the failure in a simulation:", hunt.String()}
}

func (f *replayFlags) whySimulated(cmd *cobra.Command, s *replay.Session) error {
	ctx := cmd.Context()
	folders, err := s.Simulator.Sources(ctx)
	if err != nil {
		return err
	}

	s.SetBudget(f.within)
	end := s.Loop.Deadline
	line := terminal.ShowCountdown(cmd.ErrOrStderr(), func() string { return "Branching: at most " + textfmt.TimeLeft(time.Until(end)) })
	run, d, err := why.Diagnose(ctx, s.Loop, s.Recorded, folders)
	line.Close()
	printOverstayed(f.out, s.Loop)

	if run != s.Recorded {
		terminal.PrintLine(f.out, "The seed ran differently, but failed in the same way. What follows is about %s", run.Dir)
	}
	switch {
	case errors.Is(err, why.ErrUnfinished) && ctx.Err() != nil:
		return f.printNoDiagnosis(cmd, run, "the replay was interrupted.")
	case errors.Is(err, why.ErrUnfinished):
		return f.printNoDiagnosis(cmd, run, "the replay ran out of time. Raise --budget.")
	case errors.Is(err, why.ErrGone) && s.OtherMachine != "":
		return f.printNoDiagnosis(cmd, run, fmt.Sprintf("the seed runs differently here, without this failure. "+
			"The machine may be the cause: %s. Look for the failure on this one with: %s --seeds",
			s.OtherMachine, cmdline.Senkei("replay", run.Dir)))
	case errors.Is(err, why.ErrGone):
		return f.printNoDiagnosis(cmd, run, "the seed now runs differently, without this failure. That proves no fix. "+
			fmt.Sprintf("Go back to the sources that failed, or look for it again with: %s --seeds", cmdline.Senkei("replay", run.Dir)))
	case errors.Is(err, why.ErrDiffers):
		return f.printNoDiagnosis(cmd, run, "the run cannot be branched. "+simrunner.ReplayDiffered)
	case errors.Is(err, why.ErrTraceDiffers):
		return f.printNoDiagnosis(cmd, run, "the run repeated exactly, but not while it was traced. "+
			"That may be a flaw in Senkei. What was recorded did happen.")
	case err != nil:
		return err
	}

	err = run.Dir.WriteDiagnosis(&d, s.Simulator.System().Secrets().Text)
	if err == nil {
		_, err = f.Limits.CheckQuietly(context.WithoutCancel(ctx), run.Dir) // writes the reports
	}
	return cmp.Or(f.printDiagnosis(cmd, run.Dir, run.Result, d), err)
}

func (f *replayFlags) checkWithoutReports(ctx context.Context, dir harness.Dir) (harness.Result, error) {
	ctx, cancel := parallel.WithTimeLimit(ctx, f.Limits.Time)
	defer cancel()
	return runcommand.Check(ctx, dir, "", verdict.Options{Limits: f.Limits.Checker(), VerdictOnly: true})
}

func (f *replayFlags) printNoDiagnosis(cmd *cobra.Command, run *experiment.Run, reason string) error {
	d := diagnosis.Diagnosis{Found: diagnosis.Nothing, Summary: []string{"No diagnosis: " + reason}}
	return cmp.Or(f.printDiagnosis(cmd, run.Dir, run.Result, d), cli.ExitWith(cli.ExitUnknown))
}

func (f *replayFlags) printDiagnosis(cmd *cobra.Command, dir harness.Dir, result harness.Result, d diagnosis.Diagnosis) error {
	if f.json {
		return rundir.EncodeJSON(terminal.AsCode(cmd.OutOrStdout()), struct {
			diagnosis.Diagnosis
			Run       harness.Dir         `json:"run"`
			Signature signature.Signature `json:"signature"`
			Facts     *facts.Facts        `json:"facts,omitempty"`
		}{d, dir, result.Signature, result.Facts})
	}

	// Without a replay, the recorded facts are all that there is.
	isBrief := d.Runs > 0 && !cli.IsVerbose(cmd)
	reason := textfmt.Sentence(tally.Reason(result.Checks))
	if isBrief {
		reason, d = textfmt.Abridge(reason, briefReasonRunes), d.Brief(briefSentences)
	}

	code := terminal.AsCode(f.out)
	terminal.PrintLine(f.out, "%s", reason)
	if result.Facts != nil && !isBrief {
		for _, sentence := range result.Facts.Sentences {
			terminal.PrintLine(f.out, "  %s", sentence)
		}
	}

	if len(d.Log) > 0 {
		terminal.PrintLine(f.out, "")
		terminal.PrintLine(f.out, "%s:", diagnosis.LogTitle(result.Facts))
		fmt.Fprintln(code, strings.Join(d.Log, "\n"))
	}

	if len(d.Places) > 0 {
		terminal.PrintLine(f.out, "")
		terminal.PrintLine(f.out, "Places in the code:")
		fmt.Fprint(code, d.PlacesText())
	} else if !isBrief && len(d.Folders) == 0 { // there is no code to show
		fmt.Fprint(code, report.FactsText(result.Facts))
	}

	terminal.PrintLine(f.out, "")
	for _, sentence := range d.Summary {
		terminal.PrintLine(f.out, "%s", sentence)
	}
	if isBrief {
		terminal.PrintLine(f.out, "--verbose prints all observations, with their call trees.")
	} else {
		fmt.Fprintln(code, d.Details())
	}

	if folders := d.SourceRoots(); len(folders) > 0 {
		terminal.PrintLine(code, "Sources:   %s", listFolders(folders))
	}
	terminal.PrintLine(code, "Report:    %s", dir.Report())
	if d.Runs > 0 && !result.Signature.IsZero() {
		terminal.PrintLine(code, "Before a fix, and after it: %s --seeds", cmdline.Senkei("replay", dir))
	}
	return nil
}

// listFolders joins the paths of folders for one line. Those below the working directory become relative.
func listFolders(folders []string) string {
	wd, _ := os.Getwd() // without it, all stay absolute

	var names []string
	for _, folder := range folders {
		if relative, err := filepath.Rel(wd, folder); err == nil && relative != "." && filepath.IsLocal(relative) {
			folder = relative
		}
		names = append(names, folder)
	}
	return strings.Join(names, ", ")
}
