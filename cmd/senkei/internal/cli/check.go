package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/verdict"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

// CheckLimits are the flags that bound a check.
type CheckLimits struct {
	Time   time.Duration
	memory int64 // MiB
	// Algorithm is the value of --algorithm, for the commands that call AddAlgorithmFlag.
	Algorithm string
	// IsSearch is set for the many runs of a hunt or a sweep; see verdict.Options.ConfirmViolationsOnly.
	IsSearch bool
}

// AddFlags sets l to the defaults, and adds --check-time and --memory to cmd.
func (l *CheckLimits) AddFlags(cmd *cobra.Command) {
	*l = DefaultLimits()
	cmd.Flags().DurationVar(&l.Time, "check-time", l.Time,
		"time limit for checking the history; beyond it the verdict is unknown")
	cmd.Flags().Int64Var(&l.memory, "memory", l.memory,
		"memory limit for checking the history, in MiB, not counting the history itself; "+
			"beyond it the verdict is unknown")
}

// AddAlgorithmFlag adds --algorithm to cmd.
func (l *CheckLimits) AddAlgorithmFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.Algorithm, "algorithm", "",
		"decide linearizability by one algorithm only, as a cross-check: "+algorithmNames()+" (default: the quickest)")
}

func algorithmNames() string {
	return textfmt.JoinNames(checker.Algorithms(), func(a checker.Algorithm) string { return string(a) })
}

// DefaultLimits returns the flags' default values.
func DefaultLimits() CheckLimits {
	return CheckLimits{Time: runcommand.DefaultCheckTime, memory: runcommand.DefaultMemoryMiB}
}

// The largest values that --check-time and --memory accept: 30 days and 16 TiB.
const (
	CheckTimeMax = 30 * 24 * time.Hour
	MemoryMax    = 16 << 20 // MiB
)

// Validate returns a usage error for a limit that is out of range, or for an unknown algorithm.
func (l *CheckLimits) Validate() error {
	if l.Algorithm != "" && !slices.Contains(checker.Algorithms(), checker.Algorithm(l.Algorithm)) {
		return usage.Errorf("--algorithm %q: choose one of %s", l.Algorithm, algorithmNames())
	}
	return cmp.Or(
		usage.CheckRange("--check-time", l.Time, 1, CheckTimeMax),
		usage.CheckRange("--memory", l.memory, 1, MemoryMax),
	)
}

// Checker returns the limits that a checker enforces itself. The time limit reaches it through its context.
func (l *CheckLimits) Checker() checker.Limits {
	return checker.Limits{MemoryBytes: l.memory << 20, Algorithm: checker.Algorithm(l.Algorithm)}
}

// CheckRun checks the recorded run in dir, and shows the progress on errs. Every command that prints the
// verdict of a run gets it here. The run's own workload applies, unless workload names another. An empty
// certificate is not written.
func (l *CheckLimits) CheckRun(
	ctx context.Context, errs io.Writer, dir harness.Dir, workload string, certificate output.File,
) (runcommand.Checked, error) {
	ctx, cancel := parallel.WithTimeLimit(ctx, l.Time)
	defer cancel()
	ctx, shown := terminal.ShowCheckProgress(ctx, errs)
	defer shown.Close()

	o := verdict.Options{Limits: l.Checker(), Certificate: certificate, ConfirmViolationsOnly: l.IsSearch}
	r, err := runcommand.Check(ctx, dir, workload, o)
	if r.Verdict == "" {
		return runcommand.Checked{}, err
	}
	return runcommand.Checked{Result: r, WriteErr: err}, nil
}

// CheckAfterRun checks the run that cmd has recorded in dir. If the check times out or is interrupted, the error
// tells the user how to retry it.
func CheckAfterRun(cmd *cobra.Command, dir harness.Dir, limits CheckLimits) (runcommand.Checked, error) {
	ctx := cmd.Context()
	if ctx.Err() != nil {
		// After a Ctrl-C, still check the history, but only briefly.
		ctx, limits.Time = context.WithoutCancel(ctx), min(limits.Time, interruptedCheckTime)
	}
	result, err := limits.CheckRun(ctx, cmd.ErrOrStderr(), dir, "", output.File{})
	if errors.Is(err, parallel.ErrCheckTimeout) || errors.Is(err, parallel.ErrInterrupted) {
		err = fmt.Errorf("%w\nThe history is in %s; to check it, run `%s`", err, dir, cmdline.Senkei("check", dir))
	}
	return result, err
}

// Recheck returns [CheckAfterRun] for the further runs with which a runner confirms a failure. Their verdicts count even if
// their reports cannot be written.
func (l *CheckLimits) Recheck(cmd *cobra.Command) experiment.CheckFunc {
	return func(_ context.Context, dir harness.Dir) (harness.Result, error) {
		result, err := CheckAfterRun(cmd, dir, *l)
		return result.Result, err
	}
}

// interruptedCheckTime is the time limit for checking an interrupted run and writing its report.
const interruptedCheckTime = time.Second

// RunnerOptions returns the options of a runner that keeps its runs in store, and prints its progress to out.
func RunnerOptions(out io.Writer, store string, limits CheckLimits) experiment.Options {
	progress := func(line string) { terminal.PrintLine(out, "%s", line) }
	return experiment.Options{ResultsDir: store, Version: Version, Check: limits.CheckQuietly, Progress: progress}
}

// CheckQuietly checks the run in dir as one of many, and shows no progress.
func (l *CheckLimits) CheckQuietly(ctx context.Context, dir harness.Dir) (harness.Result, error) {
	limits := *l
	limits.IsSearch = true
	result, err := limits.CheckRun(ctx, io.Discard, dir, "", output.File{})
	return result.Result, errors.Join(err, result.WriteErr)
}
