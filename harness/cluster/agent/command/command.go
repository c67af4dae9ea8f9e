//go:build linux

// Package command implements the senkei-agent command. On request, the agent cuts or degrades a node's links
// by filtering the packets that arrive from given peers.
//
// The agent is the first process of the node's "net container", which provides the node's network namespace.
// It needs the NET_ADMIN capability, and NET_RAW to duplicate packets. The environment variable
// SENKEI_AGENT_TOKEN must hold the bearer token for its control port.
package command

import (
	"cmp"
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

	"senkei/harness/cluster/agent"
)

// Main runs the agent and returns the process's exit code. The agent serves its HTTP control port until it
// receives SIGTERM or SIGINT.
//
// With the argument "relay", the process instead tunnels TCP connections over its standard input and output
// (see agent.ServeRelay). The harness reaches the other agents through this tunnel.
func Main() int {
	if os.Args[len(os.Args)-1] == agent.RelayArg {
		if err := agent.ServeRelay(stdio{os.Stdin, os.Stdout}); err != nil {
			return 255 // the stream is broken, so the error cannot be reported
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

// stdio combines standard input and output into one stream.
type stdio struct {
	io.Reader
	io.WriteCloser
}

// run serves the control port until ctx ends.
func run(ctx context.Context, token string) error {
	if token == "" {
		return fmt.Errorf("%s is not set", agent.TokenEnv)
	}
	number, err := strconv.ParseUint(cmp.Or(os.Getenv(agent.PortEnv), strconv.Itoa(agent.Port)), 10, 16)
	if err != nil {
		return fmt.Errorf("%s: %w", agent.PortEnv, err)
	}
	port := uint16(number)
	kernel := newKernel(port)
	// Install an empty rule set as a test. If this network namespace does not allow it, the agent fails at
	// startup rather than at the first fault.
	if err := kernel.Apply(agent.Rules{}); err != nil {
		return err
	}
	tester, err := newTester(port + 1)
	if err != nil {
		return err
	}
	srv := &http.Server{
		Addr:           net.JoinHostPort("", strconv.Itoa(int(port))),
		Handler:        agent.Handler(token, kernel, tester),
		ReadTimeout:    5 * time.Second,
		WriteTimeout:   2 * time.Minute, // a link test may wait long for delayed packets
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
