package maelstromcmd

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/run/usage"
	"senkei/machine"
	"senkei/machine/host"
	"senkei/machine/program"
)

// This file implements "senkei host", which runs a user's node program as a real server instead of in the
// simulator. Package host supplies the clock, the disk and the network.

// Host returns the command "senkei host".
func Host() *cobra.Command {
	var o host.Options
	var command string
	var nodes []string
	cmd := &cobra.Command{
		Use:   "host",
		Short: "Run one node of your own as a real server",
		Long: `Run a program that passed senkei sim --node as a real server: with a real clock, a file for its disk,
and HTTP for clients and the other nodes. There is a description for senkei run that starts
three of them (senkei help python/raft.yaml), and senkei help simulate-node says what clients can ask.`,
		Args: cli.UsageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Addresses = map[string]string{}
			for _, node := range nodes {
				id, address, _ := strings.Cut(node, "=")
				if _, _, err := net.SplitHostPort(address); err != nil || id == "" || o.Addresses[id] != "" {
					return usage.Errorf("--peers %q: write each node once, as n1=127.0.0.1:7001", node)
				}
				o.Members, o.Addresses[id] = append(o.Members, id), address
			}
			if o.Addresses[o.ID] == "" {
				return usage.Errorf("--id %q is none of --peers", o.ID)
			}
			p, err := program.New(command)
			if err != nil {
				return usage.Errorf("--node %q: %w", command, err)
			}
			defer p.Close()
			p.Said = cmd.ErrOrStderr()
			defer context.AfterFunc(cmd.Context(), p.Interrupt)() // kill the program on Ctrl-C, in case it hangs
			err = host.Run(cmd.Context(), p.Node, o)
			if _, failed := errors.AsType[machine.Failure](err); failed && cmd.Context().Err() != nil {
				return nil
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&command, "node", "", "`COMMAND` starts a program that reads events and answers them")
	flags.StringVar(&o.ID, "id", "n1", "which node this is")
	flags.StringSliceVar(&nodes, "peers", []string{"n1=127.0.0.1:7001"},
		"all nodes and their peer addresses, as `NAME=HOST:PORT`")
	flags.StringVar(&o.Listen, "listen", "127.0.0.1:7001", "`ADDRESS` for clients and the other nodes")
	flags.StringVar(&o.Dir, "data", "data", "`FOLDER` for what the node writes")
	flags.SetNormalizeFunc(nodesAsPeers)
	return cmd
}

// nodesAsPeers accepts --nodes for --peers. The course tells its readers to copy a description, and their copies may have it.
func nodesAsPeers(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if name == "nodes" {
		return "peers"
	}
	return pflag.NormalizedName(name)
}
