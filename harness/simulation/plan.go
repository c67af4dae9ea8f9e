package simulation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster/sim"
	"senkei/history"
	"senkei/nemesis"
	"senkei/node/limits"
	"senkei/node/replica"
)

// planVersion must be raised whenever the meaning of a plan changes.
const planVersion = 1

// Plan is everything that a simulated run depends on, apart from the code. Times are
// nanoseconds since the run began, as in time.Duration. They are absolute, so removing one item
// doesn't move the others.
type Plan struct {
	Version  int    `json:"version"`
	Seed     uint64 `json:"seed"` // of everything that happens by chance while the plan is carried out
	Profile  string `json:"profile"`
	Workload string `json:"workload"`

	Nodes    []history.NodeID `json:"nodes"`
	Clients  int              `json:"clients"` // slot i speaks to node i mod len(Nodes)
	Settings Settings         `json:"settings"`

	Operations []Operation `json:"operations"` // by At
	Faults     Faults      `json:"faults"`
	// Interventions are what somebody did who played, or what could happen by chance and seldom does, by At.
	Interventions []Intervention `json:"interventions,omitempty"`
	// Safety is how long operations are begun and faults injected. Then a majority is healed
	// for good, and within Liveness it must agree and answer.
	Safety   time.Duration `json:"safety"`
	Liveness time.Duration `json:"liveness"`
	// Elect says that the nodes of that majority must follow one leader then, and commit what it has, though no client asks.
	Elect bool `json:"elect,omitempty"`
	// Changes says that nodes leave and join, and must still be able to in the end.
	Changes bool `json:"changes,omitempty"`
	// Order is in which order nodes are taken into that majority.
	Order []history.NodeID `json:"order"`
	// Final are the operations with which it must answer.
	Final []history.Input `json:"final"`
}

// Settings are what the cluster is like.
type Settings struct {
	ElectionTimeout   time.Duration `json:"election_timeout"`
	HeartbeatInterval time.Duration `json:"heartbeat_interval"`
	Lease             time.Duration `json:"lease"`
	SnapshotMargin    uint64        `json:"snapshot_margin"`
	ChunkBytes        int           `json:"chunk_bytes"` // 0 is what real nodes have
	RequestTimeout    time.Duration `json:"request_timeout"`
	Bounds            limits.Bounds `json:"bounds,omitzero"`
	Tick              time.Duration `json:"tick"`
	WorkMax           time.Duration `json:"work_max"`
	Rates             []int         `json:"rates"` // of the nodes' clocks, in parts per million
	Network           sim.Network   `json:"network"`
	Disk              sim.Disk      `json:"disk"`
	Client            sim.Clients   `json:"client"`
	Visitors          sim.Visitors  `json:"visitors,omitzero"`
}

// Operation is what a client does at a time, or as soon after it as its operation before has
// ended.
type Operation struct {
	At     time.Duration `json:"at"`
	Client int           `json:"client"`
	// Node is whom the client asks, where that is not its own.
	Node history.NodeID `json:"node,omitempty"`
	history.Input
}

// Faults are a schedule; in JSON each step is a text as a line of a schedule file.
type Faults nemesis.Schedule

// MarshalJSON writes a list of texts such as "{at: 3s, for: 2s, fault: kill, targets: [n1]}".
func (f Faults) MarshalJSON() ([]byte, error) {
	steps := []string{}
	for _, step := range f {
		var line bytes.Buffer
		if err := nemesis.WriteSchedule(&line, nemesis.Schedule{step}); err != nil {
			return nil, err
		}
		steps = append(steps, strings.TrimPrefix(strings.TrimSpace(line.String()), "- "))
	}
	return json.Marshal(steps)
}

// UnmarshalJSON reads what MarshalJSON writes.
func (f *Faults) UnmarshalJSON(text []byte) error {
	var steps []string
	if err := json.Unmarshal(text, &steps); err != nil {
		return err
	}
	schedule := "- " + strings.Join(steps, "\n- ")
	if len(steps) == 0 {
		schedule = "[]"
	}
	s, err := nemesis.ReadSchedule(strings.NewReader(schedule), nemesis.Kinds())
	*f = Faults(s)
	return err
}

// Bounds of what a plan may hold.
const (
	planBytesMax  = 16 << 20
	nodesMax      = 15
	clientsMax    = 1000
	operationsMax = 100_000
	timeMax       = time.Hour

	// SafetyMax is the longest time in which operations are begun and faults injected.
	SafetyMax = timeMax
)

// Validate says which part of the plan makes no sense.
func (p Plan) Validate() error {
	s := p.Settings
	durations := []time.Duration{
		s.ElectionTimeout, s.HeartbeatInterval, s.Lease, s.RequestTimeout, s.Tick, s.WorkMax,
		s.Network.DelayMin, s.Network.DelayMax, s.Network.Jitter, s.Network.ReorderBy, s.Network.LateBy,
		s.Disk.SyncMin, s.Disk.SyncMax, s.Client.DelayMin, s.Client.DelayMax, s.Client.RetryAfter, s.Client.OpTimeout,
		s.Visitors.Every, s.Visitors.Operator, p.Safety, p.Liveness,
	}
	outside := func(d time.Duration) bool { return d < 0 || d > timeMax }
	switch {
	case p.Version != planVersion:
		return fmt.Errorf("version %d; this Senkei knows version %d", p.Version, planVersion)
	case len(p.Nodes) < 1 || len(p.Nodes) > nodesMax:
		return fmt.Errorf("%d nodes, not 1 to %d", len(p.Nodes), nodesMax)
	case p.Clients < 1 || p.Clients > clientsMax:
		return fmt.Errorf("%d clients, not 1 to %d", p.Clients, clientsMax)
	case len(p.Operations) > operationsMax || len(p.Final) > operationsMax:
		return fmt.Errorf("more than %d operations", operationsMax)
	case slices.ContainsFunc(durations, outside):
		return fmt.Errorf("a duration is negative or longer than %v", timeMax)
	case s.Network.DelayMax < s.Network.DelayMin || s.Disk.SyncMax < s.Disk.SyncMin || s.Client.DelayMax < s.Client.DelayMin:
		return fmt.Errorf("a largest duration is below its smallest")
	case s.Tick < time.Microsecond || s.RequestTimeout <= 0 || s.Client.OpTimeout <= 0:
		return fmt.Errorf("the tick must be at least a microsecond, and the timeouts positive")
	case s.ChunkBytes < 0 || s.ChunkBytes > limits.ChunkBytesMax:
		return fmt.Errorf("chunks of %d bytes, not 0 to %d", s.ChunkBytes, limits.ChunkBytesMax)
	case !s.Bounds.Valid():
		return fmt.Errorf("a bound is negative, or above that of real nodes")
	case s.Visitors.Count < 0 || s.Visitors.Count > clientsMax || s.Visitors.Count > 0 && s.Visitors.Every < time.Millisecond:
		return fmt.Errorf("%d visitors, each every %v", s.Visitors.Count, s.Visitors.Every)
	case s.Visitors.Operator > 0 && s.Visitors.Operator < time.Millisecond:
		return fmt.Errorf("an operator who comes every %v, more often than every millisecond", s.Visitors.Operator)
	case len(p.Order) != len(p.Nodes):
		return fmt.Errorf("the order names %d of %d nodes", len(p.Order), len(p.Nodes))
	}
	for i, n := range p.Nodes {
		if n == "" || len(n) > limits.IDBytesMax-1 || slices.Contains(p.Nodes[:i], n) || !slices.Contains(p.Order, n) {
			return fmt.Errorf("node %q is named twice, badly, or not in the order", n)
		}
	}
	// A node knows best which of its settings agree.
	node := p.options().Replica
	node.ID = "n1"
	if _, err := replica.New(node, replica.Disk{}, 0); err != nil {
		return fmt.Errorf("no node starts: %w", err)
	}
	for _, r := range s.Rates {
		if r < 1000 || r > 1_000_000_000 {
			return fmt.Errorf("a clock of %d parts per million, not 1,000 to 1,000,000,000", r)
		}
	}
	for i, x := range p.Interventions {
		if outside(x.At) {
			return fmt.Errorf("intervention %d is at %v, not from 0 to %v", i, x.At, timeMax)
		}
		if err := x.Check(); err != nil {
			return fmt.Errorf("intervention %d at %v: %w", i, x.At, err)
		}
	}
	for i, op := range p.Operations {
		if op.Client < 0 || op.Client >= p.Clients || outside(op.At) {
			return fmt.Errorf("operation %d is of client %d at %v", i, op.Client, op.At)
		}
		if op.Node != "" && !slices.Contains(p.Nodes, op.Node) {
			return fmt.Errorf("operation %d is for %q, which is not a node", i, op.Node)
		}
	}
	return nil
}

// options are what the simulated cluster is made from.
func (p Plan) options() sim.Options {
	s := p.Settings
	return sim.Options{
		Seed: p.Seed, Nodes: p.Nodes, Tick: s.Tick, WorkMax: s.WorkMax, Network: s.Network, Disk: s.Disk,
		Clients: s.Client, Visitors: s.Visitors, Rates: s.Rates,
		Replica: replica.Config{
			ElectionTimeout: s.ElectionTimeout, HeartbeatInterval: s.HeartbeatInterval, Lease: s.Lease,
			SnapshotMargin: s.SnapshotMargin, ChunkBytes: s.ChunkBytes, RequestTimeout: s.RequestTimeout, Bounds: s.Bounds,
		},
	}
}
