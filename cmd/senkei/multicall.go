package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	agent "senkei/harness/cluster/agent/command"
	node "senkei/node/command"
)

// multiCallMain lets one binary serve as three programs, as BusyBox does: senkei, the reference node and the
// network agent. It returns the main function of the node or the agent, or nil if the process should act as
// senkei.
//
// There are two ways to select the node or the agent. Senkei itself starts the binary through a link named
// senkei-node or senkei-agent. A user instead passes "node" or "agent" as the first argument.
func multiCallMain(args []string) func() int {
	name, rest := programName(args[0]), args[1:]
	switch {
	case name == "senkei-agent", len(rest) > 0 && rest[0] == "agent":
		return agent.Main
	case name == "senkei-node":
		return func() int { return node.Main(rest) }
	case len(rest) > 0 && rest[0] == "node":
		return func() int { return node.Main(rest[1:]) }
	default:
		return nil
	}
}

// programName returns the name under which this binary was started.
func programName(path string) string {
	name := strings.TrimSuffix(filepath.Base(path), ".exe")
	name, _, _ = strings.Cut(name, "-linux-") // strip a platform suffix, as in senkei-node-linux-arm64
	return name
}

// commandArgs converts os.Args to the arguments of the root command. If the binary was started through a link
// named maelstrom, it acts as "senkei maelstrom".
func commandArgs(args []string) []string {
	if programName(args[0]) == "maelstrom" {
		return append([]string{"maelstrom"}, args[1:]...)
	}
	return args[1:]
}

// nodeCommand and agentCommand exist only to provide help text. The main function starts the node or the
// agent before cobra sees the arguments (see multiCallMain). The agent's command is hidden, so "senkei
// --help" lists only the node.
func nodeCommand() *cobra.Command {
	return &cobra.Command{
		Use: "node", Short: "Run one node of the reference store, as senkei-node does", DisableFlagParsing: true,
		Run: func(_ *cobra.Command, args []string) { os.Exit(node.Main(args)) },
	}
}

func agentCommand() *cobra.Command {
	return &cobra.Command{
		Use: "agent", Short: "Cut and degrade the links of a container, as senkei-agent does", Hidden: true,
		Run: func(*cobra.Command, []string) { os.Exit(agent.Main()) },
	}
}
