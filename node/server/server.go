package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"senkei/node/api"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/transport"
)

// Config describes one node. The server takes ownership of the listeners and the storage, and closes them.
type Config struct {
	Replica replica.Config
	// Bootstrap is a new cluster's initial configuration, which must be the same on all members. It is stored only if the
	// storage is empty. If both the storage and Bootstrap are empty, the node waits to be added to a cluster. Until the
	// members change, later starts must name the same servers, or none.
	Bootstrap raft.Configuration
	// PeerAddrs overrides the configuration's addresses (host:port) for dialling servers.
	PeerAddrs     map[raft.ID]string
	Cluster       string              // the cluster's name; peers with another name are refused
	PeerAdvertise string              // where the other servers dial this one, host:port
	PeerSecurity  *transport.Security // nil disables TLS between peers
	Peers         net.Listener        // accepts connections from the other servers
	// Dial connects to another server at host:port. If it is nil, TCP is used.
	Dial      func(ctx context.Context, addr string) (net.Conn, error)
	Clients   net.Listener
	Token     string // the secret that clients must present; empty means no authentication
	Advertise string // the host:port to which other nodes redirect clients
	Storage   storage.Store
	Disks     *Disks       // nil disables the detection of lost disks and of other clusters
	Log       *slog.Logger // nil discards the log
	Trace     io.Writer    // if not nil, receives a JSON line for each state change
	Version   string       // of the program, for /status
}

// Server is one running node. It implements api.Store, and serves that store to clients over HTTP.
type Server struct {
	cfg        Config
	log        *slog.Logger
	startedAt  time.Time
	replica    *replica.Replica
	peers      *transport.Transport
	httpServer *http.Server
	metrics    *metrics
	disk       *diskWriter
	trace      *trace

	requests    chan request
	inbox       *inbox
	status      atomic.Pointer[replica.Status]
	generations chan replica.Knows    // each peer's newest command format, from its handshake
	dataLoss    chan error            // tells the loop that this server has lost data and must stop
	dataLossErr atomic.Pointer[error] // the error sent on dataLoss, kept to refuse peers that dial later
	meetMu      sync.Mutex            // serializes Server.meet
	removals    chan removalMessage   // for watchRemoval
	notMember   atomic.Bool           // the cluster does not list this server; see removal.go
	ended       chan struct{}         // closed when the loop has stopped

	refusesClients atomic.Bool // Config.Bootstrap contradicts the founders, and no change of members is known yet

	// Only the loop's goroutine uses the fields below.
	waiting map[uint64]chan<- replica.Reply // by Request.ID
	lastID  uint64
	writes  []replica.Effect // scratch space for Server.execute

	reportedMissing []raft.ID // the founders that Server.withhold last logged
}

// New loads the storage and starts listening for peers. Clients are served once Run is called.
func New(cfg Config) (*Server, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	s := &Server{
		cfg:         cfg,
		log:         cfg.Log,
		startedAt:   time.Now(),
		requests:    make(chan request, limits.RequestsMax),
		inbox:       newInbox(limits.ReceivedFramesMax),
		generations: make(chan replica.Knows, limits.ServersMax),
		dataLoss:    make(chan error, 1),
		removals:    make(chan removalMessage, limits.ServersMax),
		ended:       make(chan struct{}),
		waiting:     map[uint64]chan<- replica.Reply{},
	}
	if err := s.start(); err != nil {
		return nil, errors.Join(err, cfg.Peers.Close(), cfg.Clients.Close(), cfg.Storage.Close())
	}
	return s, nil
}

func (s *Server) start() error {
	found, err := s.load()
	if err != nil {
		return err
	}
	if err := s.loadIdentity(found); err != nil {
		return err
	}
	s.replica, err = replica.New(s.cfg.Replica, found, s.now())
	if err != nil {
		return err
	}
	status := s.replica.Status()
	s.status.Store(&status)
	s.refusesClients.Store(contradictsFounders(s.cfg.Bootstrap, &status))
	s.log.Info("starts", "servers", status.Configuration, "peer-listen", s.cfg.Peers.Addr().String(),
		"client-listen", s.cfg.Clients.Addr().String(), "term", found.Hard.Term, "base", found.Base.Index,
		"entries", len(found.Entries), "applied", found.State.Applied, "keys", len(found.State.Items))
	s.peers, err = transport.New(s.cfg.Peers, transport.Config{
		ID: s.cfg.Replica.ID, Cluster: s.cfg.Cluster, Security: s.cfg.PeerSecurity,
		PeerAddr: s.cfg.PeerAdvertise, ClientAddr: s.cfg.Advertise, Dial: s.cfg.Dial,
		Deliver: s.deliver, Logger: s.log, Remember: s.handshakeFor, Remind: s.checkHandshake, MayMove: s.mayMove,
	})
	if err != nil {
		return err
	}
	s.metrics = newMetrics(s)
	s.disk = newDiskWriter(s.cfg.Storage, s.metrics)
	s.trace = newTrace(s.cfg.Trace, s.log)
	s.updatePeers()
	s.warnOfOverrides(status.Configuration)
	s.httpServer = api.NewServer(api.NewHandler(s,
		api.HandlerOptions{Metrics: s.metrics.handler(), Token: s.cfg.Token, Version: s.cfg.Version}), s.log)
	return nil
}

// load returns the contents of the storage. If the storage is blank and Config.Bootstrap is set, load first
// initializes the storage for a new cluster.
func (s *Server) load() (replica.Disk, error) {
	found, err := s.cfg.Storage.Load()
	if err != nil || !found.Blank() || len(s.cfg.Bootstrap.Servers) == 0 {
		return found, err
	}
	if !s.cfg.Bootstrap.Voter(s.cfg.Replica.ID) {
		return found, fmt.Errorf("server %q is not among those that the cluster begins with: %s", s.cfg.Replica.ID,
			s.cfg.Bootstrap)
	}
	if s.cfg.Disks != nil {
		if err := s.cfg.Disks.CheckUnused(); err != nil {
			return found, err
		}
	}

	// A sole founder begins at the address that it advertises. If it had to move there, it would no longer count as a
	// founder, and would not believe that it was wiped; see isSoleFounder.
	founders := s.cfg.Bootstrap
	if s.mustMove(founders) {
		founders = raft.NewConfiguration(s.advertised())
	}

	founding := replica.Founding(founders)
	return founding, s.cfg.Storage.Bootstrap(founding)
}

// loadIdentity checks that the directory is this server's, and intact, and derives its cluster ID if that is not yet
// settled. A server that has yet to join gets the ID from its first peer.
func (s *Server) loadIdentity(found replica.Disk) error {
	disks, own, oldest := s.cfg.Disks, s.cfg.Replica.ID, found.Base.Configuration
	if disks == nil {
		return nil
	}
	if err := disks.checkOwner(own); err != nil {
		return err
	}
	if disks.DataLoss != "" {
		return errors.New(disks.DataLoss)
	}
	if err := disks.recordMembers(found); err != nil {
		return err
	}

	// Until a founder has met a peer or seen an election, nothing depends on its ID. It derives the ID at each start, so
	// that the operator can correct --cluster.
	isNewFounder := found.Base.ConfigurationIndex == 1 && found.Hard.Term <= 1 && len(disks.Others) == 0
	isSettled := disks.ClusterID != "" && !isNewFounder
	switch {
	case isSettled || len(oldest.Servers) == 0:
		return nil
	case isNewFounder && len(oldest.Servers) == 1:
		return disks.setClusterID(deriveClusterID(disks.Own, oldest))
	case found.Base.ConfigurationIndex == 1:
		return disks.setClusterID(deriveClusterID(s.cfg.Cluster, oldest))
	default:
		return disks.setClusterID(guessedIDPrefix + deriveClusterID(s.cfg.Cluster, oldest))
	}
}

// Run serves clients and peers until ctx ends, and then stops cleanly and returns nil. It returns early with
// an error if the disk or the client listener fails, if the server finds that it has lost data, or if Config.Bootstrap
// contradicts the cluster's members.
//
// Run may be called only once, and closes everything before it returns.
func (s *Server) Run(ctx context.Context) error {
	s.awaitWitnesses(ctx)

	running, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := s.serveClients(running); err != nil {
			stop(err)
		}
	})
	serving.Go(func() {
		if err := s.checkFounders(running); err != nil {
			stop(err)
		}
	})
	serving.Go(func() { s.watchRemoval(running) })
	unwatch := context.AfterFunc(ctx, func() {
		s.handOver()
		stop(nil)
	})
	go s.disk.run()
	err := s.loop(running)
	if err == nil && ctx.Err() == nil {
		err = context.Cause(running)
	}
	unwatch()
	close(s.ended)
	if closing := s.close(); err == nil {
		err = closing // report an error from closing only if nothing failed before
	}
	stop(nil)
	serving.Wait()
	if err == nil {
		s.log.Info("stopped", "after", time.Since(s.startedAt).Round(time.Millisecond))
	}
	return err
}

// serveClients serves the client port until the HTTP server is shut down, and closes the listener.
func (s *Server) serveClients(ctx context.Context) error {
	if err := s.checkSoleMember(); err != nil {
		return errors.Join(err, s.cfg.Clients.Close())
	}
	s.moveIfAlone(ctx) // before serving, because servers join through the client port

	err := s.httpServer.Serve(s.cfg.Clients)
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve clients: %w", err)
}

// handOver transfers the leadership to another node if this node is the leader, so that the cluster need not wait for
// an election timeout. It gives up after two election timeouts.
func (s *Server) handOver() {
	if s.status.Load().Role != raft.Leader {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*s.cfg.Replica.ElectionTimeout)
	defer cancel()
	reply := s.do(ctx, replica.Request{Transfer: &replica.Transfer{}})
	if reply.Err != nil {
		s.log.Info("stops as the leader", "because", reply.Err.Code)
	}
}

// stopTimeout bounds the wait for slow clients at shutdown.
const stopTimeout = time.Second

// close shuts down the HTTP server, the transport and the storage, in that order, because each depends on the next.
func (s *Server) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	err := s.httpServer.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.httpServer.Close()
	}
	if s.dataLossErr.Load() != nil {
		// Keep the peer port open, without serving or voting, so that the peers learn of the loss: when they dial,
		// the server refuses them and gives the reason.
		time.Sleep(redialWait)
	}
	return errors.Join(err, s.peers.Close(), s.disk.close())
}

// now returns the time since the server started. It is the clock that the replica runs on.
func (s *Server) now() time.Duration { return time.Since(s.startedAt) }

// Status returns the node's status. The second result is false once the node has stopped.
func (s *Server) Status() (replica.Status, bool) {
	status := *s.status.Load()
	if status.Leader == raft.None && s.notMember.Load() {
		status.NotMember = true
	}

	select {
	case <-s.ended:
		return status, false
	default:
		return status, true
	}
}

// ClusterID returns the ID of the cluster that the node's directory belongs to, or "" if it has yet to join one.
func (s *Server) ClusterID() string {
	if s.cfg.Disks == nil {
		return ""
	}
	return s.cfg.Disks.identity(s.cfg.Replica.ID).clusterID
}

// mayMove reports whether a peer may be dialled at the address in its handshake. An entry in Config.PeerAddrs is the
// operator's choice of route, such as a relay, and is never bypassed.
func (s *Server) mayMove(id raft.ID) bool {
	_, isOverridden := s.cfg.PeerAddrs[id]
	return !isOverridden
}

// ClientAddr returns a server's address for clients, or "" if it is unknown.
func (s *Server) ClientAddr(id raft.ID) string { return s.peers.ClientAddr(id) }

// Refusal returns the reason that the given peer gave for refusing this node's connections, or "" if it gave none.
// A peer gives a reason when the handshake shows that the two nodes belong to different clusters, or that one of them
// has lost data from its disk (see meeting.go).
func (s *Server) Refusal(id raft.ID) string { return s.peers.Refusal(id) }
