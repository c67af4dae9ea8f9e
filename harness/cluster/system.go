package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/history"
)

// System describes a store under test: how to start a node, how to detect that it serves, and how a
// client talks to it. Further features, such as reporting the leader, are the optional interfaces
// below; use SystemAs to find them.
type System interface {
	Name() string
	// Ports returns the ports on which a node listens. The first is the one shown to users. A role may
	// override this list for its own nodes; see PortsOf.
	Ports() []Port
	// Launch describes how to start the node at endpoint e. It reads nothing and starts nothing.
	//
	// All nodes of a role must get the same number of processes, and corresponding processes must be of the
	// same kind: all from an Image, all from a Build, or all from a Binary.
	//
	// [SampleLaunches] calls Launch before any addresses exist, to learn which processes the nodes have. So
	// Launch must list the usual processes even if e holds only an ID. If e is entirely zero, Launch must
	// describe a node of the first role.
	Launch(e Endpoint) Launch
	// Ready returns nil if the given node answers requests. It contacts only that node, and does not require
	// the cluster to have a quorum.
	Ready(ctx context.Context, at Node) error
	// Functions returns the kinds of operation, such as read and write, that the system supports on the data
	// type o. The result is empty if the system does not support o.
	Functions(o history.Object) []history.Func
	// Open returns a client for objects of type o at the given node. It need not connect yet.
	Open(at Node, o history.Object) Client
}

// Port is a TCP port on which a node listens.
type Port struct {
	Name string // unique among a node's ports
	// The port number to use in a container; 0 lets the runtime choose. All containers can use the same
	// number, because each node has its own IP address. For nodes that run directly on one machine, the
	// runtime ignores this field and picks distinct ports.
	Number int
	// Base, if set, names the port from which this one follows, and which has no Base itself. Every address of this
	// port then has the number of Base's address plus Offset, also those of proxies.
	Base   string
	Offset int
}

// Ports maps port names to host:port addresses.
type Ports map[string]string

// Node holds the addresses at which the harness reaches a node.
type Node struct {
	ID    history.NodeID
	Ports Ports
	// An optional function that returns nil if the node accepts connections on the named port.
	//
	// A runtime sets it if the addresses in the [Ports] field belong to a proxy. The proxy may accept
	// connections even while the node is down, so dialling those addresses would not show that the node is
	// up.
	Listens func(ctx context.Context, port string) error
}

// Endpoint holds the addresses and the data directory of one node. A runtime fills it in, and a system
// turns it into a Launch.
type Endpoint struct {
	ID     history.NodeID
	Nodes  []history.NodeID // all nodes, including this one
	Listen Ports            // addresses to listen on
	// Peers holds, for every node including this one, the addresses that other nodes dial to reach it. Every node is
	// given the same addresses, so nodes may pass the addresses on to each other.
	Peers map[history.NodeID]Ports
	// If the runtime uses proxies, Peers holds the proxies' addresses and Direct holds the nodes' real
	// ones. Traffic to a real address bypasses all link faults. Without proxies, Direct is nil.
	Direct map[history.NodeID]Ports
	// HostNames holds additional names by which the nodes know each other, if the user's own set-up defines any.
	HostNames map[history.NodeID][]string
	DataDir   string // an existing, writable directory that survives a kill
	// Members is nil at the cluster's first start. For a node that joins as a new server, it lists the present members,
	// including this node. See [Joiner].
	Members []history.NodeID
}

// Launch says how one node is started.
type Launch struct {
	// Processes lists the node's processes, at least one, in start order. They act as one machine:
	// they are killed, paused and partitioned together.
	Processes []Process
	// Files maps file names to contents. The files are created in Endpoint.DataDir before the node's first start, and
	// from then on they belong to the node.
	Files map[string]string
	// OwnEntries lists the addresses of Endpoint.Listen that the node was given in place of its own addresses in
	// Endpoint.Peers, because it listens on its own entry in the list of peers. It is nil without proxies.
	OwnEntries []string
	// The Reference flag is true if the node is Senkei's own Raft implementation. The simulator can run
	// such a node in-process, on virtual time.
	Reference bool
	// Err, if not nil, says why the system cannot launch the node. The other fields are then empty, and Validate
	// returns Err.
	Err error
}

// Process is one program of a node, started from exactly one of Image, Build and Binary.
type Process struct {
	Name string // unique within the node; may be empty if it is the only process
	// Image names an image that the Docker daemon already has. It is never pulled.
	Image string
	// Build is the path of a folder with a Dockerfile, from which Docker builds an image.
	Build string
	// Binary is the path of an executable or a script. The local runtime starts it as a child process. In a container, it
	// sees this machine's system folders, Folder and Pack. If the daemon runs elsewhere, it must be a Linux executable,
	// and has only its shared libraries and Pack.
	Binary string
	Pack   []string // paths of further files and folders that the binary needs
	Folder string   // absolute path of the folder with the store's own files, such as its description; may be empty
	// Upgrade is the path of another version of Binary, if there is one; see Upgrader.
	Upgrade string

	Args []string // arguments for the executable, or for the image's entry point
	Env  []string // NAME=value, in addition to what the runtime sets
	// StopSignal is the signal that Terminator sends, such as "SIGINT". If the field is empty, the image's STOPSIGNAL
	// is sent, or SIGTERM if there is none.
	StopSignal string
}

// Upgradable wraps s so that its nodes can be upgraded to new binaries; see Process.Upgrade. In versions,
// each key is a process name, and its value is the path of the new binary. For an unnamed process, use the
// system's name.
func Upgradable(s System, versions map[string]string) System { return upgradable{s, versions} }

type upgradable struct {
	System
	versions map[string]string
}

// Unwrap returns the underlying system.
func (u upgradable) Unwrap() System { return u.System }

// Launch returns the wrapped system's instructions for starting the node e. For each binary that can be
// upgraded, it sets Process.Upgrade to the path of the new version.
func (u upgradable) Launch(e Endpoint) Launch {
	l := u.System.Launch(e)
	for i, p := range l.Processes {
		if p.Binary != "" {
			l.Processes[i].Upgrade = u.versions[cmp.Or(p.Name, u.Name())]
		}
	}
	return l
}

// Validate checks the rules that a Launch must meet for every runtime. It must have at least one process, the
// processes must have distinct names, and each must set exactly one of Image, Build and Binary. If l.Err is
// set, Validate returns it.
func (l Launch) Validate() error {
	if l.Err != nil {
		return l.Err
	}
	if len(l.Processes) == 0 {
		return errors.New("a node has at least one process")
	}
	seen := map[string]bool{}
	for _, p := range l.Processes {
		named := slices.DeleteFunc([]string{p.Image, p.Build, p.Binary}, func(from string) bool { return from == "" })
		if len(named) != 1 {
			return fmt.Errorf("a process is started from one image, one folder to build or one binary, not "+
				"from %d of them", len(named))
		}
		if seen[p.Name] {
			return fmt.Errorf("two processes of a node are named %q", p.Name)
		}
		seen[p.Name] = true
	}
	return nil
}

// Client talks to one node on behalf of one logical client, a history.Process. It never retries, because the
// harness must record every attempt. Invoke is not called concurrently.
type Client interface {
	Invoke(ctx context.Context, in history.Input) (history.Output, error)
	Close() error
}

// Starter is a Client that needs time to start, for example because it launches a program.
type Starter interface {
	// Start returns once the client is ready for requests. If the client is already ready, Start returns immediately.
	Start(ctx context.Context) error
}

// StartClient starts c if it is a Starter.
func StartClient(ctx context.Context, c Client) error {
	if s, ok := c.(Starter); ok {
		return s.Start(ctx)
	}
	return nil
}

// ErrPermanent means that retrying is pointless, for example because a command is not installed. The methods
// [System.Ready] and [Former.Form] may wrap it in their errors.
var ErrPermanent = errors.New("waiting will not help")

// ErrNoEffect marks an operation that did not take effect and never will. Either the request was never sent,
// or the system guarantees that it will not be applied. Any other error from Client.Invoke leaves the outcome
// unknown.
var ErrNoEffect = errors.New("the operation had no effect")

// ErrGone marks an operation that failed because data is missing: a healthy node reported that it does not
// have something that was stored earlier. The durability checker treats this as evidence of data loss.
//
// ErrGone wraps ErrNoEffect, because the failed operation itself changed nothing.
var ErrGone = fmt.Errorf("%s: %w", history.Gone, ErrNoEffect)

// ErrNotLeader marks an operation that a node refused because only the leader serves it. Such a node is healthy.
//
// ErrNotLeader wraps ErrNoEffect.
var ErrNotLeader = fmt.Errorf("the node is not the leader: %w", ErrNoEffect)

// ErrCompacted marks a watch that a node refused because it has discarded the wanted changes. It wraps ErrNoEffect.
var ErrCompacted = fmt.Errorf("the revision is compacted: %w", ErrNoEffect)

// A client returns these errors when the client, not the store, is to blame for an unsuccessful operation. Such an
// operation is not taken as evidence that the store is down.
//
// Detect the errors with errors.Is. A recorded operation keeps their kind; see [ErrorKindOf].
var (
	// ErrMayServe means that the store replied, but the client did not understand the reply. The store may well be
	// serving correctly, so this error does not count as an outage.
	ErrMayServe = errors.New("the store may serve")
	// ErrClientFailed means that a client program crashed or hung. It wraps ErrMayServe.
	ErrClientFailed = fmt.Errorf("the client program failed: %w", ErrMayServe)
	// ErrNotAsked means that the client was not ready, and sent nothing.
	ErrNotAsked = errors.New("the store was not asked")
)

// kindedError is an error that knows its own kind.
type kindedError interface {
	error
	ErrorKind() history.ErrorKind
}

// ErrorKindOf returns the kind that the history records for an error of Client.Invoke.
func ErrorKindOf(err error) history.ErrorKind {
	kind := history.OtherError
	if kinded, ok := errors.AsType[kindedError](err); ok {
		kind = kinded.ErrorKind()
	}

	switch {
	case errors.Is(err, ErrNotAsked):
		return history.NotAsked
	case errors.Is(err, ErrGone):
		return history.DataGone
	case errors.Is(err, ErrNotLeader):
		return history.NotLeader
	case errors.Is(err, ErrCompacted):
		return history.Compacted
	case errors.Is(err, ErrClientFailed):
		return history.ClientFailed
	case errors.Is(err, ErrMayServe) && !kind.IsUnreadable():
		return history.ReplyUnclear
	default:
		return kind
	}
}

// Marked reports whether a recorded operation ended with the given sentinel error, such as ErrMayServe. For a
// sentinel that has no kind (see [ErrorKindOf]), it searches the text of the operation's error.
func Marked(op history.Op, as error) bool {
	if kind := ErrorKindOf(as); kind != history.OtherError {
		return op.EndedWith(kind)
	}
	return op.Outcome != history.OK && strings.Contains(op.Err, as.Error())
}

// OutcomeOf returns the outcome of an operation for which Client.Invoke returned err.
func OutcomeOf(err error) history.Outcome {
	switch {
	case err == nil:
		return history.OK
	case errors.Is(err, ErrNoEffect):
		return history.Failed
	default:
		return history.Unknown
	}
}

// The interfaces below are optional for a System; use SystemAs to obtain them. A store that implements none
// of them can still be tested.

// LeaderView is an optional interface of a System whose nodes can report which node is the leader.
type LeaderView interface {
	// Status returns the node's view of the cluster.
	Status(ctx context.Context, at Node) (Status, error)
}

// Former is an optional interface for a System whose nodes do not find each other by themselves, but need an
// explicit bootstrap step to form a cluster.
type Former interface {
	// Form joins the nodes into one cluster. It is called after all the nodes are ready, and before the run's
	// clock starts. The runtime retries it until it succeeds, unless the error wraps ErrPermanent.
	Form(ctx context.Context, nodes []Node) error
}

// KeyPrefixer is an optional interface of a System whose clients add a prefix to every key. The prefix keeps
// the test's keys apart from other data that the store may hold.
type KeyPrefixer interface {
	// KeyPrefix returns the prefix, or "" if there is none.
	KeyPrefix() string
}

// Timed is a system that overrides the default timings, for example because its failover takes
// longer than a default fault lasts.
type Timed interface{ Times() Times }

// Times holds a system's timings. A zero field means the default.
type Times struct {
	Hold      time.Duration // how long a fault is in force
	Interval  time.Duration // time from one fault to the next
	Recover   time.Duration // time for all nodes to agree after the last fault is healed
	OpTimeout time.Duration // time after which a client gives up
}

// SystemAs returns the optional interface T of the system, or an error that wraps
// errors.ErrUnsupported. It sees through wrappers that have an Unwrap method.
func SystemAs[T any](s System) (T, error) { return unwrapAs[T](s) }

// Status is one node's view of the cluster. Fields that a system does not report stay zero.
//
// Statuses are stored in a run's observations.jsonl, so the JSON names of Status and Member must not change (see
// docs/compatibility.md).
type Status struct {
	Node   history.NodeID `json:"node"`
	Leader history.NodeID `json:"leader,omitempty"` // empty if unknown
	// UnknownLeader is the leader's name as the node gave it, if Leader is empty because no node has that name.
	UnknownLeader string `json:"-"`
	// Term is the node's election term. It is 0 if the system has no terms, and the harness then numbers the
	// successive leaders itself.
	Term     uint64 `json:"term"`
	IsLeader bool   `json:"leads,omitempty"` // the node believes that it is the leader

	Commit  uint64 `json:"commit"`  // highest index known to be committed
	Applied uint64 `json:"applied"` // highest index reflected in State
	Last    uint64 `json:"last"`    // the last index of the log
	State   string `json:"state"`   // digest of the stored data; equal for equal contents

	// A system reports either all of these three fields, or none. First is positive if it does.
	First     uint64 `json:"first,omitempty"`     // the first index of the log; earlier entries are compacted
	LastTerm  uint64 `json:"last_term,omitempty"` // the term of the entry at Last
	Candidate bool   `json:"candidate,omitempty"` // the node asks for votes in Term

	// Configuration is the index of the log entry that set the current membership. Members lists the voters
	// and non-voters in that entry.
	Configuration uint64   `json:"configuration"`
	Members       []Member `json:"members,omitempty"`
	// Snapshots counts the snapshots installed since the process started.
	Snapshots uint64 `json:"snapshots,omitempty"`
}

// SameLog reports whether the two nodes agree completely. Each node must have committed its whole log, the logs must
// end at the same index, and the nodes' states must be equal.
func (s Status) SameLog(other Status) bool {
	committed := s.Commit == s.Last && other.Commit == other.Last
	return committed && s.Last == other.Last && s.State == other.State
}

// Member is one node of a configuration.
type Member struct {
	Node  history.NodeID `json:"node"`
	Voter bool           `json:"voter"` // false for a learner, which only receives the log
}
