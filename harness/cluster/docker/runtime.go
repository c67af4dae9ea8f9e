package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/history"
	"senkei/internal/base/dockerapi"
)

// Options configures a Runtime.
type Options struct {
	// Run is the name of the run, and must be unique among active runs. The name becomes part of all resource names. It
	// consists of at most 40 letters, digits, "_", "." and "-".
	Run string
	// AgentBinary is the path of the static senkei-agent.
	AgentBinary string
	// OpTimeout is the time after which an operation's outcome is unknown. 0 means 1 s.
	OpTimeout time.Duration
	// If Disks is set, each node gets its own fault-injecting disk, at some cost in speed.
	Disks bool
	// Dir, if not empty, is the run's directory. It receives the logs of compose services that are not nodes.
	Dir string
	// Progress, if not nil, receives one-line progress messages from Start. Until the cluster is closed, it is also
	// told of each compose service that is not a node and fails.
	Progress func(string)
}

// Runtime is a cluster.Runtime that starts each node in Docker containers.
type Runtime struct {
	opts            Options
	checkVisibility func() error // cached result of checkProcessVisibility
}

// New returns a runtime. It does not contact the daemon.
func New(opts Options) *Runtime {
	if opts.Progress == nil {
		opts.Progress = func(string) {}
	}
	opts.OpTimeout = cmp.Or(opts.OpTimeout, time.Second)
	return &Runtime{
		opts: opts,
		checkVisibility: sync.OnceValue(func() error {
			return dockerapi.WithDaemon(context.Background(), checkProcessVisibility)
		}),
	}
}

// Name returns "docker".
func (r *Runtime) Name() string { return "docker" }

// Offers returns the capabilities of this runtime for sys.
func (r *Runtime) Offers(sys cluster.System) cluster.Offers {
	o := live.Offers(sys, r.opts.Disks)
	for _, can := range []cluster.Capability{
		cluster.CanLimitMemory, cluster.CanCutClients, cluster.CanLose, cluster.CanDuplicate, cluster.CanReorder,
		cluster.CanCorrupt, cluster.CanReadFiles,
	} {
		o[can] = nil
	}
	o[cluster.CanSwapAddresses] = checkAddressSwaps(sys)
	lacks, _ := daemonLacks() // Available reports a daemon that cannot be found
	maps.Copy(o, lacks)
	if cluster.SharesLocalhost(sys) {
		o[cluster.CanStart] = fmt.Errorf("the nodes of %s have a port each, and find each other at localhost, which "+
			"containers do not share: choose --runtime sim or local", sys.Name())
	}
	if o[cluster.CanSetClocks] == nil {
		o[cluster.CanSetClocks] = r.checkVisibility()
		o[cluster.CanReadClocks] = o[cluster.CanSetClocks]
	}
	for _, can := range live.DiskCapabilities {
		if o[can] == nil {
			o[can] = cmp.Or(checkDataFolder(sys), cmp.Or(sharedFiles()))
		}
	}
	return o
}

// Start creates the network, starts all nodes concurrently, and waits until they are ready. If it
// fails or ctx is cancelled, it removes everything that it created.
func (r *Runtime) Start(
	ctx context.Context, sys cluster.System, object history.Object, nodes []history.NodeID,
) (cluster.Cluster, error) {
	if err := r.validate(nodes); err != nil {
		return nil, err
	}
	if err := r.Offers(sys).Lacks(); err != nil {
		return nil, err
	}

	cli, err := dockerapi.Connect()
	if err != nil {
		return nil, err
	}
	c := newCluster(cli, sys, object, r.opts, nodes)
	c.dir, err = owner.TempDir(r.opts.Run)
	if err != nil {
		return nil, errors.Join(err, cli.Close())
	}
	// Create the network first. It is named after the run, so this step fails if the run's name is already
	// taken. At that point there is nothing in Docker to clean up.
	if err := c.createNetwork(ctx); err != nil {
		return nil, errors.Join(err, c.dir.Remove(), cli.Close())
	}
	if err := c.start(ctx, r.opts); err != nil {
		return nil, fmt.Errorf("start %s in Docker: %w", sys.Name(), c.cleanUpFailedStart(c.scratch.explain(err)))
	}
	return c.Equip(c.disks.Equip(c, c)), nil
}

var (
	runName  = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,39}$`)
	hostName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$`)
)

func (r *Runtime) validate(nodes []history.NodeID) error {
	if !runName.MatchString(r.opts.Run) {
		return fmt.Errorf("%q cannot name a run: it takes 1 to 40 letters, digits, \"_\", \".\" and \"-\"", r.opts.Run)
	}
	seen := map[history.NodeID]bool{}
	for _, n := range nodes {
		if !hostName.MatchString(string(n)) {
			return fmt.Errorf("%q cannot name a node: it takes 1 to 63 letters, digits, \"_\", \".\" and \"-\"", n)
		}
		if seen[n] {
			return fmt.Errorf("two nodes are named %s", n)
		}
		seen[n] = true
	}
	return nil
}
