package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/loopback"
	"senkei/history"
)

const (
	nodesMax = 9
	// healthTimeout bounds the wait for a cluster to elect a leader and to catch up.
	healthTimeout = 30 * time.Second
	pollInterval  = 20 * time.Millisecond
)

// deployment is a running cluster of one system (Senkei's node or etcd), with a local process per node. The
// node, failover and memory commands all measure deployments.
type deployment struct {
	system
	nodes    []*process
	reserved []loopback.Port
}

// process is one node and its addresses. Its output goes to a log file next to its data directory.
type process struct {
	cluster.Endpoint
	cmd    *exec.Cmd
	exited chan struct{} // closed once the process has exited and been reaped
}

// startCluster starts n nodes with their data directories in dir, and waits until the cluster is healthy.
func startCluster(ctx context.Context, s system, n int, dir string) (*deployment, error) {
	c := &deployment{system: s}
	var ids []history.NodeID
	peers := map[history.NodeID]cluster.Ports{}
	for i := range n {
		reserved, err := loopback.ReserveEach([]cluster.Port{{Name: peerPort}, {Name: clientPort}})
		if err != nil {
			c.close()
			return nil, err
		}
		c.reserved = append(c.reserved, reserved...)

		id := history.NodeID(fmt.Sprintf("n%d", i+1))
		ids = append(ids, id)
		peers[id] = cluster.Ports{peerPort: reserved[0].String(), clientPort: reserved[1].String()}
	}
	for _, id := range ids {
		c.nodes = append(c.nodes, &process{Endpoint: cluster.Endpoint{
			ID: id, Nodes: ids, Listen: peers[id], Peers: peers, DataDir: filepath.Join(dir, s.Name()+"-"+string(id)),
		}})
	}

	var err error
	for i := 0; i < n && err == nil; i++ {
		err = c.launch(i)
	}
	if err == nil {
		err = c.awaitHealthy(ctx)
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// launch starts the process of node i, which must not be running. The kernel kills the node if the benchmark dies for
// any reason. The node gets its own process group, so a Ctrl-C at the terminal reaches only the benchmark.
func (d *deployment) launch(i int) error {
	n := d.nodes[i]
	launch := d.Launch(n.Endpoint).Processes[0]
	cmd := exec.Command(launch.Binary, launch.Args...)
	logFile, err := os.OpenFile(n.DataDir+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer logFile.Close() // the process has its own descriptor
	cmd.Stdout, cmd.Stderr = logFile, logFile
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s of %s: %w", n.ID, d.Name(), err)
	}
	n.cmd, n.exited = cmd, make(chan struct{})
	go func(exited chan<- struct{}) { // ends when the process exits; the kill method waits for that
		_ = cmd.Wait()
		close(exited)
	}(n.exited)
	return nil
}

// The port names that Senkei's node and etcd both use.
const (
	clientPort = "client"
	peerPort   = "peer"
)

// node returns the node's ID and addresses.
func (p *process) node() cluster.Node { return cluster.Node{ID: p.ID, Ports: p.Listen} }

// kill sends SIGKILL and waits until the process is gone.
func (p *process) kill() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill() // fails only if it has already exited
	<-p.exited
}

// close kills all nodes and releases their ports. The caller removes their data.
func (d *deployment) close() {
	for _, n := range d.nodes {
		n.kill()
	}

	loopback.Release(d.reserved)
	d.reserved = nil
}

// addrs returns the client addresses of all nodes. The list starts with the node at index "first", and wraps
// around.
func (d *deployment) addrs(first int) []string {
	var addrs []string
	for i := range d.nodes {
		addrs = append(addrs, d.nodes[(first+i)%len(d.nodes)].Listen[clientPort])
	}
	return addrs
}

// connect opens n clients and assigns them to the nodes round-robin, starting with the node at index "first".
func (d *deployment) connect(n, first int) clients {
	var all clients
	for i := range n {
		all = append(all, d.Open(d.nodes[(first+i)%len(d.nodes)].node(), history.OnRegister))
	}
	return all
}

// awaitHealthy waits until all nodes agree on the leader and the applied index. The caller must stop all
// writers first, or the applied index keeps moving.
func (d *deployment) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		_, err := d.leader(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("%s is not healthy: %w", d.Name(), err)
		}
		for _, n := range d.nodes {
			select {
			case <-n.exited:
				return fmt.Errorf("%s of %s has exited: %s", n.ID, d.Name(), n.logTail())
			default:
			}
		}
	}
}

// leader returns the index of the leader. It fails unless all nodes agree on the leader and the
// applied index.
func (d *deployment) leader(ctx context.Context) (int, error) {
	position := map[history.NodeID]int{}
	var first cluster.Status
	for i, n := range d.nodes {
		s, err := d.Status(ctx, n.node())
		if err != nil {
			return 0, fmt.Errorf("ask %s: %w", n.ID, err)
		}
		position[s.Node] = i
		if i == 0 {
			first = s
		}
		if s.Leader != first.Leader || s.Applied != first.Applied {
			return 0, fmt.Errorf("%s and %s disagree: leader %q and %q, applied %d and %d",
				d.nodes[0].ID, n.ID, first.Leader, s.Leader, first.Applied, s.Applied)
		}
	}
	at, known := position[first.Leader]
	if !known {
		return 0, errors.New("there is no leader")
	}
	return at, nil
}

// logTail returns the end of the node's log.
func (p *process) logTail() string {
	const tailBytes = 500
	log, err := os.ReadFile(p.DataDir + ".log")
	if err != nil {
		return err.Error()
	}
	log = bytes.TrimSpace(log)
	return string(log[max(0, len(log)-tailBytes):])
}
