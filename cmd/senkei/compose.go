package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/compose"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
)

func composeCommand() *cobra.Command {
	var nodes int
	file := harness.Output{Flag: "--output", Mark: compose.Mark}
	cmd := &cobra.Command{
		Use:   "compose",
		Short: "Write a docker-compose.yml for a cluster of the reference store",
		Long: `Write a docker-compose.yml for nodes named node1, node2, … It belongs beside the
Dockerfile in a checkout of Senkei; then docker compose up -d --build starts them, docker compose logs node1 -f
follows one and docker compose down removes them.`,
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
			if err := file.Write(cmd.Context(), func(w io.Writer) error {
				return compose.Write(w, nodes)
			}); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s describes %s\n", file.Path, textfmt.Count(nodes, "node"))
			return err
		},
	}
	cmd.Flags().IntVar(&nodes, "nodes", 5, "how many nodes")
	cmd.Flags().StringVarP(&file.Path, "output", "o", "docker-compose.yml", "the file to write; - is stdout")
	return cmd
}
