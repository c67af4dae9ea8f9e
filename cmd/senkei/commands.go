package main

import (
	"strings"

	"github.com/spf13/cobra"

	"senkei/internal/base/cmdline"
	"senkei/internal/run/runcommand"
)

// A commandGroup is one section of "senkei help all".
type commandGroup struct {
	title    string
	commands []*cobra.Command
}

// commandGroups returns the commands by task, in the order in which a new user needs them. "senkei --help" shows only
// the first group. A new command is added here, and to introductions.
func commandGroups() []commandGroup {
	return []commandGroup{
		{"Main commands", []*cobra.Command{
			demoCommand(), withJUnit(runCommand()), withJUnit(huntCommand()), withJUnit(simCommand()), whyCommand(),
			replayCommand(), viewCommand(), withJUnit(checkCommand()), systemCommand(),
		}},
		{"Work with runs and histories", []*cobra.Command{
			shrinkCommand(), serveCommand(), healCommand(), verifyCommand(), convertCommand(),
		}},
		{"Run many tests", []*cobra.Command{
			withJUnit(matrixCommand()), campaignCommand(),
		}},
		{"List the choices", []*cobra.Command{
			faultsCommand(), workloadsCommand(), systemsCommand(), modelsCommand(), bugsCommand(),
		}},
		{"Test a node of your own", []*cobra.Command{
			maelstromCommand(), hostCommand(),
		}},
		{"Learn Raft with the reference node", []*cobra.Command{
			playCommand(), labCommand(), exploreCommand(), nodeCommand(), composeCommand(), agentCommand(),
		}},
	}
}

func init() {
	cobra.EnableCommandSorting = false // keep the order of commandGroups
}

// addCommands adds every command to root.
func addCommands(root *cobra.Command) {
	for _, group := range commandGroups() {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, cmd := range group.commands {
			cmd.GroupID = group.title
			root.AddCommand(cmd)
		}
	}
	root.AddCommand(versionCommand())
	root.AddCommand(packagingCommands()...)
	root.SetHelpCommand(helpCommand())
	root.InitDefaultHelpCmd()
	for _, cmd := range commandTree(root) {
		name := subcommandName(cmd)
		cmd.Example = formatExamples(introductions[name].examples)
		addKnownFlag(cmd)
		runcommand.AcceptAliases(cmd.Flags(), name)
		if cmdline.TakesSystem(name) {
			addSystemArgument(cmd)
		}
	}
}

// commandTree returns cmd and all commands below it.
func commandTree(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		all = append(all, commandTree(sub)...)
	}
	return all
}

// subcommandName returns the words that follow "senkei", such as "system check". It is empty for the root.
func subcommandName(cmd *cobra.Command) string {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	return name
}
