package coursecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/course/labrunner"
	"senkei/internal/course/labs"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
)

// Lab returns "senkei lab". A lab is an exercise in which the user rewrites some functions of the reference
// node, in a working copy of the source tree. Package labs defines the exercises.
func Lab() *cobra.Command {
	const short = "Write a part of the node yourself, and have it checked"
	cmd := cli.ListCommand("lab", short, func(_ context.Context, w io.Writer) error {
		all, err := labs.All()
		for _, lab := range all {
			fmt.Fprintf(w, "%s\t%s hours\t%s\t%s\n", lab.Name, lab.Hours, lab.English.Summary, lab.Japanese.Summary)
		}
		return err
	})
	cmd.Long = `List the labs. In each you rewrite a part of the node: start copies the source tree without the
bodies of some functions, and check tests what you write.`
	cmd.AddCommand(labStartCommand(), labCheckCommand(), labHintCommand(), labSolveCommand())
	return cmd
}

func labStartCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "start LAB DIR",
		Short: "Copy the source tree without the functions that you are to write",
		Args:  cli.UsageArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			lab, err := labs.Find(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			root, err := binaries.SourceRoot()
			if err != nil {
				return usage.Wrap(err)
			}
			w, err := lab.Start(root, args[1])
			if err != nil {
				return usage.Wrap(err)
			}
			sheet, err := w.Sheet()
			fmt.Fprintf(cmd.OutOrStdout(), "%s\nTo check your code, run `%s`. There are three hints: `%s`.\n",
				sheet, cmdline.Senkei("lab check", args[1]), cmdline.Senkei("lab hint", args[1], 1))
			return err
		},
	}
}

// withLabWork returns a cobra RunE function for a command whose first argument is the directory of a lab.
// That function opens the working copy in the directory, and passes it to the callback "do".
func withLabWork(do func(cmd *cobra.Command, w labs.Work, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		w, err := labs.Open(args[0])
		if err != nil {
			return usage.Wrap(err)
		}
		return do(cmd, w, args)
	}
}

func labHintCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "hint DIR [STEP]",
		Short: "Show a hint: a small one (1), a larger one (2), or nearly the solution (3)",
		Args:  cli.UsageArgs(cobra.RangeArgs(1, 2)),
		RunE: withLabWork(func(cmd *cobra.Command, w labs.Work, args []string) (err error) {
			step := 1
			if len(args) == 2 {
				step, err = strconv.Atoi(args[1])
				if err != nil || step < 1 || step > labs.HintSteps {
					return usage.Errorf("unknown hint %q; choose 1 to %d", args[1], labs.HintSteps)
				}
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\n\n%s\n",
				w.Lab.English.Hints[step-1], w.Lab.Japanese.Hints[step-1])
			return err
		}),
	}
}

func labSolveCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "solve DIR",
		Short: "Compare your code with the real code",
		Args:  cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: withLabWork(func(cmd *cobra.Command, w labs.Work, args []string) (err error) {
			return labrunner.Diff(cmd.Context(), w, terminal.AsCode(cmd.OutOrStdout()), cmd.ErrOrStderr())
		}),
	}
}

func labCheckCommand() *cobra.Command {
	var seeds string
	var nodes bool
	cmd := &cobra.Command{
		Use:   "check DIR",
		Short: "Check your code: rule by rule, then in simulated clusters",
		Long: `Check your code. It must compile and follow the rules of the paper; check stops at the first rule
that is broken. Then simulated clusters run your code with different faults for each seed. The first
failure is shrunk and can be opened in the player.`,
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: withLabWork(func(cmd *cobra.Command, w labs.Work, args []string) (err error) {
			if _, err := simcmd.ParseSeeds(seeds); seeds != "" && err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			found, err := w.Check(cmd.Context(), func(rule string) { fmt.Fprintln(out, "ok:", rule) })
			if err != nil {
				return err
			}

			status, needsClusters := labrunner.Grade(found, seeds != "")
			printLabGrade(out, found, status, needsClusters)
			switch {
			case needsClusters:
				return runLabClusters(cmd, w, seeds, nodes)
			case found != nil && !found.Differs:
				return errors.Join(printUnwritten(out, w), cli.ExitStatus(status.ExitCode()))
			default:
				return cli.ExitWith(status.ExitCode())
			}
		}),
	}
	cmd.Flags().StringVar(&seeds, "seeds", "1-300", "which seeds to simulate, such as 7 or 1-10000; empty for none")
	cmd.Flags().BoolVar(&nodes, "live", false, "finally run real nodes for 20 s, in containers if Docker is available")
	return cmd
}

// printLabGrade prints what the lab's scripts found, which may be nil, and the results of [labrunner.Grade] for it.
func printLabGrade(out io.Writer, found *labs.Finding, status checker.Status, needsClusters bool) {
	switch {
	case found == nil && needsClusters:
		fmt.Fprintln(out, "Your code follows every rule of the lab. Now it runs in clusters.")
	case found == nil:
		fmt.Fprintln(out, "VALID: your code follows every rule of the lab")

	case found.Differs:
		fmt.Fprintf(out, "note: your code acts unlike the real code, which may be harmless. "+
			"The first difference is at this rule. %s\n", found.Rule)
		printFindingDetails(out, *found)
		if needsClusters {
			fmt.Fprintln(out, "No script found a broken rule. Now your code runs in clusters.")
		} else {
			fmt.Fprintln(out,
				`UNKNOWN: only simulated clusters can show whether the difference does harm. Check again without --seeds "".`)
		}

	default:
		what := "this rule is broken. " + found.Rule
		if found.Rule == "" {
			what = "it does not compile"
		}
		fmt.Fprintf(out, "%s: %s\n", verdicttext.Word(status), what)
		printFindingDetails(out, *found)
	}
}

// printUnwritten prints how many functions the user has yet to write.
func printUnwritten(out io.Writer, w labs.Work) error {
	left, err := w.Empty()
	if len(left) > 0 {
		fmt.Fprintf(out, "%s still to write.\n", textfmt.Count(len(left), "function"))
	}
	return err
}

// printFindingDetails prints the details of a finding.
func printFindingDetails(out io.Writer, f labs.Finding) {
	for line := range strings.Lines(f.Text) {
		fmt.Fprintf(terminal.AsCode(out), "  %s\n", strings.TrimRight(line, "\n"))
	}
	if f.See != "" {
		fmt.Fprintf(out, "See %s.\n", f.See)
	}
}

// runLabClusters builds the user's solution to a lab, tests it in clusters, and prints the verdict. If a cluster
// fails, the output ends with the shrunk failure, which names the broken rule.
func runLabClusters(cmd *cobra.Command, w labs.Work, seeds string, realNodes bool) error {
	out := cmd.OutOrStdout()
	solution, err := labrunner.Build(cmd.Context(), w, labrunner.Options{
		RealNodes:  realNodes,
		Exec:       func(path, dir string, args ...string) error { return cli.RunSenkei(cmd, path, dir, args...) },
		IsExitCode: func(err error) bool { return errors.As(err, new(cli.ExitStatus)) },
	})
	if err != nil {
		return err
	}

	shrunk, err := solution.RunClusters(seeds, func() { fmt.Fprintln(out, "\nThe first failure, shrunk:") })
	if shrunk != "" {
		fmt.Fprintf(out, "\nWatch it with your own code: cd %s && bin/%s\n", textfmt.ShellQuote(w.Dir), cmdline.Senkei("play", shrunk))
	}

	if err == nil {
		fmt.Fprintf(out, "\nVALID: your code follows every rule of the lab, and its clusters survived. "+
			"(Coverage marks that you left out are never reached.)\n"+
			"Compare with the real code: %s\n", cmdline.Senkei("lab solve", w.Dir))
	}
	return err
}
