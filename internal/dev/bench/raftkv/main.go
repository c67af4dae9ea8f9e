// Command raftkv is a small key-value server on hashicorp/raft and BoltDB. It knows nothing of Senkei, and serves as
// an ordinary Go store in tests and benchmarks. raftkv.yaml describes it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

var (
	id       = flag.String("id", "", "this server's name")
	dataDir  = flag.String("data", "", "the data directory")
	httpAddr = flag.String("http", "127.0.0.1:8000", "the address on which to serve clients")
	raftAddr = flag.String("raft", "127.0.0.1:7000", "the address on which to serve peers")
	peers    = flag.String("peers", "", "all servers, as NAME=ADDRESS with commas between them")
	join     = flag.Bool("join", false, "wait to be added to a cluster, instead of forming one")

	trailingLogs  = flag.Uint64("trailing-logs", 20, "how many log entries to keep behind a snapshot")
	fastHeartbeat = flag.Bool("fast-heartbeat", true, "handle heartbeats outside Raft's main loop")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	state := newStore()
	node, err := startRaft(state)
	if err != nil {
		return err
	}
	failed := make(chan error, 1)
	go func() { failed <- http.ListenAndServe(*httpAddr, newHandler(node, state)) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return node.Shutdown().Error()
	}
}

// startRaft opens the data directory and starts Raft. The first start forms the cluster.
func startRaft(state *store) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(*id)
	config.LogLevel = "INFO"
	config.SnapshotInterval = 2 * time.Second
	config.SnapshotThreshold = 20
	config.ShutdownOnRemove = false // it may be added again
	config.TrailingLogs = *trailingLogs

	members, self, err := parsePeers(*peers, config.LocalID)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(*dataDir, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	db, err := raftboltdb.NewBoltStore(filepath.Join(*dataDir, "raft.db"))
	if err != nil {
		return nil, err
	}
	// BoltDB syncs its file, but not the file's name.
	if err := syncDir(*dataDir); err != nil {
		return nil, err
	}
	transport, err := newTransport(self)
	if err != nil {
		return nil, err
	}
	if !*join {
		if err := bootstrap(config, db, snapshots, transport, members); err != nil {
			return nil, err
		}
	}
	return raft.NewRaft(config, state, db, db, snapshots, transport)
}

// bootstrap writes the first configuration, unless the server has state already.
func bootstrap(
	config *raft.Config, db *raftboltdb.BoltStore, snapshots raft.SnapshotStore, transport raft.Transport,
	members raft.Configuration,
) error {
	err := raft.BootstrapCluster(config, db, db, snapshots, transport, members)
	if errors.Is(err, raft.ErrCantBootstrap) {
		return nil
	}
	return err
}

// parsePeers returns the configuration that a list of NAME=ADDRESS stands for, and the address of the server id.
func parsePeers(list string, id raft.ServerID) (members raft.Configuration, self raft.ServerAddress, _ error) {
	for peer := range strings.SplitSeq(list, ",") {
		name, address, ok := strings.Cut(peer, "=")
		if !ok {
			return members, "", fmt.Errorf("-peers: %q is not NAME=ADDRESS", peer)
		}
		server := raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(address)}
		members.Servers = append(members.Servers, server)
		if server.ID == id {
			self = server.Address
		}
	}
	if self == "" {
		return members, "", fmt.Errorf("-peers does not list this server, %q", id)
	}
	return members, self, nil
}

func newTransport(self raft.ServerAddress) (raft.Transport, error) {
	advertised, err := net.ResolveTCPAddr("tcp", string(self))
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(*raftAddr, advertised, 3, 10*time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	if *fastHeartbeat {
		return transport, nil
	}
	return slowHeartbeats{transport}, nil
}

// slowHeartbeats is a transport that passes heartbeats to Raft's main loop, like all other messages. A heartbeat
// then cannot change the term while the main loop is at work, which is the cause of hashicorp/raft's issue 695.
type slowHeartbeats struct{ *raft.NetworkTransport }

func (slowHeartbeats) SetHeartbeatHandler(func(raft.RPC)) {}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
