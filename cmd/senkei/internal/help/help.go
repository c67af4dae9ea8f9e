// Package help implements "senkei help", shell completion, and the suggestions that follow a mistyped command line.
package help

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// This file implements "senkei help", and lays out the help of every command.

// Width is the most columns that a line of help takes.
const Width = 100

// Command returns the command "senkei help".
func Command() *cobra.Command {
	return &cobra.Command{
		Use:               "help [all|COMMAND|PAGE]",
		Short:             "Show all commands, the help of one, or a page of the manual",
		RunE:              runHelp,
		ValidArgsFunction: completeHelp,
	}
}

func runHelp(cmd *cobra.Command, args []string) error {
	root := cmd.Root()
	found, rest, err := root.Find(args)
	if err != nil {
		return usage.Wrap(err)
	}
	if found != root || len(rest) == 0 {
		return found.Help()
	}
	topic := rest[0]
	if topic == "all" {
		printAllHelp(root)
		return nil
	}
	if text, ok := ReadPage(topic); ok {
		_, err := terminal.AsCode(cmd.OutOrStdout()).Write(text)
		return err
	}
	return cmp.Or(FindMisplaced(cmd), unknownTopic(root, topic))
}

func completeHelp(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	var topics []string
	if len(args) == 0 {
		topics = helpTopics(cmd.Root())
	} else if found, rest, err := cmd.Root().Find(args); err == nil && len(rest) == 0 {
		topics = subcommandNames(found)
	}
	return withPrefix(topics, prefix), cobra.ShellCompDirectiveNoFileComp
}

// helpTopics returns the words that may follow "senkei help".
func helpTopics(root *cobra.Command) []string {
	var pages []string
	for _, part := range ManualParts {
		for _, page := range ManualPages(root, part.Dir) {
			pages = append(pages, page.Name)
		}
	}
	return slices.Concat([]string{"all"}, subcommandNames(root), pages, exampleSchedules())
}

// Print prints the help of cmd. The parts that most readers need come first.
func Print(cmd *cobra.Command, _ []string) {
	w := newHelpWriter(cmd)
	w.fill("", cmd.Short)
	w.section("Examples", cmd.Example)
	if !cmd.HasParent() {
		group := cmd.Groups()[0]
		w.table(group.Title, commandRows(cmd, group.ID))
		w.prose("`senkei help COMMAND` explains a command. `senkei help all` lists the others, and the manual.")
		return
	}
	name := cli.SubcommandName(cmd)
	intro := Introductions[name]
	common, other := splitFlags(cmd, strings.Fields(intro.flags))
	w.section("Common flags", common.FlagUsagesWrapped(w.width))
	w.table("Commands", commandRows(cmd, ""))
	w.section("Usage", usageLines(cmd))
	if cmdline.TakesSystem(name) {
		choices := systems.Choices()
		if name == "sim" {
			choices = cli.GoSystems
		}
		w.prose("SYSTEM is " + choices + ". Without it, Senkei takes its own reference store.")
	}
	w.prose(cmd.Long)
	w.section("Other flags", other.FlagUsagesWrapped(w.width))
	if intro.Page != "" {
		w.prose("Manual: " + cmdline.Senkei("help", PageTopic(cmd.Root(), intro.Page)).String())
	}
}

func usageLines(cmd *cobra.Command) string {
	text := "  " + cmd.UseLine()
	if cmd.HasSubCommands() {
		text += "\n  " + cmd.CommandPath() + " COMMAND"
	}
	return text
}

// printAllHelp lists every command, and the pages of the manual.
func printAllHelp(root *cobra.Command) {
	w := newHelpWriter(root)
	w.fill("", root.Short)
	for _, group := range root.Groups() {
		w.table(group.Title, commandRows(root, group.ID))
	}
	w.table("About Senkei", commandRows(root, ""))
	w.prose("For completion in your shell, see `senkei help completion`.")
	w.prose("`senkei help PAGE` prints one of the following pages of the manual.")
	for _, part := range ManualParts {
		w.table(part.Title, ManualPages(root, part.Dir))
	}
	w.prose("Example schedules, for `senkei help FILE`:")
	w.fill("  ", strings.Join(exampleSchedules(), ", "))
}

// splitFlags returns the named flags of cmd in the order given, and its other flags in alphabetical order.
func splitFlags(cmd *cobra.Command, names []string) (named, other *pflag.FlagSet) {
	named = new(pflag.FlagSet)
	for _, name := range names {
		named.AddFlag(cmd.Flag(name))
	}
	other = &pflag.FlagSet{SortFlags: true}
	for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
		flags.VisitAll(func(flag *pflag.Flag) {
			if flag.Name != "help" && !slices.Contains(names, flag.Name) {
				other.AddFlag(flag)
			}
		})
	}
	return named, other
}

// A Row is a command or a page, as a list shows it.
type Row struct{ Name, Summary string }

// commandRows returns the visible subcommands of cmd that belong to a group.
func commandRows(cmd *cobra.Command, group string) []Row {
	var rows []Row
	for _, sub := range cmd.Commands() {
		if sub.GroupID == group && !sub.Hidden {
			rows = append(rows, Row{sub.Name(), sub.Short})
		}
	}
	return rows
}

// helpWriter writes the parts of a help text, with a blank line before each. It omits empty parts.
type helpWriter struct {
	out   io.Writer
	width int
}

func newHelpWriter(cmd *cobra.Command) helpWriter {
	out := cmd.OutOrStdout()
	return helpWriter{out: terminal.AsCode(out), width: min(Width, cmp.Or(terminal.Width(out), Width))}
}

func (w helpWriter) section(title, body string) {
	if body != "" {
		fmt.Fprintf(w.out, "\n%s:\n%s\n", title, strings.TrimRight(body, "\n"))
	}
}

func (w helpWriter) table(title string, rows []Row) {
	if len(rows) == 0 {
		return
	}
	nameWidth := 0
	for _, row := range rows {
		nameWidth = max(nameWidth, len(row.Name))
	}
	fmt.Fprintf(w.out, "\n%s:\n", title)
	for _, row := range rows {
		w.fill(fmt.Sprintf("  %-*s  ", nameWidth, row.Name), row.Summary)
	}
}

// prose reflows the paragraphs of text. An indented paragraph is a list or code, and keeps its line breaks.
func (w helpWriter) prose(text string) {
	if text == "" {
		return
	}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		fmt.Fprintln(w.out)
		if !strings.HasPrefix(paragraph, " ") && !strings.HasPrefix(paragraph, "\t") {
			w.fill("", paragraph)
			continue
		}
		for line := range strings.SplitSeq(strings.ReplaceAll(paragraph, "\t", "  "), "\n") {
			fmt.Fprintln(w.out, terminal.WrapLine(line, w.width))
		}
	}
}

// fill writes prefix and the words of text. Continuation lines are indented to the end of prefix.
func (w helpWriter) fill(prefix, text string) {
	line := prefix
	for i, word := range strings.Fields(text) {
		switch {
		case i == 0:
			line += word
		case utf8.RuneCountInString(line+word) < w.width:
			line += " " + word
		default:
			fmt.Fprintln(w.out, line)
			line = strings.Repeat(" ", len(prefix)) + word
		}
	}
	fmt.Fprintln(w.out, line)
}
