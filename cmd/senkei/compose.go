package main

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/compose"
	"senkei/internal/run/usage"
)

// composeReset removes the containers and volumes of a cluster of any size.
const composeReset = "docker compose down -v"

func composeCommand() *cobra.Command {
	var nodes int
	file := output.File{Flag: "--output", Mark: compose.Mark}
	cmd := &cobra.Command{
		Use:   "compose",
		Short: "Write a docker-compose.yml for a cluster of the reference store",
		Long: `Write a docker-compose.yml for nodes named node1, node2, … It belongs beside the
Dockerfile in a checkout of Senkei; then docker compose up -d --build starts them, docker compose logs node1 -f
follows one and docker compose down removes them.

Their data stays in volumes, and with it the size of their cluster. After you change the number of nodes,
docker compose up -d removes any surplus ones, and the others refuse to serve. The earlier number finds its
data again. A file that you have edited is never replaced.

To begin an empty cluster of any size, remove all earlier nodes and their data:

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

			earlier, err := composedNodes(file.Path)
			if err != nil {
				return err
			}
			if err := file.Write(cmd.Context(), func(w io.Writer) error {
				return compose.Write(w, nodes)
			}); err != nil {
				return err
			}

			text := fmt.Sprintf("%s describes %s\n", file.Path, textfmt.Count(nodes, "node"))
			if earlier != 0 && earlier != nodes {
				text += fmt.Sprintf("It described %d before. If you started that cluster, it runs until the next docker compose up -d.\n"+
					"The nodes then refuse to serve from its volumes.\n"+
					"Go back with --nodes %[1]d, or delete them with their data, in the file's folder:\n  %[2]s\n", earlier, composeReset)
			}
			_, err = io.WriteString(cmd.OutOrStdout(), text)
			return err
		},
	}
	cmd.Flags().IntVar(&nodes, "nodes", 5, "how many nodes")
	cmd.Flags().StringVarP(&file.Path, "output", "o", "docker-compose.yml", "the file to write; - is stdout")
	return cmd
}

// composedNodes returns the number of nodes in the file that is about to be replaced, or 0 if there is none. It returns
// an error if somebody has edited the file.
func composedNodes(path string) (int, error) {
	// Reading a pipe or a terminal would block.
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return 0, nil
	}

	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	nodes, isUnedited := compose.Recognize(text)
	if !isUnedited {
		return 0, usage.Errorf("--output %s: this file was edited after Senkei wrote it; move it away or name another, "+
			"and keep your changes in docker-compose.override.yml", path)
	}
	return nodes, nil
}
