package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness/serve"
	"senkei/internal/base/checkout"
	"senkei/internal/run/usage"
)

func serveCommand() *cobra.Command {
	var store, listen string
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Show all runs in a browser, also running ones",
		Long: `Serve pages about the runs: a searchable list of all, each run with its report and files, live while it
is running, and two runs side by side. The pages change nothing, and only this machine can open them.`,
		Args: usageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := serve.Open(store)
			if err != nil {
				return usage.Errorf("--results: %w; start a run first with senkei run", err)
			}
			defer s.Close()
			return serveOnLoopback(cmd, listen, "", s.Handler())
		},
	}
	cmd.Flags().StringVar(&store, "results", checkout.ResultsDir(), "the `FOLDER` with the runs")
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:8080",
		"`ADDRESS` of this machine to serve on; port 0 picks a free port")
	return cmd
}

// serveOnLoopback serves the handler pages on a loopback address until the command's context ends. It
// prints the server's URL, followed by the given URL fragment.
func serveOnLoopback(cmd *cobra.Command, address, fragment string, pages http.Handler) error {
	host, _, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
		return usage.Errorf("--listen %q: choose an address that only this machine can reach, such as 127.0.0.1:8080",
			address)
	}
	listener, err := (&net.ListenConfig{}).Listen(cmd.Context(), "tcp", address)
	if err != nil {
		return usage.Errorf("--listen: %w; port 0 picks a free port", err)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "Open http://%s/%s\nPress Ctrl-C to stop.\n", listener.Addr(), fragment)
	server := &http.Server{Handler: pages, ReadHeaderTimeout: 5 * time.Second}
	stop := context.AfterFunc(cmd.Context(), func() { _ = server.Close() }) // no need for a graceful shutdown
	defer stop()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
