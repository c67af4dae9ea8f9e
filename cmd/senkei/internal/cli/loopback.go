package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"senkei/internal/run/usage"
)

// ServeOnLoopback serves the handler pages on a loopback address until the command's context ends. It
// prints the server's URL, followed by the given URL fragment.
func ServeOnLoopback(cmd *cobra.Command, address, fragment string, pages http.Handler) error {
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
