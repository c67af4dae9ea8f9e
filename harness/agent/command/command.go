//go:build linux

// Package command is the agent as a command. It is the first process of a node's network container. It owns
// the network namespace for as long as it runs, and cuts and worsens links in it on request, by
// what it does to packets that arrive from given peers. It needs the capabilities NET_ADMIN and,
// to double packets, NET_RAW, and the bearer token of its control port in the environment variable SENKEI_AGENT_TOKEN.
package command

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"senkei/harness/agent"
)

// Main serves the agent's port until a signal stops it, and returns the exit code of the process. With the argument
// relay it dials instead, for a harness that has no other way into the network.
func Main() int {
	if os.Args[len(os.Args)-1] == agent.RelayArg {
		if err := agent.ServeRelay(stdio{os.Stdin, os.Stdout}); err != nil {
			return 255 // nobody is left to tell
		}
		return 0
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if err := run(ctx, os.Getenv(agent.TokenEnv)); err != nil {
		fmt.Fprintln(os.Stderr, "senkei-agent:", err)
		return 255
	}
	return 0
}

// stdio is the stream to the process that started this one.
type stdio struct {
	io.Reader
	io.WriteCloser
}

// run serves the control port until ctx ends.
func run(ctx context.Context, token string) error {
	if token == "" {
		return fmt.Errorf("%s is not set", agent.TokenEnv)
	}
	kernel := newKernel()
	// A namespace in which no rule can be made shows at once, not at the first fault.
	if err := kernel.Apply(agent.Rules{}); err != nil {
		return err
	}
	tester, err := newTester()
	if err != nil {
		return err
	}
	srv := &http.Server{
		Addr:           net.JoinHostPort("", strconv.Itoa(agent.Port)),
		Handler:        agent.Handler(token, kernel, tester),
		ReadTimeout:    5 * time.Second,
		WriteTimeout:   2 * time.Minute, // a test waits for packets that are late
		MaxHeaderBytes: 8 << 10,
	}
	stopped := make(chan error, 1)
	go func() { stopped <- srv.ListenAndServe() }()
	select {
	case err := <-stopped:
		return fmt.Errorf("serve %s: %w", srv.Addr, err)
	case <-ctx.Done():
		err := srv.Close()
		<-stopped
		return err
	}
}
