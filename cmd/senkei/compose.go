package main

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/compose"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
)

// composeReset removes the containers and volumes of a cluster of any size. A plain "down -v" would leave those that the
// current file does not list, and they would tell the next larger cluster that it was wiped.
var composeReset = fmt.Sprintf("senkei compose --nodes %d -o - | docker compose -f - down -v", compose.MaxNodes)

func composeCommand() *cobra.Command {
	var nodes int
	file := harness.Output{Flag: "--output", Mark: compose.Mark}
	cmd := &cobra.Command{
		Use:   "compose",
		Short: "Write a docker-compose.yml for a cluster of the reference store",
		Long: `Write a docker-compose.yml for nodes named node1, node2, … It belongs beside the
Dockerfile in a checkout of Senkei; then docker compose up -d --build starts them, docker compose logs node1 -f
follows one and docker compose down removes them.

Their data stays in volumes, and with it the size of their cluster. Before you start another number of nodes,
remove all earlier nodes and their data:

  ` + composeReset,
		Args: cli.UsageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := usage.CheckRange("--nodes", nodes, 1, compose.MaxNodes); err != nil {
				return err
			}
			if file.Path == "-" {
				return compose.Write(cmd.OutOrStdout(), nodes)
			}
			if err := file.Validate(); err != nil {
				return usage.Wrap(err)
			}

			earlier := composedNodes(file.Path)
			if err := file.Write(cmd.Context(), func(w io.Writer) error {
				return compose.Write(w, nodes)
			}); err != nil {
				return err
			}

			text := fmt.Sprintf("%s describes %s\n", file.Path, textfmt.Count(nodes, "node"))
			if earlier != 0 && earlier != nodes {
				text += fmt.Sprintf("It described %d before. If you started that cluster, its volumes will not work for this one.\n"+
					"Delete them first, with their data, in the file's folder:\n  %s\n", earlier, composeReset)
			}
			_, err := io.WriteString(cmd.OutOrStdout(), text)
			return err
		},
	}
	cmd.Flags().IntVar(&nodes, "nodes", 5, "how many nodes")
	cmd.Flags().StringVarP(&file.Path, "output", "o", "docker-compose.yml", "the file to write; - is stdout")
	return cmd
}

// composedNodes returns the number of nodes in a file that this command wrote, or 0 if there is no such file.
func composedNodes(path string) (nodes int) {
	// Reading a pipe or a terminal would block.
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return 0
	}

	text, _ := os.ReadFile(path)
	_, _ = fmt.Sscanf(string(text), "# %d senkei nodes", &nodes)
	return nodes
}
