package simcmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/harness/report/junit"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/binaries"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
	"senkei/internal/sweep"
	"senkei/nemesis/scenes"
	"senkei/node/marks"
	"senkei/workloads"
)

// This file implements "senkei sim" for the reference node, and prints the result of any sweep. A sweep is one
// simulation for each seed in a range. Package sweep runs the seeds, and adds up their results.

// runSweep runs a seed sweep across worker processes and prints the results.
func (f *Flags) runSweep(cmd *cobra.Command, all sweep.Range) error {
	path, remove, err := binaries.SelfWithBug(cmd.Context(), f.Bug)
	if err != nil {
		return err
	}
	defer remove()

	subject := fmt.Sprintf("%s, workload %s, %s", f.describeFaults(), f.Workload, textfmt.Count(f.Jobs, "job"))
	t, stop := f.beginSweep(cmd, all, subject)
	err = f.Config().RunWorkers(cmd.Context(), t, path, cli.CommandLine(cmd), f.Jobs)
	stop()
	return f.reportSweep(cmd, t, all, err)
}

// describeSeeds returns a phrase such as "seeds 1 to 100", for the line that announces a sweep.
func (f *Flags) describeSeeds(all sweep.Range) string {
	switch {
	case all.IsOpen:
		return fmt.Sprintf("seeds from %d on, as many as %v allow,", all.First, f.budget)
	case f.budget > 0:
		return fmt.Sprintf("seeds %d to %d, as many as %v allow,", all.First, all.Last, f.budget)
	}
	return fmt.Sprintf("seeds %d to %d", all.First, all.Last)
}

// describeFaults returns a phrase such as "the profile mixed".
func (f *Flags) describeFaults() string { return "the " + f.faultSource() }

// faultSource returns a phrase such as "profile mixed" or "schedule faults.yaml".
func (f *Flags) faultSource() string {
	if path := f.setup.ScheduleFile; path != "" {
		return "schedule " + textfmt.Escape(path)
	}
	return "profile " + scenes.Name(f.Profile)
}

// addSkippedSeeds says how to go on with the seeds for which the budget had no time.
func addSkippedSeeds(v *verdicttext.Text, t *sweep.Totals, all sweep.Range) {
	switch {
	case t.Skipped == 0:
	case all.IsOpen:
		v.Add(verdicttext.RankFigure, "To go on with other seeds, add --seeds %d-%d", t.Skipped, all.Last)
	default:
		v.Add(verdicttext.RankEssential, "Time ran out after seed %d. To run more, choose them: --seeds %d-%d", t.Skipped-1, t.Skipped, all.Last)
	}
}

// beginSweep announces a sweep of the given subject. It returns the sweep's totals, and shows their progress until stop
// is called.
func (f *Flags) beginSweep(cmd *cobra.Command, all sweep.Range, subject string) (_ *sweep.Totals, stop func()) {
	errs := cmd.ErrOrStderr()
	fmt.Fprintf(errs, "Senkei: %s of %s\n", f.describeSeeds(all), subject)

	t := f.Config().NewTotals(all)
	t.Scheduled = f.scheduled
	text := func(ended bool) string { return sweepProgressText(t, f.budget, ended) }
	return t, terminal.NewStatusLine(errs).Follow(10*time.Second, text)
}

const barWidth = 20 // so that the line fits 60 columns

// sweepProgressText formats the progress line of a sweep. limit is the time after which no seed starts, or 0.
func sweepProgressText(t *sweep.Totals, limit time.Duration, ended bool) string {
	runs, failures, cpu := t.Progress()
	elapsed := time.Since(t.Began)

	filled := barWidth * runs / max(1, t.Planned)
	count := fmt.Sprintf("%d of %d", runs, t.Planned)
	if t.IsOpen {
		filled = int(barWidth * min(elapsed, limit) / limit)
		count = textfmt.Count(runs, "run")
	}
	bar := strings.Repeat("=", filled) + strings.Repeat(" ", barWidth-filled)

	text := fmt.Sprintf("[%s] %s, %d failed", bar, count, failures)
	if !ended {
		left := textfmt.EstimateTimeLeft(elapsed, float64(runs), float64(t.Planned))
		if limit > 0 && (left == 0 || left > limit-elapsed) {
			left = limit - elapsed
		}
		text += textfmt.TimeLeftClause(left)
	}
	text += terminal.DescribeRate(runs, elapsed)
	if cpu > 0 && float64(runs) >= cpu.Seconds() {
		text += fmt.Sprintf(", %.0f runs per second of processor time", float64(runs)/cpu.Seconds())
	}
	return text
}

// reportSweep prints the result of a sweep that has ended, with failure if that is not nil. It returns the exit code as
// an error. If all seeds ran, the same seeds, flags and code give the same text.
//
// With --corpus, reportSweep has a side effect; see [sweep.Config.ExtendCorpus].
func (f *Flags) reportSweep(cmd *cobra.Command, t *sweep.Totals, all sweep.Range, failure error) error {
	ctx := cmd.Context()
	failure = t.Finish(ctx, failure)
	runs := t.Tally.Total().Runs
	if failure != nil && runs == 0 {
		return failure
	}

	groups, designRuns := f.Config().Groups(t)
	if len(groups) > 0 && groups[0].Example.Dir != "" {
		f.MarkLatest(cmd, harness.Dir(groups[0].Example.Dir))
	}
	growth, err := f.Config().ExtendCorpus(t)
	failure = cmp.Or(failure, err)

	outcomes := t.Tally.Total().String() + formatDesignOnly(designRuns)
	if runs == 0 {
		outcomes = "none finished"
	}
	v := verdicttext.OfTally(&t.Tally, fmt.Sprintf("%s of %s: %s", textfmt.Count(runs, "run"), f.describeFaults(), outcomes))
	if ctx.Err() != nil && !t.IsComplete() {
		exception := "even if a node had failed in them"
		if f.System != "" {
			exception = "unless their histories already showed a violation"
		}
		v.Add(verdicttext.RankEssential, "The runs that were under way are neither counted nor kept, %s.", exception)
	}
	f.addTotals(v, t)
	addSkippedSeeds(v, t, all)
	if f.System == "" && len(groups) == 0 && t.IsComplete() {
		AddCoverage(v, t.Marks.Missing())
	}
	if growth != nil {
		v.Add(verdicttext.RankEssential, "Corpus: %d plans, %d new", growth.Before, growth.Added)
	}
	v.AddGroups(&t.Tally, groups)
	cli.AddJournalCommand(cmd, v, groups)
	v.AddSkipped(f.setup.Skip)
	if designRuns > 0 && designRuns == t.Tally.Total().Violated {
		v.Add(verdicttext.RankEssential, "If the design changed on purpose, update the design rules, "+
			"or leave them out with --rules safety,liveness.")
	}
	return cmp.Or(failure, f.endSweep(cmd, &t.Tally, groups, v))
}

func (f *Flags) addTotals(v *verdicttext.Text, t *sweep.Totals) {
	if f.RuleClasses != 0 {
		v.Add(verdicttext.RankEssential, "Rules checked: %s", f.RuleClasses)
	}
	events := ""
	if f.System == "" {
		events = fmt.Sprintf("; %s; %s", textfmt.Count(t.Counts.Events, "event"), textfmt.Count(t.Counts.Leaders, "leader"))
	}
	load := fmt.Sprintf("%s, %s succeeded", textfmt.Count(t.Counts.Operations, "operation"), textfmt.Number(t.Counts.OK))
	if f.Workload == workloads.Program().Name {
		load = verdicttext.NoHistoryText
	}
	v.Add(verdicttext.RankFigure, "%s%s; digest %016x", load, events, t.Digest)
	impossible := ""
	if t.Counts.GivenUp > 0 {
		impossible = fmt.Sprintf("; %d could not be injected", t.Counts.GivenUp)
	}
	v.Add(verdicttext.RankVerbose, "Faults: %s%s", textfmt.FaultCounts(t.Counts.Faults), impossible)
}

// formatDesignOnly counts the failures that broke only a design rule. The result is a suffix for the total number of
// failures, such as ", 3 of them only by a design rule". It is "" if there are no such failures.
func formatDesignOnly(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(", %s of them only by a design rule", textfmt.Number(n))
}

// AddCoverage adds how many coverage marks the sweep reached, and names the missing ones. A coverage mark
// is a rare situation that tests should reach at least once.
func AddCoverage(v *verdicttext.Text, missing []marks.Mark) {
	all := len(marks.All())
	text := fmt.Sprintf("%d of %d coverage marks reached", all-len(missing), all)
	if len(missing) > 0 {
		text += ". Not reached: " + textfmt.JoinNames(missing, marks.Mark.String)
	}
	v.Add(verdicttext.RankVerbose, "%s", text)
}

// junitCase returns a test case for the verdict of "senkei sim", with report as its details.
func (f *Flags) junitCase(t *tally.Tally, report string) junit.Case {
	name := f.Workload + ", " + f.faultSource()
	return t.Case(cmp.Or(f.UserNode.Command, f.System, systems.Reference), name, report)
}

// endSweep adds the warnings of a sweep to its verdict v, and reports that as text, JUnit and JSON. It returns the exit
// code as an error.
func (f *Flags) endSweep(cmd *cobra.Command, t *tally.Tally, groups []tally.Group, v *verdicttext.Text) error {
	v.AddWarnings(t)

	// The test case for the whole sweep has all of v, so that it names what was not tested.
	whole := f.junitCase(t, v.String())
	whole.Warnings = v.Warnings()
	cli.RecordJUnit(cmd.Context(), tally.GroupCases(t, groups, whole, verdicttext.ExplainGroup)...)

	v.Print(cli.TextOutput(cmd), cli.IsVerbose(cmd))
	return cli.FinishTally(cmd, t, groups, f.setup.Skip)
}
