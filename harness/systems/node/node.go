package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/reference"
	"senkei/history"
	"senkei/node/api"
)

// System starts nodes from a senkei-node binary.
type System struct {
	Path string   // of the binary, static; empty means senkei-node
	Args []string // flags in addition to the Endpoint's, such as --election-timeout 300ms
}

var (
	_ cluster.System         = System{}
	_ cluster.LeaderView     = System{}
	_ cluster.Membership     = System{}
	_ cluster.LeaderTransfer = System{}
)

func (System) Name() string { return "node" }

// The ports of a node.
const (
	clientPort = "client"
	peerPort   = "peer"
)

// Ports are one for clients and one for the other nodes.
func (System) Ports() []cluster.Port { return []cluster.Port{{Name: clientPort}, {Name: peerPort}} }

// Launch turns an endpoint into flags.
func (s System) Launch(e cluster.Endpoint) cluster.Launch {
	var peers []string
	for _, id := range e.Nodes {
		peers = append(peers, fmt.Sprintf("%s=%s", id, e.Peers[id][peerPort]))
	}
	args := []string{
		"--id", string(e.ID), "--peers", strings.Join(peers, ","), "--data", e.DataDir,
		"--peer-listen", e.Listen[peerPort], "--client-listen", e.Listen[clientPort], "--advertise", e.Peers[e.ID][clientPort],
	}
	binary := cluster.Process{Binary: cmp.Or(s.Path, "senkei-node"), Args: append(args, s.Args...)}
	return cluster.Launch{Processes: []cluster.Process{binary}, Reference: true}
}

// Ready asks whether the node answers.
func (s System) Ready(ctx context.Context, at cluster.Node) error {
	_, err := s.Status(ctx, at)
	return err
}

// Status asks the node how it sees the cluster.
func (System) Status(ctx context.Context, at cluster.Node) (cluster.Status, error) {
	var answer api.Status
	err := once(at, func(c *api.Client) (err error) {
		answer, err = c.Status(ctx)
		return err
	})
	if err != nil {
		return cluster.Status{}, err
	}
	return status(answer), nil
}

// Functions returns the reference store's functions.
func (System) Functions(o history.Object) []history.Func { return reference.Functions(o) }

// leaseReads is the flag of a node whose leader answers reads by its lease.
const leaseReads = "--lease-reads"

// Open returns a client that asks only this node, which passes requests on to the leader. It reads
// by lease if the nodes were started with leaseReads.
func (s System) Open(at cluster.Node, o history.Object) cluster.Client {
	options := api.Options{Forward: true}
	if slices.Contains(s.Args, leaseReads) {
		options.Consistency = api.Lease
	}
	return &client{api: api.NewClient(at.Ports[clientPort], options), object: o}
}

// client carries out operations on objects of one kind.
type client struct {
	api    *api.Client
	object history.Object
	stream *stream // the latest watch, which may go on; nil if none is open
}

// Invoke carries out the steps of an operation, each of which is sent once.
func (c *client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	step, err := reference.Begin(c.object, in)
	if err != nil {
		return history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	for {
		result, err := c.do(ctx, step)
		if err != nil {
			return history.Output{}, step.Failure(err, api.Definite(err))
		}
		next, out, err := step.After(result)
		if next == nil {
			return out, err
		}
		step = *next
	}
}

// Close ends the watch too.
func (c *client) Close() error {
	c.unwatch()
	return c.api.Close()
}
