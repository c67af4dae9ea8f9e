package campaigncmd

import (
	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/checkout"
	"senkei/internal/run/usage"
	"senkei/internal/serve"
)

// Serve returns the command "senkei serve".
func Serve() *cobra.Command {
	var store, listen string
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Show all runs in a browser, also running ones",
		Long: `Serve pages about the runs: a searchable list of all, each run with its report and files, updated while it
is running, and two runs side by side. The pages change nothing, and only this machine can open them.`,
		Args: cli.UsageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := serve.Open(store)
			if err != nil {
				return usage.Errorf("--results: %w; start a run first with senkei run", err)
			}
			defer s.Close()
			return cli.ServeOnLoopback(cmd, listen, "", s.Handler())
		},
	}
	cmd.Flags().StringVar(&store, "results", checkout.ResultsDir(), "the `FOLDER` with the runs")
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:8080",
		"`ADDRESS` of this machine to serve on; port 0 picks a free port")
	return cmd
}
