package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/launch"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
)

// PrintResult prints the result. If an output file could not be written, it returns that error. Otherwise it returns the
// verdict's exit code as an error.
func PrintResult(cmd *cobra.Command, c runcommand.Checked, asJSON bool) error {
	out := cmd.OutOrStdout()
	if !asJSON {
		verdicttext.OfResult(c).Print(out, IsVerbose(cmd))
		return cmp.Or(c.WriteErr, ExitWith(c.ExitCode))
	}
	err := c.WriteJSON(terminal.AsCode(out))
	return cmp.Or(err, c.WriteErr, ExitWith(c.ExitCode))
}

// AddJournalCommand repeats cmd on disks with a journal, if its violations all need a disk without one.
func AddJournalCommand(cmd *cobra.Command, v *verdicttext.Text, groups []tally.Group) {
	if !verdicttext.LeadsWithBrokenOrder(groups) {
		return
	}
	args := slices.DeleteFunc(CommandLine(cmd)[1:], func(word string) bool { return strings.HasPrefix(word, "--disk=") })
	v.AddCode(verdicttext.RankList, "Journal", cmdline.Senkei(cmd.Name()).Args(args...).Flag("disk", record.JournalDisk).String())
}

// GroupsJSONUsage is the help text of --json for the commands that end in [FinishTally].
const GroupsJSONUsage = "print the verdict and the symptoms as JSON on stdout, the text on stderr"

// TextOutput returns where a command with the flag --json prints its text.
func TextOutput(cmd *cobra.Command) io.Writer {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return cmd.ErrOrStderr()
	}
	return cmd.OutOrStdout()
}

// FinishTally prints the summary of t if cmd has --json, and returns the exit code as an error.
func FinishTally(cmd *cobra.Command, t *tally.Tally, groups []tally.Group, skipped []string) error {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		summary := t.Summarize(groups)
		summary.Skipped = skipped
		if err := rundir.EncodeJSON(terminal.AsCode(cmd.OutOrStdout()), summary); err != nil {
			return err
		}
	}
	return ExitWith(t.ExitCode())
}

// PrintBuilding tells the user why nothing seems to happen before a simulation.
func PrintBuilding(out io.Writer, sys systems.System) {
	hint := ""
	if launch.IsFirstBuild(sys) {
		hint = " The first build takes a few minutes."
	}
	terminal.PrintLine(out, "Building %s for the simulation.%s", sys.Name, hint)
}

// PrintServices prints how Senkei interpreted the compose file. It prints nothing if the system has no compose file.
func PrintServices(out io.Writer, s systems.System) {
	if s.Layout == nil {
		return
	}
	for _, line := range s.Layout.Describe() {
		fmt.Fprintln(out, textfmt.Escape(line))
	}
}

// VerdictCommands are the commands that end in a verdicttext.Text.
var VerdictCommands = []string{
	"run", "demo", "hunt", "sim", "replay", "shrink", "check", "view", "matrix", "maelstrom test",
	"campaign run", "campaign merge", "campaign show",
}

// AddVerboseFlag adds --verbose to the VerdictCommands at or below cmd.
func AddVerboseFlag(cmd *cobra.Command) {
	if slices.Contains(VerdictCommands, SubcommandName(cmd)) {
		cmd.Flags().Bool("verbose", false, "print every detail of the verdict")
	}
	for _, sub := range cmd.Commands() {
		AddVerboseFlag(sub)
	}
}

// IsVerbose reports whether cmd was given --verbose.
func IsVerbose(cmd *cobra.Command) bool {
	verbose, _ := cmd.Flags().GetBool("verbose") // false for a command without the flag
	return verbose
}
