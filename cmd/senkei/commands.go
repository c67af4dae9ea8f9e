package main

import (
	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/campaigncmd"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/coursecmd"
	"senkei/cmd/senkei/internal/help"
	"senkei/cmd/senkei/internal/huntcmd"
	"senkei/cmd/senkei/internal/maelstromcmd"
	"senkei/cmd/senkei/internal/replaycmd"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/internal/base/cmdline"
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
			demoCommand(), cli.WithJUnit(runCommand()), cli.WithJUnit(huntcmd.Hunt()), cli.WithJUnit(simcmd.Sim()), replaycmd.Why(),
			cli.WithJUnit(replaycmd.Replay()), viewCommand(), cli.WithJUnit(checkCommand()), systemCommand(),
		}},
		{"Work with runs and histories", []*cobra.Command{
			replaycmd.Shrink(), campaigncmd.Serve(), healCommand(), verifyCommand(), convertCommand(),
		}},
		{"Run many tests", []*cobra.Command{
			cli.WithJUnit(campaigncmd.Matrix()), campaigncmd.Campaign(),
		}},
		{"List the choices", []*cobra.Command{
			faultsCommand(), workloadsCommand(), systemsCommand(), modelsCommand(), campaigncmd.Bugs(),
		}},
		{"Test a node of your own", []*cobra.Command{
			maelstromcmd.Maelstrom(), maelstromcmd.Host(),
		}},
		{"Learn Raft with the reference store", []*cobra.Command{
			coursecmd.Play(), coursecmd.Lab(), coursecmd.Explore(), nodeCommand(), composeCommand(), agentCommand(),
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
	root.SetHelpCommand(help.Command())
	root.InitDefaultHelpCmd()
	for _, cmd := range commandTree(root) {
		name := cli.SubcommandName(cmd)
		cmd.Example = help.FormatExamples(help.Introductions[name].Examples)
		cli.AddKnownFlag(cmd)
		if cmdline.TakesSystem(name) {
			help.AddSystemArgument(cmd)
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
