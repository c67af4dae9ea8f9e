// Package command implements senkei-node and "senkei node", which run one node of the replicated key-value
// store. The exit code is 0 after a clean stop (SIGTERM or SIGINT), 254 for an invalid flag, and 1 if the
// node cannot start or continue, for example because its disk failed.
package command

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

	"senkei/node/api"
	"senkei/node/server"
	"senkei/node/storage/pebble"
)

const (
	exitFailed = 1
	exitUsage  = 254
)

const usageTemplate = `Examples:
{{.Example}}

Usage:
  {{.UseLine}}

Flags:
{{.LocalFlags.FlagUsagesWrapped 100}}`

// Main runs the process as a node until a signal stops it, and returns its exit code.
func Main(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	// A second signal ends the process at once.
	context.AfterFunc(ctx, stop)
	return supervise(ctx, os.Stderr, func(ctx context.Context) int { return run(ctx, args, os.Stdout, os.Stderr) })
}

// run executes the command and returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var given flags
	cmd := &cobra.Command{
		Use:           "senkei-node --id ID (--peers ID=HOST:PORT,... | --join HOST:PORT,...) --data DIR",
		Short:         "Run one node of Senkei's replicated key-value store",
		Example:       "  senkei-node --id n1 --peers n1=127.0.0.1:7000 --data data",
		Version:       version(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usageError{fmt.Errorf("%q is not a flag: everything is said by flags", args[0])}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if given.forceNewCluster {
				requireCleanStop(cmd.Context(), stopGrace)
				return forceNewCluster(&given, stdout)
			}
			cfg, err := given.toConfig()
			if err != nil {
				return usageError{err}
			}
			return serve(cmd.Context(), cfg, stderr)
		},
	}
	cmd.SetUsageTemplate(usageTemplate)
	cmd.SetArgs(args)
	cmd.SetOut(stdout)
	cmd.SetErr(stderr)
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{explainFlagError(err)} })
	given.define(cmd.Flags())
	err := cmd.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	fmt.Fprintln(stderr, "senkei-node:", err)
	if _, wrong := errors.AsType[usageError](err); wrong {
		fmt.Fprintln(stderr, "See `senkei-node --help`.") // the full usage would bury the error
		return exitUsage
	}
	return exitFailed
}

// usageError is a mistake in the arguments.
type usageError struct{ error }

func version() string {
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		return info.Main.Version
	}
	return "(unknown)"
}

// serve runs the node until ctx ends.
func serve(ctx context.Context, cfg config, stderr io.Writer) error {
	log := slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: cfg.level})).
		With("node", cfg.server.Replica.ID)
	cfg.server.Log = log
	if cfg.traceFile != "" {
		trace, err := os.OpenFile(cfg.traceFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return fmt.Errorf("open trace: %w", err)
		}
		defer func() { _ = trace.Close() }() // writes are unbuffered, so nothing can be lost
		cfg.server.Trace = trace
	}
	cfg.server.Replica.Seed = rand.Uint64()
	s, err := openServer(cfg)
	if err != nil {
		return err
	}
	requireCleanStop(ctx, 2*cfg.server.Replica.ElectionTimeout+stopGrace)

	joining, stop := context.WithCancel(ctx)
	var asking sync.WaitGroup
	if len(cfg.join) > 0 {
		asking.Go(func() { cfg.newJoiner(s, log).run(joining) })
	}
	err = s.Run(ctx)
	stop()
	asking.Wait()
	return err
}

// openServer opens the storage and the listeners, and creates the server.
func openServer(cfg config) (*server.Server, error) {
	if err := checkWhole(cfg.dataDir); err != nil {
		return nil, err
	}

	var err error
	cfg.server.Storage, err = pebble.Open(cfg.dataDir, pebble.Options{Logger: cfg.server.Log})
	if err != nil {
		return nil, err
	}
	cfg.server.Disks, err = server.OpenDisks(cfg.dataDir)
	if err != nil {
		return nil, errors.Join(err, cfg.server.Storage.Close())
	}
	cfg.server.Peers, err = net.Listen("tcp", cfg.peerListen)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen for peers: %w", err), cfg.server.Storage.Close())
	}
	cfg.server.Clients, err = net.Listen("tcp", cfg.clientListen)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen for clients: %w", err), cfg.server.Peers.Close(),
			cfg.server.Storage.Close())
	}
	if cfg.clientTLS != nil {
		cfg.server.Clients = tls.NewListener(cfg.server.Clients, cfg.clientTLS)
	}
	return server.New(cfg.server)
}

// newJoiner returns a joiner for the cluster that --join names.
func (cfg config) newJoiner(s *server.Server, log *slog.Logger) joiner {
	j := joiner{
		id: cfg.server.Replica.ID, addr: cfg.server.PeerAdvertise, log: log,
		server: s, addedFile: filepath.Join(cfg.dataDir, addedFileName),
	}
	options := api.Options{Forward: true, Token: cfg.server.Token, TLS: cfg.joinTLS}
	for _, addr := range cfg.join {
		j.members = append(j.members, member{api.NewClient(addr, options), addr})
	}
	return j
}
