package command

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/server"
)

// flags holds the parsed command line. Simple flags are parsed straight into the embedded config, and the
// toConfig method converts the others.
//
// To add a flag, register it in the define method, and validate it in one of the steps that toConfig runs.
type flags struct {
	config
	peers                           []string
	forceNewCluster                 bool
	leaseReads                      bool
	clockDrift                      float64
	peerCert, peerKey, peerCA       string
	clientCert, clientKey, clientCA string
	clientTokenFile                 string
	logLevel                        string
}

// config holds everything that a node needs to start.
type config struct {
	server                   server.Config // without the storage and the listeners
	clientTLS                *tls.Config   // for this node's client port; nil means plain HTTP
	joinTLS                  *tls.Config   // for join requests to other nodes' client ports
	dataDir, traceFile       string
	peerListen, clientListen string
	join                     []string // client addresses of the members to ask (--join)
	level                    slog.Level
}

// define registers the flags.
func (f *flags) define(set *pflag.FlagSet) {
	set.SortFlags = false
	node, own := &f.server, &f.server.Replica
	set.StringVar((*string)(&own.ID), "id", "", "name of this node, such as n1")
	set.StringVar(&node.Cluster, "cluster", "senkei",
		"name of the cluster; nodes of different clusters refuse each other")
	set.StringSliceVar(&f.peers, "peers", nil,
		"n1=host:7000,n2=host:7000,...: the founders of a new cluster, this node too, the same for each of them; "+
			"the cluster serves once all have started; "+
			"on later starts, these addresses override the cluster's own, but add or remove no member")
	set.StringSliceVar(&f.join, "join", nil,
		"client host:port,... of members of a running cluster, which are asked to add this node")
	set.StringVar(&f.dataDir, "data", "", "directory for the log and the state; created if missing")
	set.BoolVar(&f.forceNewCluster, "force-new-cluster", false,
		"make this stopped node the only member of a new cluster with its data, and exit; "+
			"a last resort that may lose acknowledged writes (see senkei help api)")
	set.StringVar(&f.peerListen, "peer-listen", "",
		"host:port to listen on for the other nodes (default this node's entry in --peers)")
	set.StringVar(&node.PeerAdvertise, "peer-advertise", "",
		"host:port that the other nodes dial (default this node's entry in --peers, else --peer-listen)")
	set.StringVar(&f.clientListen, "client-listen", "127.0.0.1:8080", "host:port to listen on for clients")
	set.StringVar(&node.Advertise, "advertise", "",
		"host:port that other nodes tell clients to reach this one (default --client-listen)")
	set.DurationVar(&own.ElectionTimeout, "election-timeout", replica.DefaultElectionTimeout,
		"silence of the leader after which a node campaigns, at least; each wait is chosen between this and twice this; "+
			"with --lease-reads, it must be the same for all nodes")
	set.DurationVar(&own.HeartbeatInterval, "heartbeat", replica.DefaultHeartbeatInterval,
		"interval between two signs of life of the leader")
	set.DurationVar(&own.RequestTimeout, "request-timeout", replica.DefaultRequestTimeout,
		"how long a client's request may stay open")
	set.BoolVar(&f.leaseReads, "lease-reads", false,
		"let the leader answer reads that ask for it without asking the others; the same for all nodes")
	set.Float64Var(&f.clockDrift, "clock-drift", replica.DefaultClockDrift,
		"fraction by which the speeds of the clocks of any two nodes differ at most; --lease-reads counts on it")
	set.Uint64Var(&own.SnapshotMargin, "snapshot-margin", replica.DefaultSnapshotMargin,
		"applied entries that stay in the log for nodes that are a little behind")
	set.Int64Var(&own.QuotaBytes, "quota-bytes", 0,
		"whole number of bytes in the store beyond which this node, as the leader, refuses writes that add data (default none)")
	set.StringVar(&f.peerCert, "peer-cert", "",
		"PEM file with the certificate for other nodes; it names --id as a DNS name (see senkei help security)")
	set.StringVar(&f.peerKey, "peer-key", "", "PEM file with its key")
	set.StringVar(&f.peerCA, "peer-ca", "", "PEM file with the CA of all nodes' certificates")
	set.StringVar(&f.clientCert, "client-cert", "", "PEM file with the certificate for clients, which turns on HTTPS")
	set.StringVar(&f.clientKey, "client-key", "", "PEM file with its key")
	set.StringVar(&f.clientCA, "client-ca", "", "PEM file with a CA; clients must show a certificate that it signed")
	set.StringVar(&f.clientTokenFile, "client-token-file", "",
		"file with a secret that clients must send as their bearer token")
	set.StringVar(&f.traceFile, "trace", "",
		"file to append role, term, commit and configuration changes to, as JSON Lines")
	set.StringVar(&f.logLevel, "log-level", "info", "debug, info, warn or error")
}

// requestTimeoutMax is the largest allowed --request-timeout. It leaves time to send the response before the HTTP
// server's write timeout expires.
const requestTimeoutMax = 30 * time.Second

// validName matches the names that are safe in --peers, in a file name and in a host name.
var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// toConfig validates the flags and returns the node's complete configuration. If a flag is invalid, the error
// is one sentence that names the flag and says how to correct it.
func (f *flags) toConfig() (config, error) {
	checks := []func() error{
		f.checkRequired, f.checkTiming, f.setLease, f.setMembers, f.setAddresses, f.setSecurity, f.setLogLevel,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return config{}, err
		}
	}

	f.server.Version = version()
	return f.config, nil
}

// checkRequired checks that the required flags are set and that the names are valid.
func (f *flags) checkRequired() error {
	id := string(f.server.Replica.ID)
	switch {
	case id == "":
		return errors.New("--id is missing: name this node, for example --id n1")
	case !validName.MatchString(id):
		return fmt.Errorf("--id is %q: use up to 64 letters, digits, dots, dashes and underscores", id)
	case !validName.MatchString(f.server.Cluster):
		return fmt.Errorf("--cluster is %q: use up to 64 letters, digits, dots, dashes and underscores",
			f.server.Cluster)
	case len(f.peers) == 0 && len(f.join) == 0 && !f.forceNewCluster:
		return errors.New("--peers is missing: name every node, this one too, for example " +
			"--peers n1=127.0.0.1:7001,n2=127.0.0.1:7002,n3=127.0.0.1:7003, " +
			"or name members of a running cluster with --join")
	case f.dataDir == "":
		return errors.New("--data is missing: give a directory for the log and the state, " +
			"for example --data /var/lib/senkei")
	case f.server.Replica.QuotaBytes < 0:
		return fmt.Errorf("--quota-bytes %d is negative: give a size in bytes, or 0 for no quota",
			f.server.Replica.QuotaBytes)
	case f.server.Replica.SnapshotMargin == 0:
		return fmt.Errorf("--snapshot-margin 0 would leave nothing in the log: give a number of entries, "+
			"for example %d", replica.DefaultSnapshotMargin)
	}
	return nil
}

// setMembers sets the peers' addresses and, unless the node joins a cluster, the initial configuration.
func (f *flags) setMembers() error {
	addrs, err := parsePeers(f.peers)
	if err != nil {
		return err
	}
	f.server.PeerAddrs = addrs
	if len(f.join) > 0 {
		return nil
	}
	id, ids := f.server.Replica.ID, slices.Sorted(maps.Keys(addrs))
	if _, known := addrs[id]; !known {
		return fmt.Errorf("--peers does not name this node: add %s=host:port, or give --id one of %v", id, ids)
	}
	var servers []raft.Server
	for _, id := range ids {
		servers = append(servers, raft.Server{ID: id, Addr: addrs[id]})
	}
	f.server.Bootstrap = raft.NewConfiguration(servers...)
	return nil
}

// setAddresses fills in defaults for the addresses that the node listens on and advertises, and validates
// them.
func (f *flags) setAddresses() error {
	own := f.server.PeerAddrs[f.server.Replica.ID]
	f.server.PeerAdvertise = cmp.Or(f.server.PeerAdvertise, own, f.peerListen)
	f.server.Advertise = cmp.Or(f.server.Advertise, f.clientListen)
	f.peerListen = cmp.Or(f.peerListen, own)
	if f.peerListen == "" {
		return errors.New("--peer-listen is missing: give the host:port to listen on for the other nodes, " +
			"for example --peer-listen 127.0.0.1:7004")
	}
	for _, addr := range []struct{ flag, value string }{
		{"--peer-listen", f.peerListen}, {"--client-listen", f.clientListen}, {"--advertise", f.server.Advertise},
	} {
		if _, _, err := splitAddr(addr.flag, addr.value); err != nil {
			return err
		}
	}
	if err := checkDialable("--peer-advertise", f.server.PeerAdvertise); err != nil {
		return err
	}
	for _, addr := range f.join {
		if err := checkDialable("--join entry", addr); err != nil {
			return err
		}
	}
	return nil
}

// parsePeers parses the entries of --peers, such as n1=host:7000, into a map from node name to address.
func parsePeers(entries []string) (map[raft.ID]string, error) {
	if len(entries) > limits.ServersMax {
		return nil, fmt.Errorf("--peers names %d nodes: a cluster has at most %d", len(entries), limits.ServersMax)
	}
	peers := map[raft.ID]string{}
	for _, entry := range entries {
		id, addr, ok := strings.Cut(entry, "=")
		if !ok {
			return nil, fmt.Errorf("--peers entry %q has no address: write it as n1=host:7000", entry)
		}
		if !validName.MatchString(id) {
			return nil, fmt.Errorf("--peers names a node %q: use up to 64 letters, digits, dots, "+
				"dashes and underscores", id)
		}
		if _, twice := peers[raft.ID(id)]; twice {
			return nil, fmt.Errorf("--peers names %s twice: give each node one address", id)
		}
		if err := checkDialable("--peers entry "+id, addr); err != nil {
			return nil, err
		}
		peers[raft.ID(id)] = addr
	}
	return peers, nil
}

func (f *flags) checkTiming() error {
	cfg := &f.server.Replica
	election, heartbeat, request := cfg.ElectionTimeout, cfg.HeartbeatInterval, cfg.RequestTimeout
	switch {
	case heartbeat <= 0:
		return fmt.Errorf("--heartbeat %v must be positive, for example 50ms", heartbeat)
	case election < 2*heartbeat:
		return fmt.Errorf("--election-timeout %v must be at least twice --heartbeat %v: "+
			"raise the one or lower the other", election, heartbeat)
	case request <= 0 || request > requestTimeoutMax:
		return fmt.Errorf("--request-timeout %v must be positive and at most %v, for example 1s", request,
			requestTimeoutMax)
	}
	return nil
}

// setLease sets the length of the leader's read lease. Without --lease-reads, the length stays 0.
func (f *flags) setLease() error {
	if !(f.clockDrift >= 0 && f.clockDrift <= 0.5) { // also rejects NaN
		return fmt.Errorf("--clock-drift %v must be between 0 and 0.5, for example 0.1", f.clockDrift)
	}
	if !f.leaseReads {
		return nil
	}
	election := f.server.Replica.ElectionTimeout
	f.server.Replica.Lease = replica.SafeLease(election, f.clockDrift)
	if f.server.Replica.Lease <= 0 {
		return fmt.Errorf("--election-timeout %v leaves no time for --lease-reads: raise it, for example to 250ms",
			election)
	}
	return nil
}

func (f *flags) setLogLevel() error {
	if err := f.level.UnmarshalText([]byte(f.logLevel)); err != nil {
		return fmt.Errorf("--log-level %q is unknown: choose debug, info, warn or error", f.logLevel)
	}
	return nil
}

func splitAddr(what, addr string) (host string, port uint64, err error) {
	host, text, err := net.SplitHostPort(addr)
	if err == nil {
		port, err = strconv.ParseUint(text, 10, 16)
	}
	if err != nil {
		return "", 0, fmt.Errorf("%s is %q: give host:port, for example 127.0.0.1:7001", what, addr)
	}
	return host, port, nil
}

// checkDialable rejects an address that other nodes could not dial, such as 0.0.0.0:7000 or one with port 0.
// The "what" argument names the flag in the error message.
func checkDialable(what, addr string) error {
	host, port, err := splitAddr(what, addr)
	if err != nil {
		return err
	}
	ip, err := netip.ParseAddr(host)
	isWildcard := host == "" || (err == nil && ip.IsUnspecified())
	if isWildcard || port == 0 || len(addr) > limits.AddressBytesMax {
		return fmt.Errorf("%s is %q, which nobody can dial: give a host and a port", what, addr)
	}
	return nil
}

// explainFlagError rewords common pflag errors for the user. Other errors pass through unchanged.
func explainFlagError(err error) error {
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return fmt.Errorf("there is no flag %q", e.GetSpecifiedName())
	}
	if e, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return fmt.Errorf("--%s needs a value: %s", e.GetFlag().Name, e.GetFlag().Usage)
	}
	if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		if e.GetFlag().Value.Type() == "duration" {
			return fmt.Errorf("--%s %q is not a duration: write it as 50ms or 1s", e.GetFlag().Name, e.GetValue())
		}
		return fmt.Errorf("--%s %q cannot be read: it is the %s", e.GetFlag().Name, e.GetValue(), e.GetFlag().Usage)
	}
	return err
}
