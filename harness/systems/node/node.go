package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/reference"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/node/api"
	"senkei/node/replica"
)

// System is the reference node as a system under test. It starts each node from a senkei-node binary.
type System struct {
	Path string   // path of a static binary; empty means senkei-node
	Args []string // extra flags, such as --election-timeout 300ms
	// CompareReplicas makes a run compare the nodes' state hashes; see [cluster.ReplicaView].
	CompareReplicas bool
}

var (
	_ cluster.System         = System{}
	_ cluster.LeaderView     = System{}
	_ cluster.ReplicaView    = System{}
	_ cluster.Membership     = System{}
	_ cluster.LeaderTransfer = System{}
	_ redact.Source          = System{}
)

// Name returns "node".
func (System) Name() string { return "node" }

// The ports of a node.
const (
	clientPort = "client"
	peerPort   = "peer"
)

// Ports returns the client port and the peer port.
func (System) Ports() []cluster.Port { return []cluster.Port{{Name: clientPort}, {Name: peerPort}} }

// Launch returns the command line that starts a node at the endpoint.
func (s System) Launch(e cluster.Endpoint) cluster.Launch {
	extra, err := redact.ExpandArgs(s.Args)
	if err != nil {
		return cluster.Launch{Err: err}
	}

	var peers []string
	for _, id := range e.Nodes {
		peers = append(peers, fmt.Sprintf("%s=%s", id, e.Peers[id][peerPort]))
	}
	args := []string{
		"--id", string(e.ID), "--peers", strings.Join(peers, ","), "--data", e.DataDir,
		"--peer-listen", e.Listen[peerPort], "--client-listen", e.Listen[clientPort], "--advertise",
		e.Peers[e.ID][clientPort],
	}
	binary := cluster.Process{Binary: cmp.Or(s.Path, "senkei-node"), Args: append(args, extra...)}
	return cluster.Launch{Processes: []cluster.Process{binary}, Reference: true}
}

// Secrets returns the Redactor for the credentials in s.Args, or nil if there are none.
func (s System) Secrets() *redact.Redactor {
	args, _ := redact.ExpandArgs(s.Args) // after an error, no node starts
	return redact.FromArgs(args)
}

// SecretSources returns nil, because the user names no environment variables.
func (System) SecretSources() []string { return nil }

// Ready returns nil if the node answers a status request.
func (s System) Ready(ctx context.Context, at cluster.Node) error {
	_, err := s.Status(ctx, at)
	return err
}

// Status returns the node's view of the cluster.
func (System) Status(ctx context.Context, at cluster.Node) (cluster.Status, error) {
	answer, err := askStatus(ctx, at)
	if err != nil {
		return cluster.Status{}, err
	}
	return convertStatus(answer), nil
}

func askStatus(ctx context.Context, at cluster.Node) (answer api.Status, _ error) {
	err := withClient(at, func(c *api.Client) (err error) {
		answer, err = c.Status(ctx)
		return err
	})
	return answer, err
}

// HasReplicaState returns s.CompareReplicas.
func (s System) HasReplicaState() bool { return s.CompareReplicas }

// ReplicaState returns the node's applied index, and the hash of its state at that index.
func (System) ReplicaState(ctx context.Context, at cluster.Node) (cluster.ReplicaState, error) {
	answer, err := askStatus(ctx, at)
	return cluster.ReplicaState{Index: answer.Applied, Hash: answer.StateHash}, err
}

// Functions returns the functions that the node supports on o.
func (System) Functions(o history.Object) []history.Func { return reference.Functions(o) }

// leaseReadsFlag is the node's flag that enables lease reads.
const leaseReadsFlag = "--lease-reads"

// Open returns a client that talks only to the given node. That node forwards requests to the leader. If
// s.Args contains --lease-reads, the client asks for reads that rely on the leader's lease.
func (s System) Open(at cluster.Node, o history.Object) cluster.Client {
	options := api.Options{Forward: true}
	if slices.Contains(s.Args, leaseReadsFlag) {
		options.Consistency = api.Lease
	}
	return &client{api: api.NewClient(at.Ports[clientPort], options), object: o}
}

// client runs operations on one type of object.
type client struct {
	api    *api.Client
	object history.Object
	stream *watchStream // the open watch, or nil
}

// Invoke runs the steps of an operation. It sends each request exactly once.
func (c *client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	step, err := reference.Begin(c.object, in)
	if err != nil {
		return history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	for {
		result, err := c.do(ctx, step)
		if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.Code == replica.Compacted {
			return history.Output{}, cluster.ErrCompacted
		}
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

// DeduplicatesCommands implements [cluster.Deduplicator]. The node recognizes a command by its session and number.
func (System) DeduplicatesCommands() {}

// patienceShare is the part of an operation's timeout after which a client turns to its fallback, as a divisor.
const patienceShare = 8

// InvokeOrRepeat implements [cluster.RepeatingClient].
func (c *client) InvokeOrRepeat(ctx context.Context, in history.Input, at cluster.Node) (history.Output, error) {
	fallback := api.Fallback{Addr: at.Ports[clientPort], After: time.Second}
	if deadline, ok := ctx.Deadline(); ok {
		fallback.After = time.Until(deadline) / patienceShare
	}
	c.api.SetFallback(&fallback)
	defer c.api.SetFallback(nil)

	out, err := c.Invoke(ctx, in)
	if fallback.Used {
		cluster.NoteRedirect(ctx, at.ID)
	}
	return out, err
}

// Close stops the open watch and closes the connections.
func (c *client) Close() error {
	c.stopWatch()
	return c.api.Close()
}
