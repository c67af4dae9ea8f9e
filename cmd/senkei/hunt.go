package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/junit"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/run/cleanup"
	"senkei/internal/run/hunt"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

// This file implements "senkei hunt". Package hunt chooses and plays the attacks.

// huntFlags are the flags of "senkei hunt".
type huntFlags struct {
	runsetup.Options
	store  string
	json   bool
	limits checkLimits
}

func huntCommand() *cobra.Command {
	var f huntFlags
	cmd := &cobra.Command{
		Use:   "hunt",
		Short: "Play every attack that a store allows, until one finds a violation",
		Example: `  senkei hunt --system mystore.yaml              # five minutes
  senkei hunt --compose compose.yaml --system mystore.yaml --time 30m`,
		Args: usageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags := cmd.Flags()
	addSystemFlags(flags, &f.Options)
	flags.DurationVar((*time.Duration)(&f.Time), "time", 5*time.Minute, "how long the whole hunt may take")
	flags.StringVar(&f.Runtime, "runtime", runtimes.Auto, "where the nodes run: auto, docker, local, or sim for Go programs")
	flags.IntVar(&f.NodeCount, "nodes", 3, "how many nodes, 1 to 9 (default: what the description says, and also 1)")
	flags.StringVar(&f.Workload, "workload", "", "use only the workload `NAME` (default: all that the store supports)")
	flags.StringVar(&f.Isolation, "isolation", "",
		"isolation that transactions request, such as repeatable-read (default: the first in its description)")
	flags.StringArrayVar(&f.NodeArgs, "node-arg", nil,
		"a flag for every node of the reference store; may be given several times")
	flags.StringVar(&f.Bug, "bug", "", "build the reference node with the known bug `NAME`; the hunt gets no hint of it")
	flags.Uint64Var(&f.Seed, "seed", 0, "seed of all random choices (default: a random one, which is printed)")
	flags.StringVar(&f.store, "store", "store", "where to keep runs")
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	f.limits.flags(cmd)
	return cmd
}

// resolve completes and validates the flags, and returns the store under test.
func (f *huntFlags) resolve(cmd *cobra.Command) (systems.System, error) {
	sys, err := f.ResolveSystem(cmd.Context())
	if err != nil {
		return sys, err
	}
	f.Clients, f.Keys, f.OpsPerKey = defaultClients, defaultKeys, defaultOpsPerKey
	f.OpTimeout, f.Version = harness.Duration(defaultOpTimeout), version
	if err := f.ApplyDefaults(sys, runsetup.Explicit{NodeCount: cmd.Flags().Changed("nodes"), Nemesis: true}); err != nil {
		return sys, err
	}
	if !cmd.Flags().Changed("seed") {
		f.Seed = rand.Uint64N(1_000_000)
	}
	return sys, cmp.Or(usage.CheckRange("--time", time.Duration(f.Time), hunt.BudgetMin, 24*time.Hour), f.Check(sys),
		f.limits.validate())
}

func (f *huntFlags) run(cmd *cobra.Command) error {
	ctx, out, began := cmd.Context(), cmd.OutOrStdout(), time.Now()
	if f.json {
		out = cmd.ErrOrStderr()
	}
	sys, err := f.resolve(cmd)
	if err != nil {
		return err
	}
	if f.Runtime == harness.Virtual {
		return f.huntVirtual(cmd, out, sys)
	}
	if err := cleanup.RemoveCrashed(ctx, out); err != nil {
		return err
	}
	printLine(out, "Senkei: hunting in %s for at most %v, seed %d", sys.Name, time.Duration(f.Time), f.Seed)
	printServices(out, sys)
	h := hunt.Hunt{
		Setup: f.Options, System: sys, Store: f.store, Command: storeCommandLine(cmd, "run"),
		Resizable: !cmd.Flags().Changed("nodes") && len(sys.Roles().Nodes()) == 0,
		Judge: func(dir harness.Dir, within time.Duration) (harness.Result, error) {
			limits := f.limits
			limits.time = min(limits.time, within)
			result, err := judgeAfterRun(cmd, dir, limits)
			return result.Result, err
		},
		Progress: func(line string) { printLine(out, "%4.0f s  %s", time.Since(began).Seconds(), line) },
	}
	outcome, err := h.Run(ctx)
	if err != nil {
		return err
	}
	if outcome.Status == checker.Invalid {
		f.printViolation(ctx, out, sys, outcome, began)
		shrinkFound(cmd, out, outcome.Run, f.Options, f.store, f.limits, time.Until(began.Add(time.Duration(f.Time))))
	} else {
		var text strings.Builder
		printAttacks(io.MultiWriter(out, &text), outcome)
		test := junit.FromVerdict(sys.Name, "hunt", checker.Verdict{Status: outcome.Status, Summary: outcome.Summary}, 0)
		test.Details = strings.Split(strings.TrimSpace(text.String()), "\n")
		recordJUnit(ctx, test)
	}
	return f.finish(cmd, outcome)
}

// printViolation prints the violation of a hunt that began at the given time, and writes its bug report.
func (f *huntFlags) printViolation(
	ctx context.Context, out io.Writer, sys systems.System, o hunt.Outcome, began time.Time,
) {
	result := checkResult{Result: *o.Result}
	result.describe(out)
	recordJUnit(ctx, result.junitCase(sys.Name, "hunt"))
	printLine(out, "Found after %.0f s.", time.Since(began).Seconds())
	if err := f.writeBugReport(out, o); err != nil {
		printLine(out, "The text for a bug report was not written: %v", err) // the violation stands
	}
}

// finish prints the outcome as JSON, if that was asked for, and returns the exit code as an error.
func (f *huntFlags) finish(cmd *cobra.Command, outcome hunt.Outcome) error {
	if f.json {
		if err := harness.EncodeJSON(asCode(cmd.OutOrStdout()), outcome); err != nil {
			return err
		}
	}
	return exitWith(outcome.Status.ExitCode())
}

// writeBugReport writes the violation as Markdown into the directory of its run.
func (f *huntFlags) writeBugReport(out io.Writer, o hunt.Outcome) error {
	text, err := o.Result.Markdown(o.Run)
	if err != nil {
		return err
	}
	path := filepath.Join(string(o.Run), "bug-report.md")
	if err := harness.WriteFile(path, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}); err != nil {
		return err
	}
	printLine(out, "Text for a bug report: %s", path)
	return nil
}

// printAttacks prints what became of each attack, and the verdict of a hunt that found no violation.
func printAttacks(out io.Writer, o hunt.Outcome) {
	for _, status := range []hunt.Status{hunt.Played, hunt.Undecided, hunt.NotReached, hunt.Impossible} {
		var groups []string // the attacks of a group have the same workload, size and reason
		names := map[string][]string{}
		for _, a := range o.Attacks {
			if a.Status != status {
				continue
			}
			group := fmt.Sprintf("%s on %s", a.Workload, textfmt.Count(a.Nodes, "node"))
			if status == hunt.Impossible {
				group = a.Reason
			}
			if names[group] == nil {
				groups = append(groups, group)
			}
			if !slices.Contains(names[group], a.Name) {
				names[group] = append(names[group], a.Name)
			}
		}
		if len(groups) > 0 {
			fmt.Fprintf(out, "\n%s:\n", textfmt.Capitalize(string(status)))
		}
		for _, group := range groups {
			if list := strings.Join(names[group], ", "); status == hunt.Impossible {
				printLine(out, "  %s (%s)", list, group)
			} else {
				printLine(out, "  %s: %s", group, list)
			}
		}
	}
	fmt.Fprintln(out)
	printLine(out, "%s: %s", strings.ToUpper(o.Status.String()), o.Summary)
	if o.Run != "" {
		printLine(out, "The undecided run: %s", o.Run)
	}
}

// storeFlags are the flags that name a store and where it runs.
var storeFlags = []string{
	"--system", "--set", "--binary", "--upgrade", "--pack", "--compose", "--compose-nodes", "--compose-port",
	"--compose-data", "--compose-allow", "--isolation", "--node-arg", "--bug",
}

// storeCommandLine returns the command line of another senkei command, for the store that cmd's flags name.
func storeCommandLine(cmd *cobra.Command, command string) string {
	return "senkei " + command + quotedFlags(cmd, storeFlags...)
}

// quotedFlags returns those of the named flags that cmd was given, for a shell. Each begins with a space.
func quotedFlags(cmd *cobra.Command, names ...string) (line string) {
	for _, word := range commandLine(cmd) {
		if name, _, _ := strings.Cut(word, "="); slices.Contains(names, name) {
			line += " " + textfmt.ShellQuote(word)
		}
	}
	return line
}

// printUntried prints one line on what the valid run in dir did not try, with the command that tries it.
func printUntried(cmd *cobra.Command, dir harness.Dir) error {
	t, err := dir.ReadTest()
	if err != nil || t.Runtime == harness.Simulated {
		return err
	}
	if t.Runtime == harness.Virtual {
		printLine(asCode(cmd.OutOrStdout()), "This was one seed. To try a hundred: senkei sim %s%s",
			textfmt.ShellQuote("--system="+t.System), quotedFlags(cmd, "--set", "--node-arg", "--bug"))
		return nil
	}
	var untried []string
	for _, k := range [][2]string{{"partition", "partitions"}, {"power", "power cuts"}, {"crash", "crash points"}} {
		if !slices.Contains(t.Nemesis, k[0]) {
			untried = append(untried, k[1])
		}
	}
	scenes := nemesis.Scenes()
	unplayed := slices.DeleteFunc(slices.Clone(scenes), func(m nemesis.Mix) bool { return slices.Contains(t.Played, m.Name) })
	if len(unplayed) > 0 {
		untried = append(untried, fmt.Sprintf("%d of %d scenes", len(unplayed), len(scenes)))
	}
	command := storeCommandLine(cmd, "hunt")
	if cmd.Flags().Changed("runtime") {
		command += " --runtime=" + t.Runtime
	}
	printLine(asCode(cmd.OutOrStdout()), "Not tried: %s. To try more: %s",
		textfmt.Enumerate(append(untried, "other workloads")), command)
	return nil
}
