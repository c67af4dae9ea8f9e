package docker

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"senkei/harness/cluster/agent"
)

// This file starts the relay, a container on the run's network that dials addresses for the harness. The connections
// travel through the daemon's API, over the relay's standard input and output. All commands reach the agents this way,
// so their control ports need not be published, and it does not matter where the daemon runs.

// dialAgent is the DialContext function of the requests to the agents.
func (c *Cluster) dialAgent(ctx context.Context, _, address string) (net.Conn, error) {
	return c.relay.Dial(ctx, address)
}

// startRelay starts the relay container and returns its address. The container is named senkei-RUN.relay. The dot
// prevents a clash with the nodes' containers, whose names begin with senkei-RUN and a hyphen.
func (c *Cluster) startRelay(ctx context.Context, image string) (at netip.Addr, err error) {
	if err := ctx.Err(); err != nil {
		return at, err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	created, err := c.cli.ContainerCreate(ctx,
		&container.Config{
			Image: image, Cmd: []string{agent.RelayArg}, Labels: c.labels(),
			OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		},
		&container.HostConfig{
			NetworkMode: container.NetworkMode(c.networkName()), LogConfig: container.LogConfig{Type: "none"},
			CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"}, ReadonlyRootfs: true,
		}, nil, nil, c.relayName())
	if err != nil {
		return at, err
	}
	attached, err := c.cli.ContainerAttach(ctx, created.ID, container.AttachOptions{
		Stream: true,
		Stdin:  true,
		Stdout: true,
		Stderr: true,
	})
	if err != nil {
		return at, err
	}
	c.relay, err = agent.NewRelay(newStdio(attached))
	if err != nil {
		return at, err
	}
	if err := c.cli.ContainerStart(ctx, created.ID, container.StartOptions{}); err != nil {
		return at, err
	}
	info, err := c.cli.ContainerInspect(ctx, created.ID)
	if err != nil {
		return at, err
	}
	endpoint := info.NetworkSettings.Networks[c.networkName()]
	if endpoint == nil {
		return at, errors.New("it is not running")
	}
	return netip.ParseAddr(endpoint.IPAddress)
}

func (c *Cluster) relayName() string { return c.networkName() + ".relay" }

// stdio is the standard input and output of a container.
type stdio struct {
	io.Reader
	attached types.HijackedResponse
}

func newStdio(attached types.HijackedResponse) stdio {
	out, w := io.Pipe()
	go func() { // exits when the connection ends
		_, err := stdcopy.StdCopy(w, io.Discard, attached.Reader)
		w.CloseWithError(err)
	}()
	return stdio{out, attached}
}

func (s stdio) Write(p []byte) (int, error) { return s.attached.Conn.Write(p) }

func (s stdio) Close() error {
	s.attached.Close()
	return s.Reader.(io.Closer).Close()
}
